/**
 * The objects behind `tell`, `tellWait` and `ask` of a key's reference (remote/key-ref.ts). Each
 * method passes its call on to the stand-in that the key has at that time.
 */
import type { ActorRefObject } from '../ref-object.js';
import { compileIn } from './compile.js';
import type { GeneratedMemory } from './compile.js';

type Way = 'tell' | 'tellWait' | 'ask';

/** Whom they are made for. */
export interface Keyed {
  /** What it throws is thrown by a `tell`, and is the rejection of the others. */
  use(): ActorRefObject;
}

/** Counts the calls that are under way. */
export interface SendCount {
  sends: number;
}

/** By the way of sending, what makes one. */
export type KeySenderMakers = Readonly<Record<Way, (ref: Keyed) => object>>;

/** No message has this name. */
const REF = Symbol('ref');

/** @param messages the names of those of a behaviour */
export function keySenderMakers(
  memory: GeneratedMemory,
  messages: readonly string[],
  count: SendCount,
): KeySenderMakers {
  return compileIn(memory, { REF, count }, `return {
    tell: ${makerOf('tell', messages)},
    tellWait: ${makerOf('tellWait', messages)},
    ask: ${makerOf('ask', messages)},
  };`);
}

/** A class, so that a key costs one object, and not a closure for each message. */
function makerOf(way: Way, messages: readonly string[]): string {
  const methods = messages.map((name) => {
    const call = `const standIn = this[REF].use();
      count.sends += 1;
      try { return standIn.${way}.${name}(first, second); } finally { count.sends -= 1; }`;
    const body =
      way === 'tell' ? call : `try { ${call} } catch (error) { return Promise.reject(error); }`;
    return `${name}(first, second) { ${body} }`;
  });
  return `(() => {
    class KeySender {
      constructor(ref) { this[REF] = ref; }
      ${methods.join('\n')}
    }
    return (ref) => new KeySender(ref);
  })()`;
}
