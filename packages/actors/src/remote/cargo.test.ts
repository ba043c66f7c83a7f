/** Buffers between nodes. */
import { describe, expect, test } from 'vitest';
import type { ActorRef } from '../contract/ref.js';
import { near, settled } from '../fixtures/near-node.js';
import { filled, inUse, Scale, Shelf } from '../fixtures/porters.js';
import type { ActorRefObject } from '../ref-object.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import { FrameKind } from './frame.js';

const behaviours = [Scale, Shelf];

async function stage(node: string) {
  const cluster = steppedCluster(['a', 'b'], { behaviours });
  const system = cluster.system('a');
  const actors = {
    here: system.spawn(0, Scale), shelf: system.spawn(0, Shelf), there: system.spawnOn(node, Scale),
  };
  await cluster.settle();
  const answer = async <T>(ask: () => Promise<T>): Promise<T> => {
    await cluster.settle();
    const [result] = await Promise.all([ask(), cluster.settle()]);
    return result;
  };
  const expectNothingLeft = async (): Promise<void> => {
    for (const each of Object.values(actors)) system.exit(each, 'normal');
    await cluster.settle();
    for (const id of ['a', 'b'])
      expect(inUse(cluster.system(id).memory)).toEqual({ blocks: 0, slots: 0 });
  };
  return { ...actors, cluster, system, answer, expectNothingLeft };
}

describe.each([
  [1, 'b'], [300, 'b'], [50_000, 'b'], [300, 'a'], [50_000, 'a'],
])('a buffer of %i bytes for node %s', (size, node) => {
  test('goes there and back, with the fields beside it', async () => {
    const { system, here, there, answer, expectNothingLeft } = await stage(node);
    const block = filled(system, size, 2);
    for (const times of [3, 4]) there.tell.weigh({ times, block: block.share() });
    expect(await answer(() => there.ask.total())).toBe(14 * size);
    there.tell.double({ to: here, block });
    expect(await answer(() => here.ask.total())).toBe(4 * size);
    expect(await answer(() => there.ask.locate({ block: system.allocate(size) })) % 64).toBe(0);
    await expectNothingLeft();
  });

  test.each([0, 1])('comes back with its letter, unless it was passed on (%i)', async (passes) => {
    const { system, here, there, shelf, answer, expectNothingLeft } = await stage(node);
    shelf.tell.doom({ scale: there, to: here, passes, block: filled(system, size, 1) });
    expect(await answer(() => shelf.ask.sums()))
      .toEqual([passes === 0 ? size : 'the buffer was taken out of its message']);
    expect(await answer(() => here.ask.total())).toBe(passes * size);
    await expectNothingLeft();
  });

  test('comes back from an actor that has ended meanwhile', async () => {
    const { system, here, there, shelf, answer, expectNothingLeft } = await stage(node);
    there.tell.fail({ to: here, block: system.allocate(1) });
    shelf.tell.doom({ scale: there, to: here, passes: 1, block: filled(system, size, 1) });
    expect(await answer(() => shelf.ask.sums())).toEqual([size]);
    await expectNothingLeft();
  });
});

test.each([
  ['no buffer', 0, 36], ['too few fields', 8, 32], ['too many', 8, 400], ['too much', 2 ** 21, 36],
])('a message with %s is refused, and harms nobody', async (_name, payload, rest) => {
  const { link, system } = near({ behaviours });
  const scale = system.spawn(0, Scale);
  const own = { low: (scale as ActorRef as ActorRefObject).low, high: 1 << 16 };
  const bytes = { payload: new Uint8Array(payload).fill(1), rest: new Uint8Array(rest).fill(1) };
  link.receive(FrameKind.tell, { ...own, ...bytes });
  expect(await settled(system, scale.ask.total())).toBe(0);
  expect(link.sent.map(({ kind }) => kind)).toEqual([FrameKind.bounce]);
  expect(inUse(system.memory)).toEqual({ blocks: 0, slots: 0 });
});
