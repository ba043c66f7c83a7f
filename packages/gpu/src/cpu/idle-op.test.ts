import { expect, test } from 'vitest';
import { createTape } from '../tape.js';
import { plainKernels } from './plain-kernels.js';
import type { PlainKernels } from './plain-kernels.js';
import { createPlainRunner } from './plain-runner.js';
import { viewGradientRows } from './plain-view.js';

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

test.each([[0, []], [1, [81]]])('the gradient of %i filters takes windows %j', (n, expected) => {
  const tape = createTape();
  const windows = { size: [9, 9], stride: [1, 1], padding: [4, 4] } as const;
  const [gradient, filter] = [tape.input([1, 1, 1, n]), tape.input([81, n])];
  tape.output(tape.conv2dGradient(gradient, filter, windows, [1, 1, 1]));
  const taken: number[] = [];
  const memory: PlainKernels['memory'] = (lengths, largest) => {
    taken.push(...lengths);
    return plainKernels.memory(lengths, largest);
  };
  createPlainRunner(tape.program(), { ...plainKernels, memory });
  expect(taken).toEqual(expected);
});

test('the gradient of a view without elements is zeros, and visits none of its rows', () => {
  let visits = 0;
  const view = {
    offset: 0,
    sizes: [1_000, 0],
    strides: new Proxy([0, 0], {
      get: () => {
        visits += 1;
        return 0;
      },
    }),
  };
  const out = Float32Array.of(1, 2);
  viewGradientRows(new Float32Array(0), out, view, { batch: 2, whole: 1, viewed: 0 });
  expect([visits, ...out]).toEqual([0, 0, 0]);
});
