import { expect, it } from 'vitest';
import type { Instruction } from '../contract/kernel.js';
import type { Term } from '../expression.js';
import { element, expression } from '../expression.js';
import { fuseMaps } from '../fuse-maps.js';
import { createTape } from '../tape.js';
import type { Tensor } from '../tensor.js';
import { lowerProgram } from './lower.js';

/** How often each work-item does something, in its conditions too; a loop counts twice. */
function countOf(kind: Instruction['kind'], body: readonly Instruction[]): number {
  return body.reduce((count, instruction) => {
    if (instruction.kind === 'if') {
      return count + countOf(kind, instruction.then) + countOf(kind, instruction.otherwise);
    }
    if (instruction.kind === 'loop') return count + 2 * countOf(kind, instruction.body);
    return count + (instruction.kind === kind ? 1 : 0);
  }, 0);
}

it('KERNELS-K1: a chain of ten operations reads each element once, and writes each once', () => {
  const tape = createTape();
  const bias = tape.input([1_000]);
  const step = expression((x, y) => element.tanh(element.add(element.multiply(x, 0.5), y)));
  let x: Tensor = tape.input([1_000]);
  for (let i = 0; i < 10; i += 1) [x] = tape.map(step, [x, bias]) as [Tensor];
  tape.output(x);
  const { steps, scratchBytes } = lowerProgram(fuseMaps(tape.program()), { vectorWidth: 1 });
  const [only] = steps;
  expect([steps.length, scratchBytes]).toEqual([1, 0]);
  if (only?.kind !== 'kernel') throw new Error('no kernel');
  const { body } = only.kernel;
  expect([countOf('load', body), countOf('store', body)]).toEqual([2, 1]);
});

/** Each pass over the row computes all rounds before it again. */
function round(x: Term): Term {
  let y = x;
  for (let i = 0; i < 5; i += 1) y = element.erf(y);
  return element.divide(y, element.rowMax(y));
}

it('FUSE-3: maps that a device runs one by one are not fused into one that it refuses', () => {
  const tape = createTape();
  let x: Tensor = tape.input([2, 20]);
  for (let i = 0; i < 16; i += 1) [x] = tape.map(expression(round), [x]) as [Tensor];
  tape.output(x);
  expect(lowerProgram(fuseMaps(tape.program()), { vectorWidth: 1 }).steps).toHaveLength(3);
});

it('GPU_NOT_SUPPORTED: one expression that is too long for a kernel', () => {
  const tape = createTape();
  const rounds = expression((x) => Array.from({ length: 16 }).reduce(round, x));
  tape.map(rounds, [tape.input([2, 20])]).forEach((out) => tape.output(out));
  expect(() => lowerProgram(tape.program(), { vectorWidth: 1 })).toThrow(expect.objectContaining({
    code: 'GPU_NOT_SUPPORTED',
    message: 'map: an expression of 113 steps with 16 functions of rows, each of which computes ' +
      'what it reads again, is too long for one kernel: divide it into several maps',
  }));
});
