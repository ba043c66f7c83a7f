/** Operating-system threads as Node worker threads, seen from both sides. */
import { availableParallelism } from 'node:os';
import type { Readable, Writable } from 'node:stream';
import { isMainThread, parentPort, threadId, Worker, workerData } from 'node:worker_threads';
import type { Transferable } from 'node:worker_threads';

import type { OwnThread, Thread, ThreadHandler, ThreadOptions, Threads } from './contract.js';
import { RuntimeError } from './errors.js';
import { overlay, requireInteger } from './options.js';

type Limits = Required<Pick<ThreadOptions, 'stackMiB' | 'heapMiB' | 'youngHeapMiB'>>;

/** Defaults of `ThreadOptions`. */
export const threadDefaults: Limits = Object.freeze({
  stackMiB: 64, heapMiB: 4_096, youngHeapMiB: 48,
});

const THREAD_KEYS = ['name', 'entry', 'data'] as const;

/** @throws RuntimeError RUNTIME_OPTION_INVALID */
export function resolveThreadOptions(options: ThreadOptions): Required<ThreadOptions> {
  const { name, entry, data, ...limits } = options;
  const resolved = overlay(`thread (besides ${THREAD_KEYS.join(', ')})`, threadDefaults, limits);
  requireInteger('stackMiB', resolved.stackMiB, { min: 1, max: 1_024 });
  requireInteger('heapMiB', resolved.heapMiB, { min: 16, max: 1_048_576 });
  requireInteger('youngHeapMiB', resolved.youngHeapMiB, { min: 1, max: 1_024 });
  return { name, entry, data, ...resolved };
}

/** What threads print. */
const outputs = new WeakSet<Readable>();

function dropOutput(source: Readable): void {
  if (outputs.has(source)) source.resume();
}

/** Node's pipe ends at the target's first error, and the thread would then keep all it prints. */
function outlive(target: Writable, source: Readable): void {
  outputs.add(source);
  target.off('unpipe', dropOutput).on('unpipe', dropOutput);
}

/**
 * Threads inherit `--input-type`, under which Node begins with no file. Their flags cannot be
 * listed without it: a list is refused for those of V8.
 */
function beginningOf(entry: URL): URL {
  const flags = [...process.execArgv, process.env.NODE_OPTIONS ?? ''];
  if (!flags.some((flag) => /--input[-_]type/.test(flag))) return entry;
  return new URL(`data:text/javascript,import ${encodeURIComponent(JSON.stringify(entry.href))}`);
}

function start(options: ThreadOptions, handler: ThreadHandler): Thread {
  const { name, entry, data, stackMiB, heapMiB, youngHeapMiB } = resolveThreadOptions(options);
  const worker = new Worker(beginningOf(entry), {
    name,
    workerData: data,
    resourceLimits: {
      stackSizeMb: stackMiB,
      maxOldGenerationSizeMb: heapMiB,
      maxYoungGenerationSizeMb: youngHeapMiB,
    },
  });
  outlive(process.stdout, worker.stdout);
  outlive(process.stderr, worker.stderr);
  const id = worker.threadId;
  let ended = false;
  worker.on('message', (message: unknown) => handler.onMessage(message));
  worker.on('error', (cause: unknown) => {
    const thrown = cause instanceof Error ? cause : new Error(`thrown: ${String(cause)}`);
    handler.onError(thrown);
  });
  worker.on('messageerror', (cause: Error) => {
    handler.onError(cause);
    void worker.terminate();
  });
  worker.on('exit', (exitCode: number) => {
    ended = true;
    handler.onExit(exitCode);
  });
  return {
    id,
    post: (message, transfer) => {
      if (ended) {
        const text = `thread ${name} (${id}) has ended and takes no message`;
        throw new RuntimeError('RUNTIME_THREAD_ENDED', text);
      }
      worker.postMessage(message, transfer as Transferable[]);
    },
    terminate: async () => {
      await worker.terminate();
    },
  };
}

/** Starts threads as Node worker threads; what they print comes out of this process. */
export function nodeThreads(): Threads {
  return Object.freeze({ cpuCount: availableParallelism(), start });
}

/**
 * The calling thread, as the module that it runs sees it.
 * @throws RuntimeError RUNTIME_THREAD_ENDED on the main thread, which nothing started.
 */
export function ownThread(): OwnThread {
  if (isMainThread || parentPort === null) {
    throw new RuntimeError('RUNTIME_THREAD_ENDED', 'the main thread has no creator to talk to');
  }
  const port = parentPort;
  return {
    id: threadId,
    data: workerData as unknown,
    post: (message, transfer) => port.postMessage(message, transfer as Transferable[]),
    onMessage: (handle) => {
      port.on('message', handle);
      return () => port.off('message', handle);
    },
  };
}
