import { expect, test } from 'vitest';
import type { Op, ValueSpec } from './contract.js';
import { createTape } from './tape.js';
import type { Tape } from './tensor.js';
import { addOp, input, output } from './testing/operations.js';
import { validateProgram } from './validate.js';

const RECORDS: Readonly<Record<string, (tape: Tape, value: number) => unknown>> = {
  epsilon: (tape, epsilon) => tape.normalize(tape.input([2, 2]), { epsilon }),
  factor: (tape, factor) => tape.attention(tape.input([1, 2, 3]), { heads: 1, factor }),
  scale: (tape, scale) =>
    tape.softmaxCrossEntropy(tape.input([1, 2]), tape.input([1], 'i32'), { scale }),
};

test.each(Object.entries(RECORDS))('an operation takes no %s beyond f32', (name, record) => {
  const validate = (value: number): void => {
    const tape = createTape();
    record(tape, value);
    const program = tape.program();
    validateProgram(program, { dtypes: ['f32', 'i32'], ops: program.ops.map(({ kind }) => kind) });
  };
  validate(3e38);
  expect(() => validate(1e39)).toThrow(expect.objectContaining({
    code: 'GPU_PROGRAM_INVALID',
    message: expect.stringContaining(`${name} 1e+39 is not a finite number in f32`),
  }));
});

const partOf = (of: number, offset = 0): ValueSpec => ({ ...input(2), part: { of, offset } });
const AS_ITS_WHOLE = 'a part has the dtype and role of value';

test.each<[what: string, ValueSpec, readonly Op[], message: string]>([
  ['a dtype that the backend lacks', { ...input(2), dtype: 'u8' }, [], 'u8, the backend has f32'],
  ['a part of a part', partOf(1), [], AS_ITS_WHOLE],
  ['a part of another dtype', { ...partOf(0), dtype: 'i32' }, [], AS_ITS_WHOLE],
  ['a part of another role', partOf(2), [], AS_ITS_WHOLE],
  ['a part before its whole', partOf(0, -1), [], 'elements -1 to 1 of value 0'],
  ['a part between elements', partOf(0, 0.5), [], 'elements 0.5 to 2.5 of value 0'],
  ['a written part', { ...partOf(2), role: 'output' }, [addOp(1, 1, 3)], '3, which is a part'],
  ['a written parameter', { ...input(2), role: 'parameter' }, [addOp(1, 1, 3)], 'role parameter'],
])('VALIDATE-1: %s is refused', (_, value, more, message) => {
  const values = [input(4), partOf(0), output(2), value];
  const program = { values, ops: [addOp(1, 1, 2), ...more] };
  expect(() => validateProgram(program, { dtypes: ['f32', 'i32'], ops: ['map'] })).toThrow(message);
});
