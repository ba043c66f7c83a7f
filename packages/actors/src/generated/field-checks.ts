/** What a field of each kind takes, in messages and in first states. */
import type { PlacedField } from '../message-layout.js';

/** What leaves an integer of each kind as it is. */
export const COERCED: Readonly<Partial<Record<PlacedField['kind'], string>>> = {
  i32: '| 0',
  u32: '>>> 0',
  u8: '& 255',
};

const KIND_TEXT: Readonly<Record<string, string>> = {
  u8: 'an integer from 0 to 255',
  i32: 'an integer from -2147483648 to 2147483647',
  u32: 'an integer from 0 to 4294967295',
  f32: 'a number',
  f64: 'a number',
  ref: 'an actor reference of this system',
  gpuRef: 'memory of a device of this system',
  fields: 'an object with its fields',
};

/** The condition that refuses `value`; not for a gpuRef. Uses `ActorRefObject` and `system`. */
export function isWrong(kind: PlacedField['kind'], value: string): string {
  if (kind === 'ref')
    return `${value}?.constructor !== ActorRefObject || ${value}.home.system !== system`;
  const coerced = COERCED[kind];
  const isOutOfRange = coerced === undefined ? '' : ` || (${value} ${coerced}) !== ${value}`;
  return `typeof ${value} !== 'number'${isOutOfRange}`;
}

/** The end of a refusal's sentence. */
export function isAndMustBe(given: unknown, kind: string): string {
  const is = typeof given === 'object' ? 'an object' : `${typeof given} ${String(given)}`;
  return `is ${given === null || given === undefined ? given : is}, must be ${KIND_TEXT[kind]}`;
}
