import { expect, it } from 'vitest';

import { small } from '../fixtures/small.js';
import { bindKernel } from './bindings.js';
import { planRun } from './run-plan.js';
import { wholeStep } from './whole-step.js';

it('each update is there once, that of a matrix right after the product of its gradient', () => {
  const { programs, blocks, sizes } = planRun(small, 1);
  const [own] = programs;
  if (own === undefined) throw new Error('a run has a kernel actor');
  const { ops, values } = wholeStep(own, bindKernel(programs, 0, blocks, sizes)).program;
  const products = ops.flatMap((op, at) => (op.kind === 'shardMatmul' ? [[op.out, at + 1]] : []));
  const updates = ops.flatMap((op, at) =>
    (op.kind === 'adamw' ? [[values[op.gradient]?.part?.of, at]] : []));
  expect(updates).toHaveLength(own.update.program.ops.length);
  expect(products.length).toBeGreaterThan(0);
  expect(updates.slice(0, products.length)).toEqual(products);
});
