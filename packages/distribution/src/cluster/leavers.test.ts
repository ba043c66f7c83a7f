import { expect, it } from 'vitest';
import { single } from '../single/single.js';
import { Leavers } from './leavers.js';

it('LEAVERS-2: a group that is not read so far says nothing about who is gone', async () => {
  const consensus = single({ id: 'a' });
  const leavers = new Leavers(consensus);
  const node = { id: 'gone', disk: 'disk', start: 1, boot: 'boot', generation: 0, number: 1 };
  leavers.add(node, 1);
  expect(leavers.takeGone()).toEqual([]);
  await consensus.propose(Uint8Array.of(1));
  expect([leavers.takeGone(), leavers.takeGone()]).toEqual([[node], []]);
  await consensus.stop();
});
