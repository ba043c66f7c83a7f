import { expect, test } from 'vitest';
import { inRoot } from '../bootstrap/paths.mjs';
import { builtFileOf } from './built-code.mjs';

test.each([
  ['packages/gpu/src/cpu/cpu.test.ts', '../tape.js', 'packages/gpu/dist/tape.js'],
  ['native/src/load.test.ts', './load.js', 'native/dist/load.js'],
  ['tools/bench/src/src/a.test.ts', './a.js', 'tools/bench/dist/src/a.js'],
])('%s gets %s from %s', (importer, specifier, built) => {
  expect(builtFileOf(specifier, inRoot(importer))).toBe(inRoot(built));
});

test.each([
  ['packages/gpu/src/tape.test.ts', '@ganglion/memory'],
  ['tools/tidy/rules.test.mjs', './rules.mjs'],
  ['tools/kernels/a.test.mjs', '../../native/dist/index.js'],
])('%s imports %s as it says', (importer, specifier) => {
  expect(builtFileOf(specifier, inRoot(importer))).toBe(undefined);
});
