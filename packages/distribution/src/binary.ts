/**
 * Bytes of plain data whose form both ends know: no names, fields in order, numbers as 64-bit
 * floats, so that all safe integers fit. A form writes a value and reads nothing but such a value.
 */
import { RuntimeError } from '@ganglion/runtime';
import { FLOAT_BYTES, floatAt, LENGTH_BYTES, lengthAt } from './little-endian.js';

/** Values are written one after the other into buffers of this size. */
const BUFFER_BYTES = 65_536;
/** One that has grown beyond this is not used again. */
const KEPT_BYTES_MAX = 4 * 1_048_576;

const SHORT_TEXT = 32;
/** Short ASCII texts that were read, by a hash: the same few ids come in every message. */
const recentTexts = Array.from({ length: 1_024 }, () => '');
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

function malformed(what: string): RuntimeError {
  return new RuntimeError('RUNTIME_CODEC_MALFORMED', what);
}

/** Writes values one after the other, and into memory that was taken only after `rewind`. */
export class ByteWriter {
  #buffer: Buffer<ArrayBuffer>;
  #memory: ArrayBuffer;
  #numbers: DataView;
  #start = 0;
  #at = 0;

  /** @param expectedBytes so many, and a few more, fit its first buffer */
  constructor(expectedBytes = 0) {
    this.#buffer = Buffer.allocUnsafeSlow(expectedBytes + BUFFER_BYTES);
    this.#memory = this.#buffer.buffer;
    this.#numbers = new DataView(this.#memory);
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#at] = value;
    this.#at += 1;
  }

  float(value: number): void {
    this.#reserve(FLOAT_BYTES);
    this.#numbers.setFloat64(this.#at, value, true);
    this.#at += FLOAT_BYTES;
  }

  text(value: string): void {
    // A UTF-16 unit takes 3 bytes at most.
    this.#reserve(LENGTH_BYTES + 3 * value.length);
    const length = this.#encode(value, this.#at + LENGTH_BYTES);
    this.#numbers.setUint32(this.#at, length, true);
    this.#at += LENGTH_BYTES + length;
  }

  bytes(value: Uint8Array): void {
    this.#reserve(LENGTH_BYTES + value.length);
    this.#numbers.setUint32(this.#at, value.length, true);
    this.#buffer.set(value, this.#at + LENGTH_BYTES);
    this.#at += LENGTH_BYTES + value.length;
  }

  /** Bytes since `clear` or `take`. */
  get length(): number {
    return this.#at - this.#start;
  }

  /** Begins anew. */
  clear(): void {
    this.#at = this.#start;
  }

  /** Nobody needs any more what was taken. */
  rewind(): void {
    if (this.#buffer.length > KEPT_BYTES_MAX) this.#use(Buffer.allocUnsafeSlow(BUFFER_BYTES));
    this.#start = 0;
    this.#at = 0;
  }

  /** What was written since `clear`; good until the next `clear`. */
  view(): Uint8Array {
    return new Uint8Array(this.#memory, this.#start, this.#at - this.#start);
  }

  /** What was written since `clear`; it is the caller's. */
  take(): Uint8Array {
    const taken = this.view();
    this.#start = this.#at;
    return taken;
  }

  /** Returns the bytes that it took. A loop is cheaper for short ASCII. */
  #encode(value: string, at: number): number {
    for (let each = 0; each < value.length; each += 1) {
      const unit = value.charCodeAt(each);
      if (unit >= 0x80 || value.length > SHORT_TEXT) return this.#buffer.write(value, at);
      this.#buffer[at + each] = unit;
    }
    return value.length;
  }

  #reserve(count: number): void {
    const wanted = this.#at + count;
    if (wanted <= this.#buffer.length) return;
    const length = this.#at - this.#start;
    const buffer = Buffer.allocUnsafeSlow(Math.max(BUFFER_BYTES, 2 * (length + count)));
    buffer.set(this.#buffer.subarray(this.#start, this.#at));
    this.#use(buffer);
    this.#start = 0;
    this.#at = length;
  }

  #use(buffer: Buffer<ArrayBuffer>): void {
    this.#buffer = buffer;
    this.#memory = buffer.buffer;
    this.#numbers = new DataView(this.#memory);
  }
}

/** Reads what a `ByteWriter` wrote, or throws RUNTIME_CODEC_MALFORMED. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get left(): number {
    return this.#bytes.length - this.#at;
  }

  byte(): number {
    return this.#bytes[this.#skip(1)] ?? 0;
  }

  float(): number {
    return floatAt(this.#bytes, this.#skip(FLOAT_BYTES));
  }

  count(): number {
    const value = this.float();
    if (!Number.isSafeInteger(value) || value < 0) throw malformed(`${value} is no count`);
    // V8 keeps a number that was read as a float on the heap, in every object that gets it.
    return Math.trunc(value);
  }

  text(): string {
    const length = this.#length();
    const at = this.#skip(length);
    if (length > SHORT_TEXT) return this.#decode(at, length);
    let hash = 0;
    for (let each = at; each < at + length; each += 1) {
      hash = (Math.imul(hash, 31) + (this.#bytes[each] ?? 0)) | 0;
    }
    const slot = hash & (recentTexts.length - 1);
    const known = recentTexts[slot] ?? '';
    if (known.length === length && this.#spells(known, at)) return known;
    const found = this.#decode(at, length);
    const isAscii = found.length === length;
    if (isAscii) recentTexts[slot] = found;
    return found;
  }

  /** A view: it shares memory with what is read. */
  bytes(): Uint8Array {
    const length = this.#length();
    return new Uint8Array(this.#bytes.buffer, this.#bytes.byteOffset + this.#skip(length), length);
  }

  /** Passes over what `bytes` would give. */
  skipBytes(): void {
    this.#skip(this.#length());
  }

  /** Refuses what is left. */
  end(): void {
    if (this.left > 0) throw malformed(`${this.left} bytes follow the value`);
  }

  #length(): number {
    return lengthAt(this.#bytes, this.#skip(LENGTH_BYTES));
  }

  #spells(known: string, at: number): boolean {
    for (let each = 0; each < known.length; each += 1) {
      if (known.charCodeAt(each) !== this.#bytes[at + each]) return false;
    }
    return true;
  }

  #decode(at: number, length: number): string {
    try {
      return utf8.decode(this.#bytes.subarray(at, at + length));
    } catch {
      throw malformed('a text is not UTF-8');
    }
  }

  #skip(count: number): number {
    if (count > this.left) throw malformed(`${count} bytes are wanted, ${this.left} are left`);
    const at = this.#at;
    this.#at += count;
    return at;
  }
}

/** How values of one type are written and read. */
export interface Form<T> {
  write(to: ByteWriter, value: T): void;
  read(from: ByteReader): T;
}

export type FormsOf<T> = { readonly [Name in keyof T]-?: Form<T[Name]> };

export const count: Form<number> = {
  write: (to, value) => to.float(value),
  read: (from) => from.count(),
};
export const float: Form<number> = {
  write: (to, value) => to.float(value),
  read: (from) => from.float(),
};
export const text: Form<string> = {
  write: (to, value) => to.text(value),
  read: (from) => from.text(),
};
export const bytes: Form<Uint8Array> = {
  write: (to, value) => to.bytes(value),
  read: (from) => from.bytes(),
};
export const flag: Form<boolean> = {
  write: (to, value) => to.byte(Number(value)),
  read: (from) => {
    const value = from.byte();
    if (value > 1) throw malformed(`${value} is no flag`);
    return value === 1;
  },
};

/** Reads only values that pass a check. */
export function checked<T>(form: Form<T>, check: (value: T) => boolean): Form<T> {
  return {
    write: form.write,
    read: (from) => {
      const value = form.read(from);
      if (!check(value)) throw malformed('a value is outside of its limits');
      return value;
    },
  };
}

/** One of at most 256 values. */
export function choiceOf<T>(values: readonly T[]): Form<T> {
  return {
    write: (to, value) => to.byte(values.indexOf(value)),
    read: (from) => {
      const at = from.byte();
      if (at >= values.length) throw malformed(`there is no choice ${at}`);
      return values[at] as T;
    },
  };
}

export function optional<T>(form: Form<T>): Form<T | undefined> {
  return {
    write: (to, value) => {
      flag.write(to, value !== undefined);
      if (value !== undefined) form.write(to, value);
    },
    read: (from) => (flag.read(from) ? form.read(from) : undefined),
  };
}

export function listOf<T>(form: Form<T>, lengthMax: number = Infinity): Form<readonly T[]> {
  return {
    write: (to, values) => {
      to.float(values.length);
      for (const value of values) form.write(to, value);
    },
    read: (from) => {
      const length = from.count();
      // Each takes a byte at least, so that a length alone makes no large list.
      if (length > from.left) throw malformed(`${length} values in ${from.left} bytes`);
      if (length > lengthMax) throw malformed(`${length} values, the limit is ${lengthMax}`);
      const values: T[] = [];
      for (let at = 0; at < length; at += 1) values.push(form.read(from));
      return values;
    },
  };
}

export function pairOf<A, B>(first: Form<A>, second: Form<B>): Form<readonly [A, B]> {
  return {
    write: (to, [a, b]) => {
      first.write(to, a);
      second.write(to, b);
    },
    read: (from) => [first.read(from), second.read(from)],
  };
}

/**
 * Compiled, so that V8 sees one shape and one callee at each field; a loop over the fields would
 * see those of all records. Nothing but the fields' names enters the text.
 */
export function record<T extends object>(forms: FormsOf<T>): Form<T> {
  const names = Object.keys(forms).map((name) => JSON.stringify(name));
  const writes = names.map((name, at) => `form${at}.write(to, value[${name}]);`);
  const reads = names.map((name, at) => `${name}: form${at}.read(from)`);
  const make = new Function(...names.map((_, at) => `form${at}`), `return {
    write: (to, value) => { ${writes.join(' ')} },
    read: (from) => ({ ${reads.join(', ')} }),
  };`);
  return make(...Object.values(forms)) as Form<T>;
}

/** Members of a union, told from each other by `kind`. */
export function oneOf<T extends { readonly kind: string }>(
  kinds: { readonly [Kind in T['kind']]: FormsOf<Omit<Extract<T, { kind: Kind }>, 'kind'>> },
): Form<T> {
  const names = Object.keys(kinds) as T['kind'][];
  const forms = names.map((kind) => {
    const constant: Form<string> = { write: () => undefined, read: () => kind };
    const fields: unknown = { kind: constant, ...kinds[kind] };
    return record(fields as FormsOf<T>); // those of T's member of this kind
  });
  const indices = new Map<string, number>(names.map((name, at) => [name, at]));
  return {
    write: (to, value) => {
      const at = indices.get(value.kind) ?? names.length;
      to.byte(at);
      forms[at]?.write(to, value);
    },
    read: (from) => {
      const at = from.byte();
      const form = forms[at];
      if (form === undefined) throw malformed(`there is no kind ${at}`);
      return form.read(from);
    },
  };
}

const writer = new ByteWriter();

/** @param to another for what is kept or large: a value keeps all that shares its buffer */
export function encode<T>(form: Form<T>, value: T, to: ByteWriter = writer): Uint8Array {
  to.clear();
  form.write(to, value);
  return to.take();
}

/** Good until anything else is encoded: for who copies it at once. */
export function encodeView<T>(form: Form<T>, value: T): Uint8Array {
  writer.clear();
  form.write(writer, value);
  return writer.view();
}

/** @throws RuntimeError RUNTIME_CODEC_MALFORMED for all but one value of this form */
export function decode<T>(form: Form<T>, from: Uint8Array): T {
  const reader = new ByteReader(from);
  const value = form.read(reader);
  reader.end();
  return value;
}
