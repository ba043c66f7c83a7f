import type { Op, Program } from './contract.js';
import { operandsOf } from './operands.js';

/**
 * Whether an operation writes no element and has no indices to check. Its loops would still visit
 * each of up to 2^30 rows without an element.
 */
export function isIdle({ values }: Program, op: Op): boolean {
  if (op.kind === 'gather' || op.kind === 'shardScatter') return false;
  return operandsOf(op).writes.every((id) => values[id]?.shape.includes(0));
}
