import { expect, test } from 'vitest';
import { createTape } from '../tape.js';
import { plainKernels } from './plain-kernels.js';
import type { PlainKernels } from './plain-kernels.js';
import { createPlainRunner } from './plain-runner.js';

test.each([[0, 0], [1, 1]])('rows of %i elements take %i kernels', (columns, expected) => {
  const tape = createTape();
  tape.output(tape.relu(tape.input([4, columns])));
  let made = 0;
  const map: PlainKernels['map'] = (program, op) => {
    made += 1;
    return plainKernels.map(program, op);
  };
  createPlainRunner(tape.program(), { ...plainKernels, map });
  expect(made).toBe(expected);
});
