/** The options of `ganglion node`, on the command line or in a file. */
import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

import { SEEKERS_MAX } from '@ganglion/distribution';
import { parseHostPort, parseUnixPath, withoutLogin } from '@ganglion/runtime';

import { textOf } from '../errors.js';
import type { NodeOptions } from '../node/options.js';
import { schemeOf, transportFor } from '../node/transport.js';
import { Flags, usage } from './flags.js';
import { PARTS_HELP, PARTS_OPTIONS, partsOf } from './node-parts.js';

/** A line that was understood. */
export interface NodeArguments {
  readonly help: boolean;
  /** Of the module whose `start` the node calls. */
  readonly script: string | undefined;
  readonly options: NodeOptions;
}

const WORKERS_MAX = 1_024;
const LISTEN = 'tcp://127.0.0.1:7420';
const CLUSTER = 'ganglion';
const ADDRESSES = ['listen', 'public', 'join', 'dns', 'etcd'] as const;
const LISTS: readonly string[] = ['join', 'tls', 'etcd', 'etcd-cert', 'gpus'];
const PATHS: readonly string[] =
  ['folder', 'secret-file', 'seed-file', 'etcd-ca', 'etcd-password-file'];

/** Lines of help on the options, aligned. */
export const NODE_HELP: string = `\
  --id ID           of this node, unlike every other's
  --reuse-id        take the id of a former node, whose folder is gone for good
  --listen ADDRESS  tcp://host:port, ws://host:port or unix:/path
                    (default: ${LISTEN})
  --public ADDRESS  where other nodes reach this one (default: as --listen)
  --join ADDRESSES  of other nodes, with commas between
  --found           found the cluster; on one node, once
  --expect N        found the cluster when so many nodes have met, 1 to ${SEEKERS_MAX}
  --cluster NAME    name of the cluster (default: ${CLUSTER})
  --secret-file F   file with the secret that lets nodes in, the same on all;
                    needed to listen where other machines reach
${PARTS_HELP}
  --folder FOLDER   what this node keeps over restarts (default: nodes/ID)
  --workers N       worker threads, 1 to ${WORKERS_MAX} (default: one for each CPU)
  --config FILE     JSON with any of these by name; the line comes before it,
                    and its paths and nodes/ID begin at its own folder
  --help            this text`;

const OPTIONS = {
  id: { type: 'string' },
  'reuse-id': { type: 'boolean' },
  listen: { type: 'string' },
  public: { type: 'string' },
  join: { type: 'string' },
  found: { type: 'boolean' },
  expect: { type: 'string' },
  cluster: { type: 'string' },
  'secret-file': { type: 'string' },
  ...PARTS_OPTIONS,
  folder: { type: 'string' },
  workers: { type: 'string' },
  config: { type: 'string' },
  help: { type: 'boolean' },
} as const;

type Name = keyof typeof OPTIONS;

/** Of each, one option at most. */
const EXCLUSIVE: readonly (readonly Name[])[] =
  [['found', 'expect'], ['join', 'dns', 'seed-file'], ['secret-file', 'tls']];

/** A file means the same folder wherever the node is started: an empty one might found anew. */
function beside(file: string, name: string, value: string): string {
  const absolute = (path: string): string => {
    if (!path.startsWith('~')) return path && resolve(dirname(file), path);
    throw usage(`--config ${file}: ${name} begins with ~, which only a shell knows: write it out`);
  };
  if (name === 'tls' || name === 'etcd-cert') return value.split(',').map(absolute).join(',');
  return PATHS.includes(name) ? absolute(value) : value;
}

/** Reads a file as if its fields had been on the line. */
function linesOf(file: string): readonly string[] {
  let given: unknown;
  try {
    given = JSON.parse(new TextDecoder().decode(readFileSync(file))); // drops a byte order mark
  } catch (error) {
    // The parser quotes the text, which may be a secret.
    const [place = ''] = / \(line \d+ column \d+\)$/.exec(textOf(error)) ?? [];
    const why = error instanceof SyntaxError ? `it is not JSON${place}` : textOf(error);
    throw usage(`--config ${file} cannot be read: ${why}`);
  }
  if (typeof given !== 'object' || given === null || Array.isArray(given)) {
    throw usage(`--config ${file} must hold an object with options by name`);
  }
  return Object.entries(given).flatMap(([name, value]) => lineOf(file, name, value));
}

function isOfFile(name: string): boolean {
  return name !== 'config' && Object.hasOwn(OPTIONS, name);
}

/** No field is passed over: that may be the one of the secret. */
function lineOf(file: string, name: string, value: unknown): readonly string[] {
  if (!isOfFile(name)) {
    const dashed = name.replaceAll(/_|(?=[A-Z])/g, '-').toLowerCase();
    const hint = isOfFile(dashed) ? `; it is spelt ${dashed}` : '';
    throw usage(`--config ${file}: a file has no option ${JSON.stringify(name)}${hint}`);
  }
  if (value === true) return [`--${name}`];
  if (value === false && OPTIONS[name as Name].type === 'boolean') return [];
  if (Array.isArray(value) && !LISTS.includes(name))
    throw usage(`--config ${file}: ${name} takes one value, and no list`);
  const parts: readonly unknown[] = [value].flat();
  if (parts.length === 0 && name === 'join') return [];
  if (parts.length === 0 || parts.some((part) => !['string', 'number'].includes(typeof part)))
    throw usage(`--config ${file}: ${name} must be a text, a number or a list of them`);
  return [`--${name}=${beside(file, name, parts.join(','))}`];
}

/** Before a list is taken apart: a password may have a comma. */
function requireNoLogin(name: string, addresses = ''): void {
  const shown = withoutLogin(addresses);
  if (shown === addresses || !/[@?]/.test(addresses)) return;
  throw usage(`--${name} is ${shown}, and an address takes no user or password`);
}

/** Who gives an option: the line, if it has that or one that excludes it, and else the file. */
function sourcesOf<F extends { has(name: Name): boolean }>(line: F, file: F): (name: Name) => F {
  const sourceOf = (name: Name): F => {
    const rivals = EXCLUSIVE.find((names) => names.includes(name)) ?? [name];
    return rivals.some((rival) => line.has(rival)) ? line : file;
  };
  for (const names of EXCLUSIVE) {
    const [one, other] = names.filter((name) => sourceOf(name).has(name));
    if (other !== undefined) throw usage(`--${one} and --${other} were both given`);
  }
  return sourceOf;
}

function requireAddress(name: Name, address: string, listen: string): void {
  const scheme = schemeOf(address.includes(':/') ? address : listen);
  try {
    if (scheme === 'unix') parseUnixPath(address);
    else parseHostPort(address, scheme || 'scheme');
  } catch (error) {
    throw usage(`--${name}: ${textOf(error)}`);
  }
}

/** A node would ask a mistyped one for as long as it may wait. */
function seedsOf(join: string, listen: string): readonly string[] {
  const seeds = join.split(',').map((seed) => seed.trim()).filter((seed) => seed !== '');
  if (join !== '' && seeds.length === 0) throw usage('--join names no address');
  const scheme = schemeOf(listen);
  for (const seed of seeds) {
    if (schemeOf(seed) !== scheme)
      throw usage(`--join ${withoutLogin(seed)} and --listen ${listen} must have one scheme`);
    requireAddress('join', seed, listen);
    if (/:\/\/.*:0+$/.test(seed)) throw usage(`--join ${seed} has port 0, at which nobody listens`);
  }
  return seeds;
}

function scriptOf(given: readonly string[]): string | undefined {
  const address = given.find((text) => /^(tcp|wss?|https?):\/\/|^unix:|:\d+$/.test(text));
  if (address !== undefined) {
    throw usage(`${withoutLogin(address)} is no script; an address follows --listen or --join`);
  }
  const [script, other] = given;
  if (other !== undefined) throw usage(`node takes one script, there is also ${other}`);
  return script;
}

/** The script's folder as `import.meta.url` has it, which follows symbolic links. */
function rootOf(script: string | undefined): string {
  if (script === undefined) return pathToFileURL(`${process.cwd()}/`).href;
  return new URL('.', import.meta.resolve(pathToFileURL(script).href)).href;
}

/** @throws AppError APP_USAGE naming the option, its value and the limit */
export function parseNodeArguments(args: readonly string[]): NodeArguments {
  const line = new Flags(OPTIONS, args);
  const config = line.text('config');
  const file = new Flags(OPTIONS, config === undefined ? [] : linesOf(config));
  const sourceOf = sourcesOf(line, file);
  const text = (name: Name): string | undefined => sourceOf(name).text(name);
  const has = (name: Name): boolean => sourceOf(name).has(name);
  const integer = (name: Name, max: number): number | undefined =>
    sourceOf(name).integer(name, max);
  for (const name of ADDRESSES) requireNoLogin(name, text(name));
  const expect = integer('expect', SEEKERS_MAX);
  const script = scriptOf(line.positionals.slice(1));
  const help = line.has('help');
  const id = text('id') ?? '';
  if (id === '' && !help) throw usage('node needs --id, a name of its own in the cluster');
  if (text('folder') === undefined && /[/\\]|^\.\.?$/.test(id)) {
    throw usage(`--id ${id} is no name of a folder; give --folder as well`);
  }
  const workers = integer('workers', WORKERS_MAX);
  const secretFile = text('secret-file');
  const listen = text('listen') ?? LISTEN;
  const publicAddress = text('public');
  if (!help) {
    transportFor(listen, {}); // names the schemes that there are
    requireAddress('listen', listen, listen);
    requireAddress('public', publicAddress ?? listen, listen);
  }
  const own = `nodes/${id}`;
  const module = script === undefined ? undefined : resolve(script);
  return {
    help,
    script: module,
    options: {
      id,
      ...(has('reuse-id') && { reuseId: true }),
      cluster: text('cluster') ?? CLUSTER,
      listen,
      ...partsOf(text, listen),
      ...(publicAddress !== undefined && { publicAddress }),
      seeds: seedsOf(text('join') ?? '', listen),
      bootstrap: expect === undefined ? has('found') : { expect },
      ...(secretFile !== undefined && { secretFile: resolve(secretFile) }),
      folder: text('folder') ?? (config === undefined ? own : beside(config, 'folder', own)),
      root: rootOf(module),
      ...(workers !== undefined && { system: { workers } }),
    },
  };
}
