/**
 * State writers: functions and statements that write an actor's first shared state.
 *
 * STATE-WRITER-1: every field that is given is read and checked before any is written; one that is
 *   not given is zero. After the checks nothing of a user runs, and nothing throws.
 */
import { ActorsError } from '../errors.js';
import type { FieldsLayout, PlacedField } from '../message-layout.js';
import { ActorRefObject } from '../ref-object.js';
import { compileIn } from './compile.js';
import type { GeneratedMemory } from './compile.js';
import { isAndMustBe, isWrong } from './field-checks.js';
import { GPU_REF_NAMES, WRITE } from './views.js';

/** What state writers need of their thread. */
export interface StateScope extends GeneratedMemory {
  /** Tells one system from another. */
  readonly system: object;
}

/** Writes `given` to the state at word `at`. @throws ActorsError ACTORS_FIELD_INVALID */
export type StateWriter = (at: number, given: unknown) => void;

/** Words that are set to zero one by one. */
const UNROLLED_MAX = 16;
const NO_FIELDS = Object.freeze({});

/** The writer of a behaviour's states. @param owner names the behaviour in errors */
export function stateWriter(scope: StateScope, layout: FieldsLayout, owner: string): StateWriter {
  return compileIn(
    scope,
    stateNames(scope, owner),
    `return function (at, given) { ${readStateOf(layout)} ${writeStateOf(layout)} };`,
  );
}

/** The names that the statements use. */
export function stateNames(scope: StateScope, owner: string): Readonly<Record<string, unknown>> {
  const refuse = refuser(owner);
  return { scope, system: scope.system, refuse, NO_FIELDS, ActorRefObject, ...GPU_REF_NAMES };
}

/** The statements that read the fields of `given` into `v0`, `v1` … and check them. */
export function readStateOf({ fields }: FieldsLayout): string {
  // `at` is what a view has of its own, and no field's name.
  const isUnknown = ['at', ...fields.map(({ name }) => name)]
    .map((name) => `name !== '${name}'`).join(' && ');
  return `if (given === undefined) given = NO_FIELDS;
    else if (typeof given !== 'object' || given === null) refuse('', 'fields', given);
    for (const name in given) {
      if (${isUnknown} && given[name] !== undefined) refuse(name, '', given[name]);
    }
    ${fields.map(readOf).join('\n')}`;
}

/** The statements that write them to the state at word `at`. */
export function writeStateOf({ fields, bytes }: FieldsLayout): string {
  const writes = fields.map(({ kind, offset }, n) => {
    const value = kind === 'i32' || kind === 'u32' ? `v${n} | 0` : `v${n}`;
    return `if (v${n} !== undefined) { ${WRITE[kind]('at', offset, value)} }`;
  });
  return `${clearOf(bytes / 4)} ${writes.join('\n')}`;
}

function clearOf(words: number): string {
  if (words > UNROLLED_MAX) return `words.fill(0, at, at + ${words});`;
  return Array.from({ length: words }, (_, n) => `words[at + ${n}] = 0;`).join(' ');
}

function readOf({ name, kind }: PlacedField, n: number): string {
  return `let v${n} = given.${name};
    if (v${n} !== undefined) {
      const value = v${n};
      ${kind === 'gpuRef' ? `v${n} = checkedGpuRef(value, system);` : ''}
      if (${kind === 'gpuRef' ? `v${n} === undefined` : isWrong(kind, 'value')})
        refuse('${name}', '${kind}', value);
    }`;
}

function refuser(owner: string): (name: string, kind: string, given: unknown) => never {
  return (name, kind, given) => {
    throw new ActorsError('ACTORS_FIELD_INVALID', refusal(owner, name, kind, given));
  };
}

function refusal(owner: string, name: string, kind: string, given: unknown): string {
  if (kind === '') return `${owner} has no state field ${name}`;
  return `${owner}: ${kind === 'fields' ? 'its state' : `state field ${name}`} ` +
    isAndMustBe(given, kind);
}
