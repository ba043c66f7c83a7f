/** Options of createActorSystem. */
import { BLOCK_SEGMENTS_MAX, SLOT_CHUNK } from '@ganglion/memory';
import { ActorsError, because, textOf } from './errors.js';
import {
  INITIAL_REDUCTIONS,
  MAILBOX_CAPACITY,
  MAX_ACTORS,
  MAX_CPUS,
  MAX_NAMES,
  MAX_RELATIONS,
  MAX_TIMERS,
  MAX_WORKERS,
  MESSAGE_SLOTS,
  RELATIONS,
  STEAL_THRESHOLD,
  TIMER_RECORDS,
} from './limits.js';
import type {
  ActorSystemOptions,
  Checks,
  ResolvedActorSystemOptions,
  SystemEvent,
} from './contract/system.js';
import type { Scheduling } from './protocol.js';
import { TIMEOUT_MAX_MS } from './timeouts.js';

/** Those of a worker. */
export const schedulingDefaults: Scheduling =
  Object.freeze({ reductions: INITIAL_REDUCTIONS, stealThreshold: STEAL_THRESHOLD });

/** Defaults that do not depend on the machine. */
export const actorSystemDefaults: Omit<ResolvedActorSystemOptions, 'workers' | 'seed'> =
  Object.freeze({
    ...schedulingDefaults,
    maxActors: MAX_ACTORS,
    slots: MESSAGE_SLOTS,
    mailboxCapacity: MAILBOX_CAPACITY,
    names: MAX_NAMES,
    timers: TIMER_RECORDS,
    relations: RELATIONS,
    heapMiB: 256,
    arenas: Object.freeze([]),
    askTimeoutMs: 5_000,
    turnReportMs: 20,
    turnLimitMs: 5_000,
    stackMiB: 4,
    workerHeapMiB: 4_096,
    workerYoungHeapMiB: 48,
    cpus: Object.freeze([]),
    clusterData: undefined,
    checks: 'development',
    onEvent: reportEvent,
  });

const TURN_MAX_MS = 3_600_000;
/** Free slots that a thread may keep, so that the others cannot have them, and as many to use. */
const SLOTS_EACH_THREAD = 4 * SLOT_CHUNK;
/** The main thread and the control thread. */
const THREADS_BESIDE_WORKERS = 2;

const CHECKS: readonly Checks[] = ['development', 'off'];

const RANGES: Readonly<Record<string, readonly [min: number, max: number]>> = {
  workers: [1, MAX_WORKERS],
  maxActors: [1, MAX_ACTORS],
  slots: [256, 4_194_304],
  mailboxCapacity: [2, MAILBOX_CAPACITY],
  names: [1, MAX_NAMES],
  timers: [1, MAX_TIMERS],
  relations: [1, MAX_RELATIONS],
  heapMiB: [8, Math.min(2_048, BLOCK_SEGMENTS_MAX)],
  reductions: [1, 2 ** 30],
  stealThreshold: [2, MAX_ACTORS],
  askTimeoutMs: [1, TIMEOUT_MAX_MS],
  turnReportMs: [1, TURN_MAX_MS],
  turnLimitMs: [1, TURN_MAX_MS],
  stackMiB: [1, 1_024],
  workerHeapMiB: [16, 1_048_576],
  workerYoungHeapMiB: [1, 1_024],
  seed: [0, Number.MAX_SAFE_INTEGER - MAX_WORKERS - 1],
};

/** @throws ActorsError ACTORS_OPTION_INVALID naming option, value and limits */
export function resolveActorSystemOptions(
  options: ActorSystemOptions,
  machine: { readonly workers: number; readonly seed: number },
): ResolvedActorSystemOptions {
  const given = Object.fromEntries(
    Object.entries(options).filter(([, setting]) => setting !== undefined),
  );
  const workers = options.workers ?? Math.min(machine.workers, MAX_WORKERS);
  checkRange('workers', workers);
  const threads = workers + THREADS_BESIDE_WORKERS;
  const least = { heapMiB: threads, slots: SLOTS_EACH_THREAD * threads };
  const resolved = {
    ...actorSystemDefaults,
    ...machine,
    workers,
    heapMiB: Math.max(actorSystemDefaults.heapMiB, least.heapMiB),
    slots: Math.max(actorSystemDefaults.slots, least.slots),
    ...given,
  };
  for (const name of Object.keys(given)) {
    if (!Object.hasOwn(actorSystemDefaults, name) && !Object.hasOwn(machine, name)) {
      throw new ActorsError('ACTORS_OPTION_INVALID', `an actor system has no option ${name}`);
    }
  }
  for (const [name, setting] of Object.entries(resolved)) checkRange(name, setting);
  if (!CHECKS.includes(resolved.checks)) {
    throw new ActorsError(
      'ACTORS_OPTION_INVALID',
      `checks is ${String(resolved.checks)}; it must be one of ${CHECKS.join(', ')}`,
    );
  }
  checkKinds(resolved);
  checkCpus(resolved);
  checkClusterData(resolved);
  for (const name of ['heapMiB', 'slots'] as const) {
    if (resolved[name] >= least[name]) continue;
    throw new ActorsError(
      'ACTORS_OPTION_INVALID',
      `${name} is ${resolved[name]}; ${workers} workers need at least ${least[name]}`,
    );
  }
  if (resolved.turnReportMs > resolved.turnLimitMs) {
    throw new ActorsError(
      'ACTORS_OPTION_INVALID',
      `turnReportMs is ${resolved.turnReportMs}; ` +
        `it must be at most turnLimitMs, ${resolved.turnLimitMs}`,
    );
  }
  return Object.freeze(resolved);
}

/**
 * Of an option that is an integer. @param least in the place of its own minimum
 * @throws ActorsError ACTORS_OPTION_INVALID
 */
export function checkRange(name: string, setting: unknown, least?: number): void {
  const range = RANGES[name];
  if (range === undefined) return;
  const [min, max] = [least ?? range[0], range[1]];
  if (Number.isInteger(setting) && (setting as number) >= min && (setting as number) <= max) return;
  throw new ActorsError(
    'ACTORS_OPTION_INVALID',
    `${name} is ${String(setting)}; it must be an integer from ${min} to ${max}`,
  );
}

/** Or the first event would be lost, and the first use of an arena would crash its actor. */
function checkKinds({ onEvent, arenas }: ResolvedActorSystemOptions): void {
  if (typeof onEvent !== 'function')
    throw new ActorsError('ACTORS_OPTION_INVALID', 'onEvent must be a function');
  if (!Array.isArray(arenas))
    throw new ActorsError('ACTORS_OPTION_INVALID', 'arenas must be an array of host arenas');
}

function checkClusterData({ clusterData }: ResolvedActorSystemOptions): void {
  try {
    structuredClone(clusterData);
  } catch (cause) {
    const text = `clusterData must be plain data, for the control thread: ${textOf(cause)}`;
    throw new ActorsError('ACTORS_OPTION_INVALID', text, { cause });
  }
}

const isCpu = (cpu: number): boolean => Number.isInteger(cpu) && cpu >= 0 && cpu < MAX_CPUS;

function checkCpus({ cpus, workers }: ResolvedActorSystemOptions): void {
  if (Array.isArray(cpus) && (cpus.length === 0 || cpus.length === workers) && cpus.every(isCpu))
    return;
  throw new ActorsError(
    'ACTORS_OPTION_INVALID',
    `cpus is ${JSON.stringify(cpus)}; it must be an array of ${workers} integers from 0 ` +
      `to ${MAX_CPUS - 1}, one for each worker`,
  );
}

/** One line for people, or undefined for what needs no attention. */
export function describeEvent(event: SystemEvent): string | undefined {
  switch (event.kind) {
    case 'exit':
      return event.reason === 'normal' || event.reason === 'shutdown'
        ? undefined
        : `${event.actor} exited (${because(event.reason, event.text)})`;
    case 'restart':
      return (
        `${event.child} exited (${because(event.reason, event.text)}), restart ${event.restarts}` +
        (event.delayMs === 0 ? '' : ` in ${Math.round(event.delayMs)} ms`)
      );
    case 'escalation':
      return `${event.supervisor} gave up: ${event.text}`;
    case 'longTurn':
      return event.actor === undefined
        ? undefined
        : `${event.actor} on worker ${event.worker} has been in one turn for ${event.ms} ms` +
          (event.message === undefined ? '' : `, handling ${event.message}`);
    case 'deadLetter':
    case 'listening':
      return undefined;
    case 'unhandled':
      return `an error on worker ${event.worker} that nobody handled: ${event.text}`;
    case 'timersRefused':
      return (
        `messages of ${event.count} timers on worker ${event.worker} were refused, ` +
        `the last because ${event.text}`
      );
    case 'workerLost':
      return `worker ${event.worker} was lost: ${event.text}`;
    case 'schedulerReplaced':
      return `on worker ${event.worker}, ${event.text}`;
    case 'pinFailed':
      return `worker ${event.worker} is not bound to CPU ${event.cpu}: ${event.text}`;
    case 'node':
      return event.state === 'alive' ? undefined : `node ${event.node} is ${event.state}`;
    case 'leader':
      return event.node === undefined
        ? 'no node leads the cluster: joins, failovers and new names wait'
        : undefined;
    case 'refused':
      return `a connection was closed: ${event.reason} (${event.connections} so far)` +
        (event.peer === undefined ? '' : `, with ${event.peer}`);
    case 'joining':
    case 'warning':
    case 'ended':
      return event.text;
    case 'nodeRefused':
      return `what node ${event.node} sent cannot be handled: ${event.text}`;
    case 'mailInDoubt':
      return `what worker ${event.worker} sent to ${event.actor} as it died is still in doubt`;
    case 'tracerFailed':
      return event.worker === undefined
        ? `on the main thread, ${event.text}`
        : `on worker ${event.worker}, ${event.text}`;
  }
}

function reportEvent(event: SystemEvent): void {
  const line = describeEvent(event);
  if (line !== undefined) process.stderr.write(`ganglion: ${line}\n`);
}
