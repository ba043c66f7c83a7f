/**
 * The codec for untyped values, over msgpackr.
 *
 * msgpackr keeps extensions in tables of the module, shared by all of its instances. Three classes
 * of ours are registered there, once; which classes a codec carries is looked up in the codec that
 * is decoding, so no codec sees another's extensions.
 */
import { addExtension, Packr, RESET_BUFFER_MODE } from 'msgpackr';

import type { Codec, CodecExtension, EncodedParts } from '../contract.js';
import { RuntimeError } from '../errors.js';
import { WireCheck } from './check.js';
import { BUFFERS, EXTENSION, Gap, Halves, TAG, Tagged, TYPED_ARRAYS } from './format.js';
import { Lowering } from './lower.js';
import { resolveCodecOptions } from './options.js';
import type { CodecOptions } from './options.js';

type ExtensionsByCode = ReadonlyMap<number, CodecExtension>;

/** Extensions of the codec that is decoding on this thread; a decode may run inside another. */
let decoding: ExtensionsByCode | undefined;
/** Whether its arrays may be parts of the bytes. */
let givesViews = false;

function malformed(message: string, cause?: unknown): RuntimeError {
  return new RuntimeError('RUNTIME_CODEC_MALFORMED', message, { cause });
}

/** Of keys and values in turn: `WireCheck` has seen that none is missing. */
function entriesToMap(entries: readonly unknown[]): Map<unknown, unknown> {
  const map = new Map<unknown, unknown>();
  for (let index = 0; index < entries.length; index += 2) {
    map.set(entries[index], entries[index + 1]);
  }
  return map;
}

function raise([code, payload]: readonly [number, unknown]): unknown {
  if (decoding === undefined) throw malformed('a tagged value outside of a codec');
  switch (code) {
    case TAG.negativeZero: return -0;
    case TAG.text: return String(payload).slice(1);
    case TAG.set: return new Set(payload as readonly unknown[]);
    case TAG.map: return entriesToMap(payload as readonly unknown[]);
    default: return decoding.get(code)?.decode(payload); // there is one: `WireCheck` has looked
  }
}

addExtension({
  Class: Tagged,
  type: EXTENSION.tagged,
  write: (tagged: Tagged) => [tagged.code, tagged.payload],
  read: raise,
});

/** Sizes of shared values that are copied as a whole before they are read. */
const SHARED_BYTES = Object.freeze({ min: 1_024, max: 2 ** 20 });
let scratch: Buffer | undefined;

/**
 * The bytes where only this thread has them, until the next call. V8 takes an array out of shared
 * memory byte by byte unless it lies on words: 1,500 µs for a MiB, of which a copy takes 50.
 */
function privately(bytes: Uint8Array): Uint8Array {
  const { length, buffer } = bytes;
  const isWorth = length >= SHARED_BYTES.min && length <= SHARED_BYTES.max;
  if (!isWorth || !(buffer instanceof SharedArrayBuffer) || decoding !== undefined) return bytes;
  scratch ??= Buffer.allocUnsafeSlow(SHARED_BYTES.max);
  return scratch.fill(bytes, 0, length).subarray(0, length);
}

/** In place of msgpackr's own, which always copies. Buffers of their own are all of their array. */
function raiseArray(data: Uint8Array): unknown {
  const [kind = 0] = data;
  const Type = TYPED_ARRAYS[kind];
  const at = data.byteOffset + 1;
  if (givesViews && Type !== undefined && at % Type.BYTES_PER_ELEMENT === 0)
    return new Type(data.buffer as ArrayBuffer, at, (data.length - 1) / Type.BYTES_PER_ELEMENT);
  const { buffer } = new Uint8Array(data.subarray(1));
  if (Type !== undefined) return new Type(buffer);
  return kind === BUFFERS.dataView ? new DataView(buffer) : buffer;
}

/** What msgpackr gives the writer of an extension, and its types leave out. */
type Reserve = (bytes: number) => Place;

interface Place {
  readonly target: Uint8Array;
  readonly targetView: DataView;
  readonly position: number;
}

/** MessagePack's ext 32: this token, a length and a type. Then comes the array's kind. */
const ARRAY_HEAD = Object.freeze({ token: 0xc9, bytes: 7 });

function writeHead({ targetView, position }: Place, kind: number, bytes: number): void {
  targetView.setUint8(position, ARRAY_HEAD.token);
  targetView.setUint32(position + 1, 1 + bytes);
  targetView.setUint8(position + 5, EXTENSION.bytes);
  targetView.setUint8(position + 6, kind);
}

function writeGap(gap: Gap, reserve: Reserve): void {
  const place = reserve(ARRAY_HEAD.bytes);
  writeHead(place, gap.kind, gap.bytes.length);
  gap.buffer = place.targetView.buffer;
  gap.at = place.targetView.byteOffset + place.position + ARRAY_HEAD.bytes;
}

function writeHalves({ bytes }: Halves, reserve: Reserve): void {
  const place = reserve(ARRAY_HEAD.bytes + bytes.length);
  writeHead(place, TYPED_ARRAYS.indexOf(Float16Array), bytes.length);
  place.target.set(bytes, place.position + ARRAY_HEAD.bytes);
}

for (const [Class, pack] of [[Gap, writeGap], [Halves, writeHalves]] as const)
  addExtension({ Class, type: EXTENSION.bytes, pack: pack as never, unpack: raiseArray });

class MsgpackCodec implements Codec {
  readonly #options: Required<CodecOptions>;
  readonly #byCode: ExtensionsByCode;
  readonly #byPrototype: ReadonlyMap<object, CodecExtension>;
  readonly #packr = new Packr({
    useRecords: false,
    mapsAsObjects: true,
    moreTypes: true,
    variableMapSize: true,
    useBigIntExtension: true,
    copyBuffers: true,
  });

  constructor(options: Required<CodecOptions>) {
    this.#options = options;
    this.#byCode = new Map(options.extensions.map((extension) => [extension.code, extension]));
    this.#byPrototype = new Map(options.extensions.map((extension) => (
      [extension.type.prototype as object, extension]
    )));
  }

  encode(value: unknown): Uint8Array {
    return new Uint8Array(this.encodeView(value));
  }

  encodeView(value: unknown): Uint8Array {
    return this.#write(value, undefined);
  }

  encodeParts(value: unknown): EncodedParts {
    const gaps: Gap[] = [];
    const written = this.#write(value, gaps);
    let { length } = written;
    if (gaps.length === 0) return { parts: [written], length };
    if (gaps[0]?.buffer !== written.buffer) {
      // msgpackr has moved to a larger buffer meanwhile, and to another place in it.
      const whole = this.encodeView(value);
      return { parts: [whole], length: whole.length };
    }
    const parts: Uint8Array[] = [];
    let from = 0;
    for (const { at, bytes } of gaps) {
      parts.push(written.subarray(from, at - written.byteOffset), bytes);
      length += bytes.length;
      from = at - written.byteOffset;
    }
    if (from < written.length) parts.push(written.subarray(from));
    this.#checkSize(length);
    return { parts, length };
  }

  #write(value: unknown, gaps: Gap[] | undefined): Uint8Array {
    const lowered = new Lowering(this.#options, this.#byPrototype, gaps).lower(value, 0);
    let packed: Uint8Array;
    try {
      packed = this.#packr.pack(lowered, RESET_BUFFER_MODE);
    } catch (cause) {
      // Such as an array whose memory was transferred.
      const message = `the value cannot be encoded: ${String(cause)}`;
      throw new RuntimeError('RUNTIME_CODEC_UNSUPPORTED', message, { cause });
    }
    this.#checkSize(packed.length);
    return new Uint8Array(packed.buffer, packed.byteOffset, packed.length);
  }

  check(bytes: Uint8Array): void {
    this.#checkSize(bytes.length);
    new WireCheck(bytes, { depthMax: this.#options.depthMax, codes: this.#byCode }).run();
  }

  decode(bytes: Uint8Array): unknown {
    return this.#read(privately(bytes), false);
  }

  decodeView(bytes: Uint8Array): unknown {
    return this.#read(bytes, true);
  }

  #read(bytes: Uint8Array, isView: boolean): unknown {
    this.check(bytes);
    const outer = [decoding, givesViews] as const;
    decoding = this.#byCode;
    givesViews = isView;
    try {
      // A view of its own: msgpackr leaves a property on what it reads.
      const view = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
      return this.#packr.unpack(view) as unknown;
    } catch (cause) {
      if (cause instanceof RuntimeError) throw cause;
      throw malformed(`the value cannot be decoded: ${String(cause)}`, cause);
    } finally {
      [decoding, givesViews] = outer;
    }
  }

  #checkSize(bytes: number): void {
    const limit = this.#options.bytesMax;
    if (bytes <= limit) return;
    const message = `the value takes ${bytes} bytes, the codec's limit is ${limit}`;
    throw new RuntimeError('RUNTIME_CODEC_LIMIT', message);
  }
}

/** @throws RuntimeError RUNTIME_OPTION_INVALID */
export function msgpackCodec(options: CodecOptions = {}): Codec {
  return new MsgpackCodec(resolveCodecOptions(options));
}
