/**
 * Parts of a node. They are made on the control thread, which no function can be sent to: a part is
 * the name of an export and the options to call it with (decision 0028).
 */
import type {
  ClusterOptions, Discovery, FailureDetector, GpuInfo, ReadGpuUsage, SwimTimings,
} from '@ganglion/distribution';
import type { Clock, Random, Storage, Timers, Transport } from '@ganglion/runtime/contract';

import { textOf } from '../errors.js';
import { invalid } from './refusals.js';

/** What each kind of part makes. */
export interface PartProducts {
  readonly transport: Transport;
  readonly discovery: Discovery;
  readonly membership: SwimTimings;
  readonly detector: () => FailureDetector;
  readonly consensus: Pick<ClusterOptions, 'consensus' | 'votersMax' | 'compaction'>;
  readonly gpu: { readonly gpus: readonly GpuInfo[]; readonly readUsage?: ReadGpuUsage };
}

type Kind = keyof PartProducts;

/** The node that a part is made for. */
export interface PartContext {
  readonly id: string;
  readonly listen: string;
  readonly publicAddress: string;
  readonly root: string;
  /** The node's folder; `cluster/` and `raft/` are taken. */
  readonly storage: Storage;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /** Tells people, by the system's event `warning`. */
  readonly warn: (text: string) => void;
}

/** A part with its options: plain data. */
export interface NodePart<K extends Kind> {
  readonly kind: K;
  readonly module: string;
  readonly name: string;
  readonly options: unknown;
}

/** What `nodePart` returns. Options may be left out where none is needed. */
export interface PartFactory<K extends Kind, Options> {
  (...options: object extends Options ? [Options?] : [Options]): NodePart<K>;
  readonly create:
    (options: Options, context: PartContext) => PartProducts[K] | Promise<PartProducts[K]>;
}

/**
 * Declares a part. Its factory throws APP_OPTION_INVALID for options that are no object or cannot
 * be cloned. They can be read in the system's `options`, so a secret is given as the name of its
 * file.
 * @param module URL of the module that exports the result under `name`
 */
export function nodePart<K extends Kind, Options extends object>(
  kind: K,
  module: string,
  name: string,
  create: PartFactory<K, Options>['create'],
): PartFactory<K, Options> {
  const describe = (options: unknown = {}): NodePart<K> => {
    if (typeof options !== 'object' || options === null)
      throw invalid(`the options of ${name} must be an object`); // not shown: it may be a secret
    try {
      return { kind, module, name, options: structuredClone(options) };
    } catch {
      throw invalid(`the options of ${name} go to another thread: they must be plain data`);
    }
  };
  return Object.assign(describe, { create });
}

/** @throws AppError APP_OPTION_INVALID */
export function requirePart<K extends Kind>(kind: K, part: NodePart<K>): NodePart<K> {
  if (part?.kind === kind && typeof part.module === 'string') return part;
  throw invalid(`${kind} must be a part of that kind, of @ganglion/app/node or of nodePart(…)`);
}

/** @throws AppError APP_OPTION_INVALID, and what the part throws */
export async function makePart<K extends Kind>(
  { kind, module, name, options }: NodePart<K>,
  context: PartContext,
): Promise<PartProducts[K]> {
  const exported = await import(module).catch((error: unknown) => {
    throw invalid(`the module of the ${kind} ${name} cannot be imported: ${textOf(error)}`);
  }) as Readonly<Record<string, PartFactory<K, unknown> | undefined>>;
  const create = exported[name]?.create;
  if (typeof create === 'function') return create(options, context);
  throw invalid(`module ${module} exports no ${kind} under the name ${name}`);
}
