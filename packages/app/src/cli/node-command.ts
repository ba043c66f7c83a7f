/** Runs a node with a person watching: what `ganglion node` does. */
import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

import { ActorsError, describeEvent } from '@ganglion/actors';
import type { ActorSystem, SystemEvent } from '@ganglion/actors';
import { nodeClock } from '@ganglion/runtime';

import { AppError, textOf } from '../errors.js';
import { createNode } from '../node/node.js';
import { usage } from './flags.js';
import { interruptListener } from './interrupts.js';
import type { NodeArguments } from './node-arguments.js';
import { ExitStatus } from './status.js';
import type { Terminal } from './terminal.js';

/** For what a script does after it has stopped its node, outside of its `start`. */
const LINGER_MS = 3_000;

/** What calls fail with because their node ends. */
const OVER: ReadonlySet<string> = new Set(['ACTORS_EXITED', 'ACTORS_SYSTEM_STOPPED']);

/** What a node's script exports. The signal is aborted when the node is about to end. */
type Start = (system: ActorSystem, id: string, signal: AbortSignal) => unknown;

/** These two errors quote the source, which may be the secret's file without its flag. */
function failureOf(script: string, cause: unknown): string {
  const quotes = cause instanceof ReferenceError || cause instanceof SyntaxError;
  const isScript = /\.[cm]?[jt]s$/.test(script);
  return quotes && !isScript ? `it has a ${cause.name}, and may be no script` : textOf(cause);
}

async function startOf(script: string): Promise<Start> {
  const { start } = await import(pathToFileURL(script).href).catch((cause: unknown) => {
    const text = `${script} cannot be loaded: ${failureOf(script, cause)}`;
    throw new AppError('APP_USAGE', text, { cause });
  }) as { readonly start?: unknown };
  if (typeof start === 'function') return start as Start;
  throw new AppError('APP_USAGE', `${script} exports no function start(system, id)`);
}

/** An option that a part has refused is a mistake of the line, as one that the parser finds. */
function refusalOf(error: unknown): unknown {
  const { cause } = error as { readonly cause?: { readonly code?: unknown } };
  return String(cause?.code).endsWith('_OPTION_INVALID') ? usage(textOf(error)) : error;
}

function tell(terminal: Terminal, event: SystemEvent): void {
  if (event.kind === 'node') {
    const colour = event.state === 'alive' ? 'green' : 'yellow';
    terminal.labelled('node', `${event.node} is ${event.state}`, colour);
    return;
  }
  if (event.kind === 'leader' && event.node !== undefined)
    terminal.labelled('leader', `${event.node} leads`, 'green');
  const text = describeEvent(event);
  if (text !== undefined) terminal.labelled(event.kind, text, 'yellow');
}

/** CLUSTER-C5. An etcd decides without the nodes, so one of them is enough to go on. */
function tellIfTooFew(terminal: Terminal, system: ActorSystem, hasEtcd: boolean): void {
  const [word, count] = hasEtcd ? ['two', 2] : ['three', 3];
  if (system.nodes().length + 1 < count)
    terminal.labelled('cluster', `it takes ${word} nodes to survive the loss of any one`, 'yellow');
}

/**
 * Resolves at the first Ctrl-C, `kill` or hang-up, or when the signal says so; the second Ctrl-C
 * ends the process at once.
 */
function interrupted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    signal.addEventListener('abort', () => resolve());
    const interrupt = interruptListener(nodeClock(), resolve);
    for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, interrupt);
  });
}

/** Resolves when the process has nothing left to do, or `LINGER_MS` after `work` at the latest. */
function idle(work: Promise<unknown>): Promise<unknown> {
  // The timer of that signal does not keep the process.
  const limit = work.then(() => once(AbortSignal.timeout(LINGER_MS), 'abort'));
  return Promise.race([once(process, 'beforeExit'), limit]);
}

function isAbort(error: unknown): boolean {
  return error instanceof Error && error.name === 'AbortError';
}

/**
 * Aborted when the node is about to end. From then on nothing that the script throws ends the
 * process, or the others would have to find the node silent. The first error that the end does not
 * explain is told, and fails the command.
 */
function windingUp(terminal: Terminal): AbortController {
  const ending = new AbortController();
  let hasFailed = false;
  ending.signal.addEventListener('abort', () => process.on('uncaughtException', (error) => {
    const isOfEnd = isAbort(error) || (error instanceof ActorsError && OVER.has(error.code));
    if (isOfEnd || hasFailed) return;
    hasFailed = true;
    terminal.labelled('script', textOf(error), 'yellow');
    process.exitCode = ExitStatus.failed;
  }));
  return ending;
}

/**
 * Starts a node and keeps it until its script stops it, or until it is interrupted; then it leaves
 * the cluster, or, if nobody can decide that, ends without.
 */
export async function runNode(
  { script, options }: NodeArguments,
  terminal: Terminal,
): Promise<void> {
  const start = script === undefined ? undefined : await startOf(script);
  const end = new AbortController();
  let { listen } = options;
  let interrupt: Promise<void> | undefined;
  const onEvent = (event: SystemEvent): void => {
    // Now it is a member. Before, it has nothing to leave, and a signal ends the process.
    if (event.kind === 'listening') interrupt ??= interrupted(end.signal);
    if (event.kind === 'ended') end.abort(new AppError('APP_NODE_ENDED', event.text));
    else if (event.kind === 'listening') listen = event.address;
    else tell(terminal, event);
  };
  const { id, cluster, seeds = [], publicAddress } = options;
  if (publicAddress !== undefined) {
    const text = `other nodes will connect to ${publicAddress}, which must lead here`;
    terminal.labelled('public', text);
  }
  if (seeds.length > 0) terminal.labelled('joining', `cluster ${cluster} at ${seeds.join(', ')}`);
  const system = await createNode({ ...options, system: { ...options.system, onEvent } })
    .catch((error: unknown) => Promise.reject(refusalOf(error)));
  interrupt ??= interrupted(end.signal);
  const stop = Promise.race([interrupt, system.stopping.then(() => 'stopping' as const)]);
  const isWanted = await Promise.race([interrupt.then(() => false), setImmediate(true)]);
  if (isWanted) {
    terminal.labelled('ready', `node ${id} of cluster ${cluster} at ${listen}`, 'green');
    tellIfTooFew(terminal, system, options.consensus !== undefined);
  }
  const ending = windingUp(terminal);
  try {
    const work = isWanted ? start?.(system, id, ending.signal) : undefined;
    const started = Promise.resolve(work).catch((error: unknown) => {
      if (!ending.signal.aborted || !isAbort(error)) throw error;
    });
    await Promise.race([started, stop]);
    const cause = await stop;
    ending.abort();
    end.signal.throwIfAborted();
    if (cause === 'stopping') {
      await Promise.race([idle(Promise.all([started, system.stop()])), interrupt]);
      return;
    }
    void started.then(); // nobody awaits it any more, so its error is an uncaught one
    await system.leave();
    terminal.labelled('left', `node ${id} has left the cluster`);
  } catch (error) {
    terminal.labelled('stopped', textOf(error), 'yellow');
    process.exitCode = ExitStatus.failed;
  } finally {
    ending.abort();
    await system.stop();
  }
}
