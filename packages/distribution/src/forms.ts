/** Checks of the form of values that came over a network; not of whether what they say is true. */

/** Whether a value has a form. */
export type Check = (value: unknown) => boolean;

/** What a value must have, by name; more is allowed. */
export type Fields = Readonly<Record<string, Check>>;

export const isText: Check = (value) => typeof value === 'string';
export const isFlag: Check = (value) => typeof value === 'boolean';
export const isCount: Check = (value) => Number.isSafeInteger(value) && Number(value) >= 0;

export function isListOf(check: Check, lengthMax: number = Infinity): Check {
  return (value: unknown) =>
    Array.isArray(value) && value.length <= lengthMax && value.every(check);
}

export function has(fields: Fields): Check {
  const checks = Object.entries(fields).map(([name, check]) => ({ name, check }));
  return (value: unknown) => typeof value === 'object' && value !== null &&
    checks.every(({ name, check }) => check((value as Record<string, unknown>)[name]));
}

/** Of each `kind` its fields, beside those that all have. */
export function isOfKind(kinds: Readonly<Record<string, Fields>>, all: Fields): Check {
  const hasAll = has({ ...all, kind: isText });
  const checks = new Map(Object.entries(kinds).map(([kind, fields]) => [kind, has(fields)]));
  return (value: unknown) =>
    hasAll(value) && checks.get((value as { readonly kind: string }).kind)?.(value) === true;
}
