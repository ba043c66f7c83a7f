import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { BroadcastChannel, receiveMessageOnPort } from 'node:worker_threads';
import type { MessagePort } from 'node:worker_threads';

import { train } from '@ganglion/app';
import type { RunEvent } from '@ganglion/app';
import { expect, it } from 'vitest';

import type { Count } from '../fixtures/counting-driver.js';

/** What a resident run asks of its device, counted by a driver that computes nothing. */

const FIXTURES = new URL('../../dist/fixtures/', import.meta.url);
const HYPER_BYTES = 32;
/** A weight and AdamW's two moments. */
const STATE_BYTES = 12;

async function count(script: string): Promise<Record<Count[0] | 'commits', number>> {
  const native = new URL('counting-driver.js?architecture=sm_80', FIXTURES).href;
  const channel = new BroadcastChannel(native);
  const runs = await mkdtemp(join(tmpdir(), 'ganglion-resident-'));
  const sums = { allocate: 0, write: 0, read: 0, build: 0, start: 0, commits: 0 };
  const add = ([what, amount]: Count): void => {
    // A backend may try kernels as it compiles programs; the run begins after the last.
    if (what === 'build') Object.assign(sums, { write: 0, read: 0, start: 0 });
    sums[what] += amount;
  };
  const onEvent = ({ kind }: RunEvent): void => void (sums.commits += kind === 'progress' ? 1 : 0);
  const port = channel as unknown as MessagePort; // it is one in all that is used here
  port.addEventListener('message', (event) => add((event as MessageEvent).data as Count));
  try {
    const options = { runs, epochs: 1, device: 'cuda', native, observer: { onEvent } } as const;
    const { summary } = await train(new URL(script, FIXTURES), options);
    expect(summary?.restarts).toBe(0);
    for (let left = receiveMessageOnPort(port); left; left = receiveMessageOnPort(port)) {
      add(left.message as Count);
    }
    return sums;
  } finally {
    channel.close();
    await rm(runs, { recursive: true });
  }
}

it('PLAN-2: a step copies its batch there and its losses back, and no state', async () => {
  const [steps, batch, features, heldOut, weights] = [30, 34, 12, 300, 344];
  const { write, read, commits } = await count('small.js');
  const step = 4 * batch * (features + 1) + HYPER_BYTES;
  expect(write).toBe(STATE_BYTES * weights + steps * step + 4 * heldOut * features);
  expect(read).toBe(commits * STATE_BYTES * weights + steps * 4 * batch + 4 * heldOut);
  expect(commits).toBeLessThan(steps);
});

it(
  'GPT-2 124M is planned, lowered, launched, evaluated and checkpointed within every limit',
  { tags: 'long', timeout: 300_000 },
  async ({ skip }) => {
    if (totalmem() < 12 * 2 ** 30) return skip('its checkpoint needs a machine of 12 GiB');
    const [steps, chunks, tokens, weights] = [6, 4, 8 * 1_024, 124_373_760];
    const heldOut = chunks * 4 * tokens;
    const { allocate, write, read, start, commits } = await count('gpt2.js');
    expect(write).toBe(STATE_BYTES * weights + steps * (8 * tokens + HYPER_BYTES) + heldOut);
    expect(read).toBe(commits * STATE_BYTES * weights + steps * 4 * tokens + heldOut);
    expect(start).toBe(2 * steps + chunks);
    expect(allocate).toBeLessThan(20 * 2 ** 30);
  },
);
