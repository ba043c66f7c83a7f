import { expect, test } from 'vitest';
import { createTape } from './tape.js';
import type { Tape } from './tensor.js';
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
