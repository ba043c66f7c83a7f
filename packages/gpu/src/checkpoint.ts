import { isDeepStrictEqual } from 'node:util';
import type { Op, ValueId, ValueSpec } from './contract.js';
import { GpuError } from './errors.js';
import { operandsOf } from './operands.js';

/**
 * Holds what a checkpoint records again against what it recorded first. Its function may read a
 * variable that has changed meanwhile; the gradient would then be that of something else.
 */

/** What one call of a checkpoint's function has added to a tape. */
export interface Recording {
  readonly ops: readonly Op[];
  /** Their ids begin with `first`. */
  readonly values: readonly ValueSpec[];
  readonly first: ValueId;
  readonly result: ValueId;
}

/** @throws GpuError GPU_PROGRAM_INVALID unless they differ in the ids of their own values alone. */
export function checkSame(before: Recording, now: Recording): void {
  const difference = differenceOf(before, now);
  if (difference === undefined) return;
  const message = `checkpoint: what is recorded again ${difference} of the first time: does it ` +
    'read a variable that has changed since?';
  throw new GpuError('GPU_PROGRAM_INVALID', message);
}

type Move = (id: ValueId) => ValueId;

function differenceOf(before: Recording, now: Recording): string | undefined {
  if (before.ops.length !== now.ops.length) {
    return `is ${now.ops.length} operations, other than the ${before.ops.length}`;
  }
  const move: Move = (id) => (id < before.first ? id : id - before.first + now.first);
  const other = now.ops.find((op, at) => !isSameOp(before.ops[at] as Op, op, move)); // as many
  if (other !== undefined) return `has a ${other.kind} other than that`;
  const isSame = move(before.result) === now.result &&
    isDeepStrictEqual(layoutOf(before, move), layoutOf(now, (id) => id));
  return isSame ? undefined : 'has values other than those';
}

function isSameOp(before: Op, now: Op, move: Move): boolean {
  const [ids, idsNow] = [before, now].map((op) => Object.values(operandsOf(op)).flat());
  if (!isDeepStrictEqual(ids?.map(move), idsNow)) return false;
  const moved = (field: unknown): unknown => {
    if (Array.isArray(field)) return field.map(moved);
    return typeof field === 'number' && ids?.includes(field) === true ? move(field) : field;
  };
  // A size may equal an id, so a field is either as it was or moved.
  const fields = new Map<string, unknown>(Object.entries(now));
  if (fields.size !== Object.keys(before).length) return false;
  return Object.entries(before).every(([name, field]) =>
    [field, moved(field)].some((either) => isDeepStrictEqual(either, fields.get(name))));
}

/** Without roles: a value may have become an output since. */
function layoutOf({ values }: Recording, move: Move): readonly unknown[] {
  return values.map(({ shape, dtype, part }) =>
    [shape, dtype, part && move(part.of), part?.offset]);
}
