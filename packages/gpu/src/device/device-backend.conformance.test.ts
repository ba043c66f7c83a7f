import { describe, expect, it } from 'vitest';
import { OP_KINDS } from '../operands.js';
import { operationCases } from '../testing/index.js';
import { kernelBackends } from '../fixtures/kernel-backends.js';
import { runKitCase, shortKit } from '../fixtures/kit-case.js';

// Kernels of rocm are those of cuda, and PoCL compiles for a minute: the whole kit has both.
const factories = (await kernelBackends()).filter(([name]) => !['rocm', 'opencl'].includes(name));

describe.each(factories)('%s', (_name, factory) => {
  it.for(shortKit())('$name', (one, { skip }) => {
    expect(runKitCase(factory, one, skip)).toBe(undefined);
  });
});

it('the short kit has a case of every kind of operation', () => {
  const names = new Set(shortKit().map(({ name }) => name));
  const kinds = operationCases.filter(({ name }) => names.has(`KERNELS-K4: ${name}`))
    .map(({ program }) => program.ops[0]?.kind);
  expect(kinds.toSorted()).toEqual(OP_KINDS.toSorted());
});
