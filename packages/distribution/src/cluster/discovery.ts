/** Where a node looks for others while it knows nobody. */
import { lookup } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { withoutLogin } from '@ganglion/runtime';
import { DistributionError } from '../errors.js';
import { refuseUnknownKeys, requireInteger, requireText } from '../options.js';

/** Asked for addresses again and again until another node is known. */
export interface Discovery {
  /** For messages to people. */
  readonly name: string;
  /** Addresses of the transport's form; the node's own may be among them. May reject. */
  find(): Promise<readonly string[]>;
}

/** Addresses that one answer may have; the rest is not used. */
export const SEEDS_MAX = 64;

/** The name of an empty list, with advice for a node that has no cluster. */
export const NO_SEEDS =
  'nobody: give this node seeds, or have it found the cluster if there is none yet';

/**
 * A fixed list. Each address is that of one node: of a name that several have, one is asked.
 * @throws DistributionError DISTRIBUTION_OPTION_INVALID for anything else
 */
export function seeds(addresses: readonly string[]): Discovery {
  if (!Array.isArray(addresses) || addresses.some((address) => typeof address !== 'string'))
    throw new DistributionError('DISTRIBUTION_OPTION_INVALID', 'seeds must be a list of addresses');
  const list = Object.freeze([...addresses]);
  const name = list.length > 0 ? `the seeds ${list.map(withoutLogin).join(', ')}` : NO_SEEDS;
  return { name, find: async () => list };
}

/** Of `dns`: a resolver has answered that the name has no address, as before its first node. */
export class NoRecord extends Error {}

function markNoRecord(cause: NodeJS.ErrnoException): never {
  const isAnswer = cause?.code === 'ENOTFOUND' || cause?.code === 'ENODATA';
  throw isAnswer ? new NoRecord(cause.message, { cause }) : cause;
}

/** Resolves a host name to all its addresses. */
export type ResolveHost = (name: string) => Promise<readonly { readonly address: string }[]>;

/** How names are looked up. */
export interface DnsOptions {
  /**
   * Begins the addresses.
   * @default 'ws'
   */
  readonly protocol?: string;
  /** @default the operating system's resolver */
  readonly resolve?: ResolveHost;
}

/**
 * All addresses that a name has, each with the port: a headless service of Kubernetes, for example.
 * @throws DistributionError DISTRIBUTION_OPTION_INVALID
 */
export function dns(host: string, port: number, options: DnsOptions = {}): Discovery {
  requireText('host', host, 253);
  if (host.includes('@')) {
    const message = `host is ${withoutLogin(host)}, must be a name alone`;
    throw new DistributionError('DISTRIBUTION_OPTION_INVALID', message);
  }
  requireInteger('port', port, { min: 1, max: 65_535 });
  refuseUnknownKeys('dns', options, ['protocol', 'resolve']);
  const { protocol = 'ws', resolve = (name) => lookup(name, { all: true }) } = options;
  return {
    name: `the addresses of ${host}`,
    find: async () => (await Promise.resolve(host).then(resolve).catch(markNoRecord))
      .map(({ address }) =>
        `${protocol}://${address.includes(':') ? `[${address}]` : address}:${port}`),
  };
}

/** Reads a file as text. */
type ReadFile = (path: string) => Promise<string>;

/** Errors hide a login by its `@`, which must not go with what only looks like a comment. */
function withoutComment(line: string): string {
  const address = line.replace(/(^|\s)#.*/s, '').trim();
  const port = Number(/^[^@]*:(\d+)$/.exec(address)?.[1]);
  // Digits may be the beginning of a password as well as a port.
  const goesOn = /^\s+#\s*\S*@\S+:\d+(\s|$)/.test(line.trimStart().slice(address.length));
  const isWhole = !address.includes(':') || address.startsWith('unix:/')
    || (port <= 65_535 && !goesOn);
  return isWhole ? address : line.replace(/\s#[^@]*$/, '').trim();
}

/**
 * One address a line; a `#` that begins a word begins a comment, so that none cuts an address with
 * a login in two. A comment whose first word ends in `@host:port` is taken for the rest of a login.
 * With more words between, `me:1234 # a b@host:1` is the address `me:1234`, which messages show.
 * The file may change at any time. @throws DistributionError DISTRIBUTION_OPTION_INVALID
 */
export function seedFile(
  path: string,
  read: ReadFile = (name) => readFile(name, 'utf8'),
): Discovery {
  requireText('path', path, 4_096);
  return {
    name: `the seeds in ${path}`,
    find: async () => (await read(path)).split('\n').map(withoutComment)
      .filter((line) => line !== ''),
  };
}
