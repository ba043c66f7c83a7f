import { expect, test } from 'vitest';
import type { Serials } from '../serial.js';
import type { StandIn } from './peer.js';
import { Twins } from './twins.js';

/** Two twins, and the serials of their first messages. */
function scene(firsts: (number | undefined)[]) {
  const [one, other] = [0, 1].map((index) => ({ index }) as StandIn); // all that it reads
  const blocks = [one, other];
  const serials = { firstAt: (index: number) => firsts[index] } as Serials;
  const twins = new Twins(serials, { at: (index) => blocks[index] });
  twins.join(one, other);
  return { twins, one, other, blocks, firsts };
}

test('TWINS-1: mail that nobody has announced does not wait for younger mail', () => {
  const { twins, one, firsts } = scene([undefined, 7]);
  firsts[0] = 0;
  expect(twins.next(one)).toBe(one);
});

test('TWINS-1: the mail of the next actor in the block of a twin is not merged', () => {
  const { twins, one, other, blocks } = scene([7, 3]);
  expect(twins.next(one)).toBe(other);
  blocks[1] = { index: 1 } as StandIn;
  expect(twins.next(one)).toBe(one);
});
