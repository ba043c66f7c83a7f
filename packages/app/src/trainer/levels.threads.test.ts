import { mkdtemp, rm } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';

import { train } from '@ganglion/app';
import type { RunEvent } from '@ganglion/app';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';

/**
 * The hash of the weights over instruction sets, workers and threads (NUMERICS). Workers take their
 * level from the environment.
 */

const VARIABLE = 'GANGLION_CPU_LEVEL';
const GPT = new URL('../../dist/fixtures/wide-gpt.js', import.meta.url);

/** Levels that this machine runs, or why there are none. */
async function levelsHere(): Promise<readonly string[] | string> {
  const specifier = '@ganglion/native';
  try {
    const { native } = (await import(specifier)) as {
      native(): { kernels: { levels: readonly string[] } };
    };
    return native().kernels.levels;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

const found = await levelsHere();
const levels = typeof found === 'string' ? [] : found;
const before = process.env[VARIABLE];
let runs = '';
beforeAll(async () => {
  runs = await mkdtemp(join(tmpdir(), 'ganglion-levels-'));
});
afterAll(async () => {
  if (before === undefined) delete process.env[VARIABLE];
  else process.env[VARIABLE] = before;
  await rm(runs, { recursive: true, force: true });
});

beforeEach(({ skip }) => skip(typeof found === 'string', String(found)));

describe('NUMERICS-N6: each level in turn, named in the environment', { tags: 'long' }, () => {
  const hashes = new Set<string | undefined>();

  // levels.test.ts has the same on one thread of JavaScript. Two workers of one thread may lend.
  const pairs = [1, 2, 4].flatMap((workers) => [1, 2, 3].map((n) => [workers, n] as const));

  it.each(pairs)('have one hash, workers %i, threads %i', async (...pair) => {
    const [workers, threads] = pair;
    for (const level of levels) {
      process.env[VARIABLE] = level;
      const devices: string[] = [];
      const onEvent = (event: RunEvent): void => {
        if (event.kind === 'started') devices.push(event.device);
      };
      const name = `${level}-${workers}-${threads}`;
      const { summary } = await train(GPT, {
        runs, workers, threads, oversubscribe: true, name, epochs: 1, observer: { onEvent },
      });
      const title = threads === 1 ? level : `${level} on ${threads} threads`;
      expect(devices).toEqual([`native ${title}`]);
      hashes.add(summary?.weightsHash);
    }
    expect([...hashes]).toEqual([expect.stringMatching(/^[0-9a-f]{64}$/)]);
  });

  it('refuses more helpers than there are CPUs, and any without kernels', async () => {
    delete process.env[VARIABLE];
    const cpus = availableParallelism();
    const options = { runs, workers: cpus, threads: 2, name: 'many' };
    await expect(train(GPT, options)).rejects.toThrow(
      `${cpus} workers of 2 threads are more than the ${cpus} CPUs of this machine: ` +
        'oversubscribe allows it',
    );
    await expect(train(GPT, { ...options, workers: 1, native: false })).rejects.toThrow(
      'threads is 2: without native kernels cpu computes on one thread',
    );
    await expect(train(GPT, { ...options, threads: 0 })).rejects.toThrow(/threads is 0/);
  });

  it('refuses a level that this machine does not run', async () => {
    process.env[VARIABLE] = 'mmx';
    await expect(train(GPT, { runs, workers: 1, name: 'unknown' })).rejects.toThrow(
      /native kernels of @ganglion\/native cannot be loaded: GANGLION_CPU_LEVEL is 'mmx'/,
    );
  });
});
