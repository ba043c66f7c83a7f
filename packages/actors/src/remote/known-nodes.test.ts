import { virtualTime } from '@ganglion/runtime/testing';
import { expect, test } from 'vitest';
import { seatLike } from '../fixtures/broken-seats.js';
import type { FromControl } from '../protocol.js';
import { SteppedSeats } from '../testing/stepped-seats.js';
import { postReports } from './known-nodes.js';

/** What is posted of a seat that names these leaders, one a second. */
async function postsOf(leaders: readonly (string | undefined)[]): Promise<FromControl[]> {
  const time = virtualTime();
  const seat = seatLike(new SteppedSeats(time).sit('a'), {
    status: () =>
      ({ role: 'follower', leader: leaders[time.clock.monotonicMs() / 1_000], lossesMax: 1 }),
  });
  const posts: FromControl[] = [];
  const reports = postReports(seat, time.timers, (message) => posts.push(message));
  await time.run((leaders.length - 1) * 1_000);
  reports.cancel();
  await time.run(5_000);
  return posts;
}

const NONE = undefined;

test.each([
  ['each leader is told once', ['b', 'c', 'c', 'b'], ['b', 'c', 'b']],
  ['a short election is not told', [NONE, 'b', NONE, 'b', NONE, 'c'], ['b', 'c']],
  ['a long one is, once', ['b', NONE, NONE, NONE, 'b'], ['b', NONE, 'b']],
  ['so is a start without a leader', [NONE, NONE, NONE], [NONE]],
])('%s', async (_name, leaders, told) => {
  const posts = await postsOf(leaders);
  expect(posts.filter((post) => post.kind === 'event').map(({ event }) => event))
    .toEqual(told.map((node) => ({ kind: 'leader', node })));
  expect(posts.filter((post) => post.kind === 'reports').map(({ status }) => status.leader))
    .toEqual(leaders);
});

test('a node that has left posts nothing', () => {
  const time = virtualTime();
  const seat = seatLike(new SteppedSeats(time).sit('a'), { reports: () => [] });
  const posts: FromControl[] = [];
  postReports(seat, time.timers, (message) => posts.push(message)).cancel();
  expect(posts).toEqual([]);
});
