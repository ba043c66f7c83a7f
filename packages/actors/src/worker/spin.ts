/** Whether an idle worker may spin (ACTORS-T2). */
import { ThreadBlock } from '../layouts.js';
import { FIRST_WORKER_THREAD } from '../phases.js';
import type { ActorThread } from '../thread.js';

const THREAD_WORDS = ThreadBlock.size / 4;

/** Says whether no more workers are awake than there are `cpus` for them. */
export function createSpinGate({ words, mail, memory }: ActorThread, cpus: number): () => boolean {
  const { workers } = memory.sizes;
  if (workers <= cpus) return () => true;
  const first = mail.threads + FIRST_WORKER_THREAD * THREAD_WORDS + ThreadBlock.word.sleeping;
  return () => {
    let awake = 0;
    for (let worker = 0; worker < workers && awake <= cpus; worker++)
      if (words[first + worker * THREAD_WORDS] === 0) awake += 1;
    return awake <= cpus;
  };
}
