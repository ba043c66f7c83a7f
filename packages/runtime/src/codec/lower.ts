/**
 * Turns a value into one that msgpackr writes without loss: tags what MessagePack has no type for,
 * refuses what has no encoding, and measures depth and a lower bound of the size on the way, so
 * that nothing is written for a value over the limits.
 *
 * Invariants: (1) the value given is not changed; (2) what needs no change is passed on, not
 * copied; (3) depth counts the levels that the reader's check counts.
 */
import { isAttached, isBytes } from '../bytes.js';
import type { CodecExtension } from '../contract.js';
import { RuntimeError } from '../errors.js';
import { Gap, Halves, PROTOTYPE_KEYS, TAG, Tagged, TYPED_ARRAYS } from './format.js';
import type { CodecOptions } from './options.js';

/** Extensions of one codec, by the prototype of their class. */
export type ExtensionsByPrototype = ReadonlyMap<object, CodecExtension>;

const ARRAY_KINDS: ReadonlyMap<unknown, number> =
  new Map(TYPED_ARRAYS.map((type, kind) => [type.prototype, kind]));
/** From here on an array's length is written in 32 bits. */
const GAP_BYTES_MIN = 65_536;
const BYTE_ORDER_MARK = 0xfeff;
const LOST_ARRAY = 'an array whose buffer was transferred or has shrunk';

function unsupported(what: string): RuntimeError {
  return new RuntimeError('RUNTIME_CODEC_UNSUPPORTED', `${what} has no encoding`);
}

function bytesOfView(view: DataView): number {
  try {
    return view.byteLength;
  } catch {
    throw unsupported(LOST_ARRAY);
  }
}

/** Lowers one value; used once. */
export class Lowering {
  readonly #limits: Required<CodecOptions>;
  readonly #extensions: ExtensionsByPrototype;
  readonly #gaps: Gap[] | undefined;
  #bytes = 0;

  /** @param gaps if given, large arrays become gaps and are added to it, in order */
  constructor(limits: Required<CodecOptions>, extensions: ExtensionsByPrototype, gaps?: Gap[]) {
    this.#gaps = gaps;
    this.#limits = limits;
    this.#extensions = extensions;
  }

  /** @param depth containers around the value. */
  lower(value: unknown, depth: number): unknown {
    switch (typeof value) {
      case 'string': return this.#text(value, depth);
      case 'number':
        this.#take(1);
        if (!Object.is(value, -0)) return value;
        this.#enter(depth + 1);
        return new Tagged(TAG.negativeZero, null);
      case 'object':
        if (value !== null) return this.#object(value, depth + 1);
        this.#take(1);
        return value;
      case 'bigint':
        this.#take(9);
        return this.#bigint(value);
      case 'boolean':
      case 'undefined':
        this.#take(1);
        return value;
      default: throw unsupported(`a ${typeof value}`);
    }
  }

  #take(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes <= this.#limits.bytesMax) return;
    const message = `the value takes more than ${this.#limits.bytesMax} bytes, the codec's limit`;
    throw new RuntimeError('RUNTIME_CODEC_LIMIT', message);
  }

  #enter(depth: number): void {
    if (depth <= this.#limits.depthMax) return;
    const message = `the value is nested deeper than ${this.#limits.depthMax}, the codec's limit`;
    throw new RuntimeError('RUNTIME_CODEC_LIMIT', message);
  }

  #text(text: string, depth: number): unknown {
    this.#take(1 + text.length);
    if (!text.isWellFormed()) throw unsupported('a string with half of a surrogate pair');
    // The reader's TextDecoder would take a leading byte order mark off.
    if (text.charCodeAt(0) !== BYTE_ORDER_MARK) return text;
    this.#enter(depth + 1);
    return new Tagged(TAG.text, ` ${text}`);
  }

  /** Beyond 64 bits the writer goes through strings, whose length must be bounded before. */
  #bigint(value: bigint): bigint {
    if (BigInt.asIntN(64, value) === value || BigInt.asUintN(64, value) === value) return value;
    const digits = value.toString(16).length;
    this.#take(digits >> 1);
    return value;
  }

  #object(value: object, depth: number): unknown {
    this.#enter(depth);
    const prototype: unknown = Object.getPrototypeOf(value);
    if (prototype === Object.prototype) {
      return this.#record(value as Record<string, unknown>, depth);
    }
    // Of any but a plain object the writer would call the field `toJSON`.
    if (prototype === null) return this.#record({ ...value }, depth);
    if (prototype === Array.prototype) return this.#array(value as unknown[], depth);
    if (prototype === Map.prototype) return this.#map(value as Map<unknown, unknown>, depth + 1);
    if (prototype === Set.prototype) {
      this.#take(4);
      this.#enter(depth + 1);
      return new Tagged(TAG.set, this.#array([...(value as Set<unknown>)], depth + 1));
    }
    if (prototype === Date.prototype) {
      this.#take(4);
      return value;
    }
    const kind = ARRAY_KINDS.get(prototype);
    if (kind !== undefined) return this.#typedArray(value as NodeJS.TypedArray, kind);
    if (prototype === DataView.prototype) {
      this.#take(4 + bytesOfView(value as DataView));
      return value;
    }
    return this.#instance(value, prototype as object, depth);
  }

  #typedArray(array: NodeJS.TypedArray, kind: number): unknown {
    if (array.length === 0 && !isAttached(array)) throw unsupported(LOST_ARRAY);
    this.#take(4 + array.byteLength);
    if (this.#gaps === undefined || array.byteLength < GAP_BYTES_MIN)
      return array instanceof Float16Array ? new Halves(array) : array;
    const gap = new Gap(kind, array);
    this.#gaps.push(gap);
    return gap;
  }

  #array(array: readonly unknown[], depth: number): readonly unknown[] {
    this.#take(1);
    // The writer knows an array by this field, which may be one of its own.
    let lowered = array.constructor === Array ? undefined : [...array];
    for (let index = 0; index < array.length; index += 1) {
      const before = array[index];
      const after = this.lower(before, depth);
      if (lowered === undefined && Object.is(after, before)) continue;
      lowered ??= array.slice();
      lowered[index] = after;
    }
    return lowered ?? array;
  }

  #map(map: ReadonlyMap<unknown, unknown>, depth: number): Tagged {
    this.#take(4);
    this.#enter(depth);
    const entries: unknown[] = [];
    for (const [key, value] of map) entries.push(key, value);
    return new Tagged(TAG.map, this.#array(entries, depth));
  }

  #record(record: Record<string, unknown>, depth: number): Record<string, unknown> {
    this.#take(1);
    if (Object.getOwnPropertySymbols(record).length > 0) throw unsupported('a symbol as a key');
    let lowered: Record<string, unknown> | undefined;
    for (const key of Object.keys(record)) {
      if (PROTOTYPE_KEYS.includes(key)) throw unsupported(`the key ${key}`);
      if (!key.isWellFormed() || key.charCodeAt(0) === BYTE_ORDER_MARK) {
        throw unsupported('a key with half of a surrogate pair or a byte order mark');
      }
      this.#take(1 + key.length);
      const before = record[key];
      const after = this.lower(before, depth);
      if (Object.is(after, before)) continue;
      lowered ??= { ...record };
      lowered[key] = after;
    }
    return lowered ?? record;
  }

  #instance(instance: object, prototype: object, depth: number): unknown {
    if (instance instanceof ArrayBuffer) {
      this.#take(4 + instance.byteLength);
      return instance;
    }
    if (instance instanceof Uint8Array && Buffer.isBuffer(instance)) {
      if (!isBytes(instance)) throw unsupported(LOST_ARRAY);
      const { buffer, byteOffset, byteLength } = instance;
      return this.#object(new Uint8Array(buffer, byteOffset, byteLength), depth);
    }
    let type: object | null = prototype;
    while (type !== null) {
      const extension = this.#extensions.get(type);
      if (extension !== undefined) {
        this.#take(4);
        return new Tagged(extension.code, this.lower(extension.encode(instance), depth));
      }
      type = Object.getPrototypeOf(type) as object | null;
    }
    const name: unknown = (prototype as { constructor?: { name?: unknown } }).constructor?.name;
    throw unsupported(`an instance of ${(typeof name === 'string' && name) || 'an unnamed class'}`);
  }
}
