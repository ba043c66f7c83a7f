import { expect, test } from 'vitest';
import { LOOKS_MAX, Stalls } from './stalls.js';

/** What is done about mail that is gone after `rooms`: r and - are looks, y yields, d dozes. */
function story(rooms: string, patience: number): string {
  let [done, looks, yields] = ['', 0, 0];
  const wait = (): boolean => yields++ < patience && (done += 'y') !== '';
  const stalls = new Stalls({
    poller: { wait, found: () => undefined }, doze: () => void (done += 'd'),
  });
  stalls.retry({
    get waits() {
      return looks < rooms.length;
    },
    retry: () => (done += rooms[looks++]).endsWith('r'),
  });
  return done;
}

test.each([
  ['nothing waits', '', 9, ''],
  ['there is no room', '-r', 9, '-y'],
  ['there is none, and no patience', '-r', 0, '-d'],
  ['room comes again', 'r-r', 9, 'ry-yr'],
  ['the patience ends', 'r---r', 2, 'ry-y-'],
  ['the mail never ends', 'r'.repeat(99), 99, `r${'yr'.repeat(LOOKS_MAX)}`],
])('STALL-1: looks, yields and dozes when %s', (_name, rooms, patience, expected) => {
  expect(story(rooms, patience)).toBe(expected);
});
