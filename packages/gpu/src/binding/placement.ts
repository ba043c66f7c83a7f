import type { Program, ValueId } from '../contract.js';
import { operandsOf } from '../operands.js';
import { byteLength } from '../shape.js';

/**
 * Where the temporaries of a program lie within one allocation.
 *
 * PLACEMENT-1: two temporaries share bytes only if the one is read for the last time before the
 *   operation that writes the other; so no operation's output lies over its operands.
 * PLACEMENT-2: offsets are multiples of 64.
 * PLACEMENT-3: what a product of f32 reads lasts through a map that follows it, so that kernels may
 *   run the two as one.
 */
export interface Placement {
  readonly sizeBytes: number;
  /** Byte offset of every temporary that is no part; written in order of first use. */
  readonly offsets: ReadonlyMap<ValueId, number>;
}

/** Bytes [start, end). */
interface Range {
  start: number;
  end: number;
}

const ALIGNMENT = 64;

/**
 * First fit, in the order of the operations.
 * @param program validated.
 */
export function placeTemporaries(program: Program): Placement {
  const lastUse = lastUses(program);
  const offsets = new Map<ValueId, number>();
  const gaps: Range[] = [{ start: 0, end: Infinity }];
  const freedAfter = program.ops.map((): Range[] => []);
  let sizeBytes = 0;
  program.ops.forEach((op, index) => {
    for (const id of operandsOf(op).writes) {
      const value = program.values[id];
      if (value?.role !== 'temporary') continue;
      const bytes = Math.ceil(byteLength(value.shape, value.dtype) / ALIGNMENT) * ALIGNMENT;
      const start = bytes === 0 ? 0 : take(gaps, bytes);
      const end = start + bytes;
      if (bytes > 0) freedAfter[lastUse.get(id) ?? index]?.push({ start, end });
      offsets.set(id, start);
      sizeBytes = Math.max(sizeBytes, end);
    }
    for (const range of freedAfter[index] ?? []) release(gaps, range);
  });
  return { sizeBytes, offsets };
}

/** For every value that is no part, the index of the last operation that it must last through. */
function lastUses({ ops, values }: Program): ReadonlyMap<ValueId, number> {
  const lastUse = new Map<ValueId, number>();
  ops.forEach((op, index) => {
    const { reads, writes } = operandsOf(op);
    const isFused = op.kind === 'matmul' && values[op.a]?.dtype === 'f32' &&
      ops[index + 1]?.kind === 'map';
    for (const id of [...reads, ...writes]) {
      lastUse.set(values[id]?.part?.of ?? id, isFused ? index + 1 : index);
    }
  });
  return lastUse;
}

/** @param gaps ascending, none empty, no two touching, the last without an end; they stay so. */
function take(gaps: Range[], bytes: number): number {
  const at = gaps.findIndex(({ start, end }) => end - start >= bytes);
  const gap = gaps[at] as Range; // the last fits
  const { start } = gap;
  gap.start += bytes;
  if (gap.start === gap.end) gaps.splice(at, 1);
  return start;
}

function release(gaps: Range[], range: Range): void {
  const at = gaps.findIndex(({ start }) => start >= range.end);
  const after = gaps[at] as Range; // the last is behind all that was taken
  if (after.start === range.end) after.start = range.start;
  else gaps.splice(at, 0, range);
  const [before, gap] = [gaps[at - 1], gaps[at] as Range]; // just written
  if (before?.end !== gap.start) return;
  before.end = gap.end;
  gaps.splice(at, 1);
}
