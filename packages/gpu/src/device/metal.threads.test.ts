/** @module-tag long */
import { nodeThreads } from '@ganglion/runtime';
import { describe, expect, it } from 'vitest';
import { dawnBackend } from '../fixtures/dawn-backend.js';
import { runKitCase, shortKit } from '../fixtures/kit-case.js';
import { webgpu, webgpuAbsence } from '../fixtures/webgpu.js';
import { metal } from './metal.js';

const factory = dawnBackend();

describe('programs through Dawn', () => {
  it.for(shortKit())('$name', (one, { skip }) => {
    expect(runKitCase(factory, one, skip)).toBe(undefined);
  });
});

it.skipIf(webgpuAbsence !== undefined || process.platform === 'darwin')(
  'metal is refused where there is none',
  () => {
    const create = metal({ webgpu, threads: nodeThreads() });
    expect(() => create({ arenas: [], allocator: undefined as never })).toThrow(
      expect.objectContaining({ code: 'GPU_NOT_SUPPORTED' }));
  },
);
