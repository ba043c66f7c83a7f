/** Results that are one field: checked, written into the slot of a reply, and read there. */
import type { FieldKind } from './contract/messages.js';
import { ActorsError } from './errors.js';
import { checkedGpuRef, readGpuRef, writeGpuRef } from './gpu-refs.js';
import type { CheckedGpuRef } from './gpu-refs.js';
import { GpuRefPayload } from './layouts.js';
import { ActorRefObject } from './ref-object.js';
import type { ActorThread } from './thread.js';

/** @param owner names the message in errors. @throws ActorsError ACTORS_FIELD_INVALID */
export function checkedResult(
  thread: ActorThread,
  { kind }: FieldKind,
  result: unknown,
  owner: string,
): unknown {
  const passed = passedAs(thread, kind, result);
  if (passed !== undefined) return passed;
  const given = typeof result === 'object' ? 'an object' : String(result);
  const message = `the reply to ${owner} is ${given}, must fit its kind ${kind}`;
  throw new ActorsError('ACTORS_FIELD_INVALID', message);
}

/** The result as its asker gets it; undefined if it does not fit its kind. */
function passedAs(thread: ActorThread, kind: FieldKind['kind'], result: unknown): unknown {
  switch (kind) {
    case 'u8':
      return typeof result === 'number' && (result & 255) === result ? result : undefined;
    case 'u32':
      return typeof result === 'number' && result >>> 0 === result ? result : undefined;
    case 'i32':
      return typeof result === 'number' && (result | 0) === result ? result : undefined;
    case 'f32':
      return typeof result === 'number' ? Math.fround(result) : undefined;
    case 'f64':
      return typeof result === 'number' ? result : undefined;
    case 'ref':
      return result instanceof ActorRefObject && result.home.system === thread.system
        ? thread.makeRef(result.low, result.high)
        : undefined;
    case 'gpuRef':
      return checkedGpuRef(result, thread.system);
    case 'rdmaRef':
      return undefined;
  }
}

/** Writes a checked result at a word. Returns its bytes. */
export function writeResult(
  thread: ActorThread,
  { kind }: FieldKind,
  result: unknown,
  at: number,
): number {
  switch (kind) {
    case 'f32':
      thread.floats[at] = result as number;
      return 4;
    case 'f64':
      thread.doubles[at >> 1] = result as number;
      return 8;
    case 'ref':
      thread.words[at] = (result as ActorRefObject).low;
      thread.words[at + 1] = (result as ActorRefObject).high;
      return 8;
    case 'gpuRef':
      writeGpuRef(thread, at, result as CheckedGpuRef);
      return GpuRefPayload.size;
    default:
      thread.words[at] = result as number;
      return 4;
  }
}

/** @throws UnknownBehaviours for a ref whose behaviour the thread has not imported */
export function readResult(thread: ActorThread, { kind }: FieldKind, at: number): unknown {
  const { words } = thread;
  switch (kind) {
    case 'i32':
      return words[at];
    case 'f32':
      return thread.floats[at];
    case 'f64':
      return thread.doubles[at >> 1];
    case 'ref':
      thread.requireRef(words[at]);
      return thread.makeRef(words[at], words[at + 1]);
    case 'gpuRef':
      thread.requireRef(words[at]);
      return readGpuRef(thread, at);
    default:
      return words[at] >>> 0;
  }
}
