import { seededRandom } from '@ganglion/runtime';
import type { Transport } from '@ganglion/runtime/contract';
import { SimulatedNetwork, virtualTime } from '@ganglion/runtime/testing';
import { expect, it, onTestFinished } from 'vitest';
import { RaftMembers } from '../fixtures/raft-members.js';

const THREE = ['a', 'b', 'c'];
const BYTES_PER_MS = 1_000;
const COMMAND_BYTES = 1_000_000;
const COMMANDS = 6;

it.for([
  ['entries', {}],
  ['a snapshot', { snapshotBytes: COMMANDS * COMMAND_BYTES, trailingEntries: 0 }],
] as const)('SOURCE-2: an observer behind a slow link is sent %s once', async ([, options]) => {
  const time = virtualTime();
  const { clock, timers } = time;
  const network = new SimulatedNetwork({ timers, random: seededRandom(1), delayMsMax: 1 });
  const transport = network.transport('here');
  const members = new RaftMembers({ founders: THREE, clock, timers, transport, ...options });
  onTestFinished(() => members.stopAll());
  const [member] = await Promise.all(THREE.map((id) => members.start(id)));
  for (let count = 0; count < COMMANDS; count++)
    void member?.propose(new Uint8Array(COMMAND_BYTES));
  await time.run(3_000);

  const link = { bytes: 0, freeAtMs: 0 };
  const slow: Transport = {
    ...transport,
    listen: (address, accept) => transport.listen(address, (connection) => {
      const handler = accept(connection);
      const onFrame = (frame: Uint8Array): void => {
        const nowMs = clock.monotonicMs();
        const copy = frame.slice();
        link.bytes += frame.length;
        link.freeAtMs = Math.max(link.freeAtMs, nowMs) + frame.length / BYTES_PER_MS;
        timers.after(link.freeAtMs - nowMs, () => handler.onFrame(copy));
      };
      return { ...handler, onFrame };
    }),
  };
  const observer =
    await members.start('d', { founders: [], contacts: () => THREE, transport: slow });
  let readAtMs = Infinity;
  observer.read().then(() => (readAtMs = clock.monotonicMs()), () => undefined);
  const dueMs = clock.monotonicMs() + COMMANDS * COMMAND_BYTES / BYTES_PER_MS;
  await time.run(100_000);
  expect.soft(observer.status().committedIndex).toBe(COMMANDS);
  expect.soft(link.bytes / (COMMANDS * COMMAND_BYTES)).toBeCloseTo(1, 1);
  expect.soft(readAtMs - dueMs).toBeLessThan(1_000);
});
