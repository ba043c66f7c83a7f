/**
 * Views: objects whose properties are the fields of a state or a message in shared memory.
 *
 * VIEW-1 (ACTORS-O8): with development checks a view is at EXPIRED from the end of its turn until
 *   it is used for another one; its fields then throw. So does what `self` does for its actor: it
 *   names none. Without them nobody looks, and the code is what it would be without this rule.
 *
 * V8 puts a function of up to 27 bytes of bytecode into its caller whatever else is there. The
 * accessors of integers have at most that many; one that is called instead costs 4 ns.
 */
import type { ThreadBuffers } from '../buffers.js';
import { ActorsError } from '../errors.js';
import { checkedGpuRef, readGpuRef, writeGpuRef } from '../gpu-refs.js';
import type { FieldsLayout, MessageLayout, PlacedField } from '../message-layout.js';
import type { RefCache } from '../ref-cache.js';
import { compileIn } from './compile.js';
import type { GeneratedMemory } from './compile.js';

/** What views need of their thread. */
export interface ViewScope extends GeneratedMemory {
  /** Tells one system's refs from another's. */
  readonly system: object;
  /** Says whether views expire (VIEW-1). */
  readonly references: { readonly isChecked: boolean };
  readonly buffers: Pick<ThreadBuffers, 'inMessage'>;
  readonly refIn: RefCache['refIn'];
}

/** A view: `at` is the word where the fields start. */
export interface FieldsViewObject {
  at: number;
}

/** Where a view is whose turn has ended. No fields begin there. */
export const EXPIRED = 0;

/** The value of a field of the fields at word `at`. */
const READ: Readonly<Record<PlacedField['kind'], (at: string, offset: number) => string>> = {
  i32: (at, offset) => `words[${at} + ${offset / 4}]`,
  u32: (at, offset) => `words[${at} + ${offset / 4}] >>> 0`,
  f32: (at, offset) => `floats[${at} + ${offset / 4}]`,
  f64: (at, offset) => `doubles[(${at} >> 1) + ${offset / 8}]`,
  u8: (at, offset) => `bytes[${at} * 4 + ${offset}]`,
  ref: (at, offset) => `refIn(${at} + ${offset / 4})`,
  gpuRef: (at, offset) => `readGpuRef(scope, ${at} + ${offset / 4})`,
};

/** The statement that writes `from` to a field of the fields at word `at`. */
export const WRITE: Readonly<
  Record<PlacedField['kind'], (at: string, offset: number, from: string) => string>
> = {
  i32: (at, offset, from) => `words[${at} + ${offset / 4}] = ${from};`,
  u32: (at, offset, from) => `words[${at} + ${offset / 4}] = ${from};`,
  f32: (at, offset, from) => `floats[${at} + ${offset / 4}] = ${from};`,
  f64: (at, offset, from) => `doubles[(${at} >> 1) + ${offset / 8}] = ${from};`,
  u8: (at, offset, from) => `bytes[${at} * 4 + ${offset}] = ${from};`,
  ref: (at, offset, from) =>
    `words[${at} + ${offset / 4}] = ${from}.low; words[${at} + ${offset / 4 + 1}] = ${from}.high;`,
  gpuRef: (at, offset, from) => `writeGpuRef(scope, ${at} + ${offset / 4}, ${from});`,
};

/** What the text for fields of the kind `gpuRef` calls. */
export const GPU_REF_NAMES: Readonly<Record<string, unknown>> =
  Object.freeze({ checkedGpuRef, readGpuRef, writeGpuRef });

/** What throws for each field. Without an argument, so that accessors stay small. */
function refusals(names: readonly string[]): Readonly<Record<string, () => never>> {
  return Object.fromEntries(names.map((name) => [`expired_${name}`, () => {
    throw viewExpired(`the field ${name} was used after the turn of its message or state`);
  }]));
}

/** @param what was done too late */
export function viewExpired(what: string): ActorsError {
  return new ActorsError('ACTORS_VIEW_EXPIRED', `${what}: keep what a view shows, not the view`);
}

const UNSET = Object.freeze({ low: 0, high: 0 });
const UNSET_GPU_REF = Object.freeze({ device: UNSET, generation: 0, pointer: 0, sizeBytes: 0 });

/** What the setter of a field does with `value` before it writes it. */
function stored({ name, kind }: PlacedField): string {
  if (kind === 'ref') return 'if (value === undefined) value = unset;';
  if (kind !== 'gpuRef') return '';
  return `value = value === undefined ? unsetGpuRef : checkedGpuRef(value, scope.system);
    if (value === undefined) refuse('${name}');`;
}

function refuse(name: string): never {
  const message = `state field ${name} must be memory of a device of this system`;
  throw new ActorsError('ACTORS_FIELD_INVALID', message);
}

/**
 * A class of views over placed fields; assigning to a field writes it, wrapping numbers as typed
 * arrays do.
 */
export function viewClass(
  scope: ViewScope,
  { fields, buffer }: FieldsLayout & Partial<MessageLayout>,
  methods = '',
  names: Readonly<Record<string, unknown>> = {},
): new () => FieldsViewObject {
  const { isChecked } = scope.references;
  const atOf = (name: string): string => (isChecked ? `(this.at || expired_${name}())` : 'this.at');
  const accessors = fields.map((field) => {
    const { name, kind, offset } = field;
    const at = atOf(name);
    return `get ${name}() { return ${READ[kind](at, offset)}; }
      set ${name}(value) { ${stored(field)} ${WRITE[kind](at, offset, 'value')} }`;
  });
  if (buffer !== undefined)
    accessors.push(`get ${buffer}() { return scope.buffers.inMessage(${atOf(buffer)}); }`);
  const all = fields.map(({ name }) => name).concat(buffer ?? []);
  return compileIn(
    scope,
    {
      scope, refIn: scope.refIn, unset: UNSET, unsetGpuRef: UNSET_GPU_REF, refuse, ...GPU_REF_NAMES,
      ...(isChecked ? refusals(all) : {}), ...names,
    },
    `return class {
      constructor() { this.at = 0; }
      ${accessors.join('\n')} ${methods}
    };`,
  );
}
