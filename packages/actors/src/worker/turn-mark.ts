/**
 * Marks on what a worker runs for an actor: code of a user outside of its turns, init and
 * terminate, and calls into native code.
 */
import { ThreadBlock } from '../layouts.js';
import type { ActorThread } from '../thread.js';

const { turnSequence, turnActor, inHand, inNative } = ThreadBlock.word;

/**
 * Runs it as a turn of the actor without a message, so that the watchdog and a successor know whose
 * it was. Within a turn it belongs to that, whose message has ended: of a series, a successor would
 * else refuse the next (SERIES-2).
 */
export function asTurn<T>({ words, mail }: ActorThread, index: number, run: () => T): T {
  const at = mail.threadBlock;
  words[at + inHand] = 0;
  if ((words[at + turnSequence] & 1) !== 0) return run();
  words[at + turnActor] = index;
  words[at + turnSequence] += 1;
  try {
    return run();
  } finally {
    words[at + turnSequence] += 1;
  }
}

/** Runs it as a call into native code, whose time the watchdog does not count. Calls may nest. */
export function asNative<T>({ words, mail }: ActorThread, call: () => T): T {
  const at = mail.threadBlock + inNative;
  if (words[at] !== 0) return call();
  Atomics.store(words, at, 1);
  try {
    return call();
  } finally {
    Atomics.store(words, at, 0);
  }
}
