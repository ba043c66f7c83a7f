import { X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { withoutLogin } from '@ganglion/runtime';
import type { Clock, Timers } from '@ganglion/runtime/contract';
import { DistributionError } from '../errors.js';
import {
  refuseUnknownKeys, requireFounders, requireGiven, requireInteger, requireText, withDefaults,
} from '../options.js';

/** PEM texts, as Node's TLS takes them. */
export interface EtcdTls {
  /** Of the authority that signed etcd's certificates; default those that Node trusts. */
  readonly ca?: string | Buffer;
  /** The client's own certificate, and its key. */
  readonly cert?: string | Buffer;
  readonly key?: string | Buffer;
}

/** How `etcd()` is made. */
export interface EtcdOptions {
  /** This node's id, 1 to 128 characters. One process at a time. */
  readonly id: string;
  /** Where etcd's members serve their clients, such as `https://10.0.0.1:2379`; 1 to 64. */
  readonly endpoints: readonly string[];
  /**
   * The nodes that found the group, the same list on each of them; empty on one that joins. Of no
   * use once there is a group (CLUSTER-C1).
   */
  readonly founders: readonly string[];
  readonly clock: Clock;
  readonly timers: Timers;
  /**
   * Every key of the group is below it. One group a prefix.
   * @default '/ganglion'
   */
  readonly prefix?: string;
  /** Only with endpoints that are all `https`. */
  readonly tls?: EtcdTls;
  /**
   * Both, where etcd wants a login; over `http` anybody on the way reads it. The user needs to read
   * and write below the prefix.
   */
  readonly user?: string;
  readonly password?: string;
  /**
   * How long a lease outlives its holder's last word. A holder knows itself within this time; the
   * others wait one and a half times as long, in whole seconds (CLUSTER-C6).
   * @default 10000
   */
  readonly leaseMs?: number;
  /**
   * After this a request is lost that has no answer, or no further part of one.
   * @default 5000
   */
  readonly requestMs?: number;
  /**
   * Between attempts while etcd is out of reach.
   * @default 250
   */
  readonly retryMs?: number;
  /**
   * Commands that `committed` can still yield, and that etcd keeps; the same on all nodes.
   * @default 65536
   */
  readonly retainedMax?: number;
  /**
   * Bytes of those commands.
   * @default 8388608
   */
  readonly retainedBytesMax?: number;
  /**
   * Bytes of one command. Must stay below etcd's `--max-request-bytes`, 1.5 MiB by default.
   * @default 1048576
   */
  readonly commandBytesMax?: number;
  /**
   * Callers that may wait for one lease name.
   * @default 1024
   */
  readonly leaseWaitersMax?: number;
  /**
   * Calls of this node that wait for etcd, and its leases.
   * @default 65536
   */
  readonly pendingMax?: number;
  /**
   * Told in one sentence, with the last endpoint and its failure, when this member's session has
   * lapsed and cannot be renewed; and when it has one again. Must not throw.
   * @default nobody is
   */
  readonly warn?: (text: string) => void;
}

type WithoutDefault = 'tls' | 'user' | 'password' | 'warn';
type Parts = 'id' | 'endpoints' | 'founders' | 'clock' | 'timers' | WithoutDefault;

export const etcdDefaults: Readonly<Required<Omit<EtcdOptions, Parts>>> = Object.freeze({
  prefix: '/ganglion',
  leaseMs: 10_000,
  requestMs: 5_000,
  retryMs: 250,
  retainedMax: 65_536,
  retainedBytesMax: 8 * 1_024 * 1_024,
  commandBytesMax: 1_024 * 1_024,
  leaseWaitersMax: 1_024,
  pendingMax: 65_536,
});

/** With their defaults. */
export type ResolvedEtcdOptions =
  Readonly<Required<Omit<EtcdOptions, WithoutDefault>>> & Pick<EtcdOptions, WithoutDefault>;

const PARTS = [
  'id', 'endpoints', 'founders', 'clock', 'timers', 'tls', 'user', 'password', 'warn',
] as const satisfies readonly Parts[];

function requireEndpoint(endpoint: string): void {
  if (URL.canParse(endpoint)) {
    const { protocol, href, origin, port } = new URL(endpoint);
    if (/^https?:$/.test(protocol) && href === `${origin}/` && port !== '0') return;
  }
  const shown = withoutLogin(String(endpoint));
  const message = `endpoint ${shown} is none: write http://HOST:PORT or https://HOST:PORT`;
  throw new DistributionError('DISTRIBUTION_OPTION_INVALID', message);
}

/** Shows no value; etcd would quote one that is no text. */
function requireLogin({ user, password }: EtcdOptions): void {
  const given = [user, password].filter((part) => part !== undefined);
  if (given.length === 1) {
    const message = 'user and password go together, and one of them is missing';
    throw new DistributionError('DISTRIBUTION_OPTION_INVALID', message);
  }
  if (given.every((part) => typeof part === 'string')) return;
  throw new DistributionError('DISTRIBUTION_OPTION_INVALID', 'user and password must be texts');
}

function requireTls(tls: EtcdTls, endpoints: readonly string[]): void {
  refuseUnknownKeys('tls', tls, ['ca', 'cert', 'key']);
  try {
    createSecureContext(tls);
    // The context takes an authority that is empty for none, and trusts all that Node does.
    if (tls.ca !== undefined) void new X509Certificate(tls.ca);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new DistributionError('DISTRIBUTION_OPTION_INVALID',
      `tls has no PEM texts that fit together: ${code}`);
  }
  const plain = endpoints.find((endpoint) => new URL(endpoint).protocol === 'http:');
  if (plain === undefined) return;
  throw new DistributionError('DISTRIBUTION_OPTION_INVALID',
    `tls is given, and the endpoint ${plain} would be used without it`);
}

/** Connects to nothing. @throws DistributionError DISTRIBUTION_OPTION_INVALID */
export function resolveEtcdOptions(options: EtcdOptions): ResolvedEtcdOptions {
  refuseUnknownKeys('etcd', options, [...PARTS, ...Object.keys(etcdDefaults)]);
  requireGiven('etcd', options, ['endpoints', 'clock', 'timers']);
  const resolved = withDefaults(etcdDefaults, options);
  const { endpoints, leaseMs, retryMs, commandBytesMax } = resolved;
  requireText('id', resolved.id, 128);
  requireFounders(resolved.founders);
  if (!Array.isArray(endpoints))
    throw new DistributionError('DISTRIBUTION_OPTION_INVALID', 'endpoints must be a list');
  requireInteger('endpoints.length', endpoints.length, { min: 1, max: 64 });
  for (const endpoint of endpoints) requireEndpoint(endpoint);
  requireText('prefix', resolved.prefix, 1_024);
  requireLogin(resolved);
  if (resolved.warn !== undefined && typeof resolved.warn !== 'function')
    throw new DistributionError('DISTRIBUTION_OPTION_INVALID', 'warn must be a function');
  if (resolved.tls !== undefined) requireTls(resolved.tls, endpoints);
  requireInteger('retryMs', retryMs, { min: 1, max: 60_000 });
  requireInteger('requestMs', resolved.requestMs, { min: 1, max: 600_000 });
  // It is renewed three times in its length, with an attempt to spare.
  requireInteger('leaseMs', leaseMs, { min: Math.max(600, 6 * retryMs), max: 2 ** 31 });
  requireInteger('retainedMax', resolved.retainedMax, { min: 1, max: 2 ** 24 });
  requireInteger('commandBytesMax', commandBytesMax, { min: 1, max: 2 ** 24 });
  // What is retained fits one answer of etcd's, which carries it as text.
  const retained = { min: commandBytesMax, max: 2 ** 25 };
  requireInteger('retainedBytesMax', resolved.retainedBytesMax, retained);
  requireInteger('leaseWaitersMax', resolved.leaseWaitersMax, { min: 0, max: 2 ** 20 });
  requireInteger('pendingMax', resolved.pendingMax, { min: 1, max: 2 ** 20 });
  return Object.freeze(resolved);
}
