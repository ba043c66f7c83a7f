/**
 * Typed copies of structs in shared memory, field by field.
 *
 * Owns nothing: plain loads and stores of whatever bytes it is pointed at. For code that is not on
 * a hot path; that uses the struct's words in place.
 */
import assert from 'node:assert/strict';
import type { Field, FieldKind, Struct } from '@ganglion/runtime/layout';

type ValueOfKind<K> = K extends 'i64' | 'u64' ? bigint : number;
type ValueOf<F> = F extends readonly [infer K, number] ? readonly ValueOfKind<K>[] : ValueOfKind<F>;

/** The plain value of an element. */
export type ElementOf<F extends Record<string, Field>> = { readonly [P in keyof F]: ValueOf<F[P]> };

type Scalar = number | bigint;

interface Accessor {
  readonly bytes: number;
  convert(value: Scalar): Scalar;
  get(view: DataView, at: number): Scalar;
  set(view: DataView, at: number, value: Scalar): void;
}

const LITTLE = new Uint8Array(new Uint16Array([1]).buffer)[0] === 1;

const ACCESSORS: Readonly<Record<FieldKind, Accessor>> = Object.freeze({
  u8: number(1, (v, at) => v.getUint8(at), (v, at, x) => v.setUint8(at, x)),
  i32: number(4, (v, at) => v.getInt32(at, LITTLE), (v, at, x) => v.setInt32(at, x, LITTLE)),
  u32: number(4, (v, at) => v.getUint32(at, LITTLE), (v, at, x) => v.setUint32(at, x, LITTLE)),
  f32: number(4, (v, at) => v.getFloat32(at, LITTLE), (v, at, x) => v.setFloat32(at, x, LITTLE)),
  f64: number(8, (v, at) => v.getFloat64(at, LITTLE), (v, at, x) => v.setFloat64(at, x, LITTLE)),
  i64: {
    bytes: 8,
    convert: BigInt,
    get: (view, at) => view.getBigInt64(at, LITTLE),
    set: (view, at, value) => view.setBigInt64(at, BigInt(value), LITTLE),
  },
  u64: {
    bytes: 8,
    convert: BigInt,
    get: (view, at) => view.getBigUint64(at, LITTLE),
    set: (view, at, value) => view.setBigUint64(at, BigInt(value), LITTLE),
  },
});

function number(
  bytes: number,
  get: (view: DataView, at: number) => number,
  set: (view: DataView, at: number, value: number) => void,
): Accessor {
  return { bytes, convert: Number, get, set: (view, at, value) => set(view, at, Number(value)) };
}

/** A copy of the struct at byte `at`. */
export function readStruct<F extends Record<string, Field>>(
  view: DataView, at: number, struct: Struct<F>,
): ElementOf<F> {
  const element: Record<string, unknown> = {};
  for (const name of Object.keys(struct.fields)) {
    element[name] = readField(view, at + struct.offset[name], struct.fields[name]);
  }
  return element as ElementOf<F>;
}

/**
 * Writes the given fields, or none.
 * @throws AssertionError for a field that the struct has not, RangeError for a fraction in 64 bits
 */
export function writeStruct<F extends Record<string, Field>>(
  view: DataView, at: number, struct: Struct<F>, value: Partial<ElementOf<F>>,
): void {
  const checked = Object.keys(value).map((name) => {
    assert.ok(Object.hasOwn(struct.fields, name), `${name} is a field of the struct`);
    return { name, ...valuesOf(struct.fields[name], value[name]) };
  });
  for (const { name, accessor: { bytes, set }, values } of checked) {
    const first = at + struct.offset[name];
    for (const [index, one] of values.entries()) set(view, first + index * bytes, one);
  }
}

function readField(view: DataView, at: number, field: Field): unknown {
  if (typeof field === 'string') return ACCESSORS[field].get(view, at);
  const { bytes, get } = ACCESSORS[field[0]];
  return Array.from({ length: field[1] }, (_, index) => get(view, at + index * bytes));
}

/** What a field will hold, so that its writing cannot fail. */
function valuesOf(field: Field, value: unknown): { accessor: Accessor; values: readonly Scalar[] } {
  const [kind, count] = typeof field === 'string' ? [field, 1] : field;
  const given = (typeof field === 'string' ? [value] : value) as readonly Scalar[]; // by ElementOf
  assert.equal(given.length, count, 'an array field is written whole');
  const accessor = ACCESSORS[kind];
  return { accessor, values: Array.from(given, (one) => accessor.convert(one)) };
}
