import { nodeRuntime } from '@ganglion/runtime';
import { describe, expect, it } from 'vitest';
import { joinGroup, memory } from '../collectives.js';
import type { GroupOptions } from '../collectives.js';
import { referenceDevice } from '../kernel/reference.js';
import { collectivesConformance } from '../testing/collectives-conformance.js';

const { timers } = nodeRuntime();

describe.each([2, 3, 4, 7])('memory() with %i ranks', (worldSize) => {
  it.each(collectivesConformance)('$name', async ({ run }) => {
    const devices = Array.from({ length: worldSize }, referenceDevice());
    await expect(run({ collectives: memory(), devices, timers })).resolves.toBe(undefined);
  });
});

function pair() {
  const [collectives, device] = [memory(), referenceDevice()()];
  const group = collectives.createGroup(device);
  const join = (options: Partial<GroupOptions>) =>
    joinGroup(collectives, { group, device, rank: 0, worldSize: 2, timers, ...options });
  return { device, join };
}

it.each<readonly [object, string]>([
  [{ rank: 2 }, 'rank is 2, must be an integer from 0 to 1'],
  [{ worldSize: 0 }, 'worldSize is 0, must be an integer from 1 to 1024'],
  [{ timeoutMs: NaN }, 'timeoutMs is NaN, must be an integer from 1 to 2147483647'],
  [{ numerics: 'quick' }, 'numerics is quick, must be exact or fast'],
  [{ rank: '0' }, "rank is '0', must be an integer from 0 to 1"],
  [{ timers: undefined }, 'timers must be those of a runtime'],
  [{ device: referenceDevice() }, 'device must be an open one, which a call of its factory gives'],
  [{ group: { 0: 1 } }, 'group must be the Uint8Array that createGroup gave'],
  [{ size: 2 }, 'a group has no option size'],
])('%j is refused', async (options, message) => {
  await expect(pair().join(options)).rejects.toMatchObject({ code: 'GPU_OPTION_INVALID', message });
});

it('GPU_GROUP_FAILED: a rank that is there twice, and lengths that differ', async () => {
  const { device, join } = pair();
  const joining = join({});
  await expect(join({})).rejects.toThrow('the group has a rank 0 already');
  const [first, second] = await Promise.all([joining, join({ rank: 1 })]);
  const span = { buffer: device.allocate(8), first: 0, length: 2 };
  const ends = await Promise.allSettled(
    [first.send(span, 1), second.receive({ ...span, length: 1 }, 0)]);
  expect(ends).toMatchObject([
    { reason: { code: 'GPU_GROUP_FAILED', message: 'rank 1 has left the group' } },
    { reason: { code: 'GPU_GROUP_FAILED', message: 'rank 0 sends 2 elements, 1 receives 1' } },
  ]);
});

it('GPU_GROUP_FAILED at once: a group of another memory(), and sizes that differ', async () => {
  const { device, join } = pair();
  const group = memory().createGroup(device);
  await expect(joinGroup(memory(), { group, device, rank: 0, worldSize: 2, timers, timeoutMs: 1 }))
    .rejects.toThrow('this memory() has not made the group: all ranks need the same one');
  const joining = join({ timeoutMs: 1 });
  await expect(join({ rank: 1, worldSize: 3, timeoutMs: 1 }))
    .rejects.toThrow('rank 1 has worldSize 3, those before it have 2');
  await expect(Promise.all([joining, join({ rank: 1 })])).resolves.toHaveLength(2);
});

it('COLLECTIVES-3: who gives up joining ends the waiting of those that have come', async () => {
  const { join } = pair();
  const ends = await Promise.allSettled(
    [join({ worldSize: 3, timeoutMs: 1 }), join({ rank: 1, worldSize: 3, timeoutMs: 500 })]);
  expect(ends[1]).toMatchObject({ reason: { message: 'rank 0 has left the group' } });
});

it('COLLECTIVES-4: a call without a span is refused', async () => {
  const alone = await pair().join({ worldSize: 1 });
  await expect(alone.allReduce(undefined as never))
    .rejects.toThrow('span is undefined, needed is an object');
});
