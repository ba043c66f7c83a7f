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
