/** A cluster of real processes, disks and sockets. */
import { afterEach, expect, test } from 'vitest';
import { startGroup } from './group.mjs';

let group;
afterEach(() => group.stop());

test('CLUSTER-C2, CLUSTER-C5: killed nodes are replaced, frozen ones stop', async () => {
  group = await startGroup(['a', 'b', 'c', 'd'], 'cluster-member.mjs');
  const happens = async (what) => {
    const answers = await Promise.all(['a', 'b'].map((id) => group.ask(id, `wait ${what}`)));
    expect({ what, answers }).toEqual({ what, answers: [true, true] });
  };
  await happens('alive c');
  await group.kill('c');
  await happens('suspect c');
  await happens('removed c');
  expect(await group.ask('d', 'vote')).toBe(true); // in c's place
  await group.start('c');
  expect(await group.ask('c', 'observe')).toBe(true);
  await happens('alive c');
  const seen = await group.ask('a', 'nodes');
  expect(Object.keys(seen)).toEqual(['a', 'b', 'c', 'd']);
  expect(seen.c).toBe(5);
  group.freeze('c');
  await happens('removed c');
  group.thaw('c');
  expect(await group.ask('c', 'ended')).toBe(
    'the cluster shop has removed c: start it again to join anew');
  const left = group.ask('a', 'wait left b');
  await group.ask('b', 'leave');
  await left;
  expect(Object.keys(await group.ask('a', 'nodes'))).toEqual(['a', 'd']);
});
