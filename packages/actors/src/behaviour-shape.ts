/**
 * What a thread that runs no code of users must know of a behaviour: where references are in its
 * state and messages, and whether another version of it would read them alike. The directory keeps
 * it as numbers of 16 bits.
 */
import type { AnyBehaviour } from './contract/behaviour.js';
import type { FieldKind, ResultKind } from './contract/messages.js';
import { ActorsError } from './errors.js';
import { ACTOR_HEAP_SIZE_MAX } from './limits.js';
import { layoutFields, layoutMessage, refsOf } from './message-layout.js';
import { isReply, isValue } from './program.js';

/** What a reply carries. `ref`: it begins with one. */
export type ResultShape = 'none' | 'number' | 'ref' | 'value';

/** One message. */
export interface MessageShape {
  /** Encoded by the codec; else fields at fixed places. */
  readonly isValue: boolean;
  readonly hasBuffer: boolean;
  /** Bytes of its fields. */
  readonly bytes: number;
  /** Words of its references. */
  readonly refs: readonly number[];
  readonly result: ResultShape;
}

/** See the file's header. */
export interface BehaviourShape {
  /** Of names, kinds and their order. */
  readonly hash: number;
  /** Undefined of an isolate-state behaviour. */
  readonly state: Pick<MessageShape, 'bytes' | 'refs'> | undefined;
  readonly messages: readonly MessageShape[];
}

const RESULTS: readonly ResultShape[] = ['none', 'number', 'ref', 'value'];
const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/** Made once: definitions do not change, and one may have thousands of fields. */
const shapes = new WeakMap<AnyBehaviour, BehaviourShape>();

/** @throws ActorsError ACTORS_DEFINITION_INVALID for fields that do not fit */
export function shapeOf(behaviour: AnyBehaviour): BehaviourShape {
  const shape = shapes.get(behaviour) ?? newShapeOf(behaviour);
  shapes.set(behaviour, shape);
  return shape;
}

function newShapeOf({ name, messages, code }: AnyBehaviour): BehaviourShape {
  const state = code.state && layoutFields(`state of ${name}`, code.state, ACTOR_HEAP_SIZE_MAX);
  return {
    hash: hashOf(JSON.stringify([code.state, messages])),
    state: state && { bytes: state.bytes, refs: refsOf(state) },
    messages: Object.entries(messages).map(([message, kind]) => {
      const request = isReply(kind) ? kind.request : kind;
      const result = isReply(kind) ? resultOf(kind.result) : 'none';
      if (isValue(request)) return { isValue: true, hasBuffer: false, bytes: 0, refs: [], result };
      const layout = layoutMessage(`${name}.${message}`, request);
      const hasBuffer = layout.buffer !== undefined;
      return { isValue: false, hasBuffer, bytes: layout.bytes, refs: refsOf(layout), result };
    }),
  };
}

/**
 * Refuses a behaviour that is not the version with a shape, where that is known.
 * @throws ActorsError ACTORS_BEHAVIOUR_UNKNOWN
 */
export function requireShape(behaviour: AnyBehaviour, shape: BehaviourShape | undefined): void {
  if (shape === undefined || shape.hash === shapeOf(behaviour).hash) return;
  const text = `behaviour ${behaviour.name} has other state or messages on this node`;
  throw new ActorsError('ACTORS_BEHAVIOUR_UNKNOWN', text);
}

function resultOf(result: ResultKind): ResultShape {
  if (isValue(result)) return 'value';
  const { kind } = result as FieldKind;
  return kind === 'ref' || kind === 'gpuRef' ? 'ref' : 'number';
}

/** FNV-1a. */
function hashOf(text: string): number {
  let hash = FNV_OFFSET;
  for (const byte of new TextEncoder().encode(text)) hash = Math.imul(hash ^ byte, FNV_PRIME);
  return hash >>> 0;
}

/** The shape in numbers of 16 bits. */
export function packShape({ hash, state, messages }: BehaviourShape): Uint8Array {
  const numbers = [hash >>> 16, hash & 0xffff, state === undefined ? 0 : 1];
  if (state !== undefined) numbers.push(state.bytes / 4, state.refs.length, ...state.refs);
  numbers.push(messages.length);
  for (const { isValue: value, hasBuffer, bytes, refs, result } of messages) {
    const kind = (value ? 1 : 0) | (hasBuffer ? 2 : 0) | (RESULTS.indexOf(result) << 2);
    numbers.push(kind, bytes, refs.length, ...refs);
  }
  return new Uint8Array(Uint16Array.from(numbers).buffer);
}

/** Undefined for what `packShape` cannot have made. */
export function unpackShape(bytes: Uint8Array): BehaviourShape | undefined {
  if (bytes.length % 2 !== 0) return undefined;
  const numbers = new Uint16Array(bytes.slice().buffer);
  let at = 0;
  // Past the end there is NaN, which no check below lets through.
  const next = (): number => numbers[at++] ?? NaN;
  const list = (): readonly number[] => {
    const count = next();
    const refs = numbers.subarray(at, at + count);
    at += count;
    return [...refs];
  };
  const hash = next() * 2 ** 16 + next();
  const state = next() === 1 ? { bytes: next() * 4, refs: list() } : undefined;
  const count = next();
  if (!(count * 3 <= numbers.length)) return undefined;
  const messages = Array.from({ length: count }, (): MessageShape => {
    const kind = next();
    const size = next();
    const result = RESULTS[kind >> 2] ?? 'none';
    const hasBuffer = (kind & 3) === 2;
    return { isValue: (kind & 1) === 1, hasBuffer, bytes: size, refs: list(), result };
  });
  return at === numbers.length ? { hash, state, messages } : undefined;
}
