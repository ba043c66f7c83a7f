import { expect, test } from 'vitest';
import { targetsFor } from './precompiled.js';

test.each([
  ['sm_75', []],
  ['sm_80', ['sm_80', 'compute_80']],
  ['sm_89', ['sm_80', 'compute_80']],
  ['sm_90', ['sm_90a', 'compute_80']],
  ['sm_100', ['compute_80']],
  ['gfx942:sramecc+:xnack-', ['gfx942']],
  ['gfx1100', ['gfx1100']],
])('%s runs the code of %j', (architecture, targets) => {
  expect(targetsFor(architecture)).toEqual(targets);
});
