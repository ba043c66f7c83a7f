/** The workers of a stepped system as the control thread has them: they only hear of a stop. */
import type { Threads } from '@ganglion/runtime/contract';
import type { FromWorker, ToWorker, WorkerData } from '../protocol.js';
import { returnLastMail } from '../worker/last-mail.js';
import { shutDown } from '../worker/shutdown.js';
import type { SteppedWorker } from './stepped-worker.js';

/** See the file's header. They do what worker/entry.ts does at `end` and at `stop`. */
export function stoppingThreads(workers: readonly SteppedWorker[]): Threads {
  return {
    cpuCount: 1,
    start: ({ data }, { onMessage, onExit }) => {
      const { worker } = data as WorkerData;
      const { thread, scheduler } = workers[worker];
      const stop = async ({ kind }: ToWorker): Promise<void> => {
        await shutDown(thread, scheduler.lives);
        if (kind === 'stop') returnLastMail(thread, scheduler);
        onMessage({ kind: kind === 'stop' ? 'stopped' : 'ended' } satisfies FromWorker);
      };
      return {
        id: worker,
        post: (message) => void stop(message as ToWorker),
        terminate: async () => onExit(0),
      };
    },
  };
}
