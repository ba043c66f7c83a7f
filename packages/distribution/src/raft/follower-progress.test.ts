import { expect, it } from 'vitest';
import { FollowerProgress } from './follower-progress.js';

it('PROGRESS-2: neither an answer nor a late refusal has a stream sent again', () => {
  const progress = new FollowerProgress(1, 8);
  progress.reached(0);
  for (const last of [3, 6]) progress.sent(last, last);
  progress.reached(3);
  progress.refused(3, 0);
  expect([progress.match, progress.next, progress.wants(6)]).toEqual([3, 7, false]);
});

it('PROGRESS-2: a probe goes on only by its own refusal', () => {
  const progress = new FollowerProgress(6, 8);
  progress.sent(9, 1);
  progress.refused(8, 2);
  expect([progress.next, progress.wants(9)]).toEqual([6, false]);
  progress.refused(5, 2);
  expect([progress.next, progress.wants(9)]).toEqual([3, true]);
});

it('a snapshot goes again at the next count, and not with each heartbeat', () => {
  const progress = new FollowerProgress(1, 8);
  progress.sentSnapshot(1);
  progress.answered(9, 1);
  expect(progress.wants(9)).toBe(false);
  progress.count();
  expect(progress.wants(9)).toBe(true);
});

it('PROGRESS-3: its own answer ends the wait for a snapshot, an earlier one does not', () => {
  const progress = new FollowerProgress(1, 8);
  progress.reached(0);
  progress.sent(3, 1);
  progress.sentSnapshot(2);
  progress.reached(3);
  expect([progress.match, progress.wants(9)]).toEqual([3, false]);
  progress.reached(4);
  expect([progress.next, progress.wants(9)]).toEqual([5, true]);
});

it.for(['probe', 'full window'])('PROGRESS-3: a %s waits for a later heartbeat', (what) => {
  const progress = new FollowerProgress(1, 1);
  if (what !== 'probe') progress.reached(0);
  progress.sent(3, 5);
  const wants = [0, 4, 5].map((round) => {
    progress.answered(9, round);
    return progress.wants(9);
  });
  expect(wants).toEqual([false, false, true]);
});
