import { expect, test } from 'vitest';
import { Draws } from '../testing/draws.js';
import { checkDisjoint, placeIn, sharesMemory } from './overlap.js';

function randomBound(id: number, draws: Draws) {
  const at = { arena: draws.below(2), offset: draws.below(10), sizeBytes: draws.below(7) };
  const bytes = Array.from({ length: at.sizeBytes }, (_, i) => `${at.arena} ${at.offset + i}`);
  return { ...at, id, slot: id, place: placeIn(at), isWritten: draws.below(3) === 0, bytes };
}

type Drawn = ReturnType<typeof randomBound>;

const meet = (a: Drawn, b: Drawn): boolean => a.bytes.some((byte) => b.bytes.includes(byte));

function isRefused(bounds: Drawn[]): boolean {
  try {
    checkDisjoint(bounds);
    return false;
  } catch (error) {
    if (String(error).includes('an output, shares memory')) return true;
    throw error;
  }
}

test('values are refused exactly if one that is written has a byte of another', () => {
  const draws = new Draws(1);
  for (let round = 0; round < 1_000; round += 1) {
    const [a, b] = [randomBound(0, draws), randomBound(1, draws)];
    const all = [a, b, randomBound(2, draws), randomBound(3, draws)];
    const clashes = all.some((x) => x.isWritten && all.some((y) => x !== y && meet(x, y)));
    expect([sharesMemory(a, a.sizeBytes, b, b.sizeBytes), isRefused(all)], `round ${round}`)
      .toEqual([meet(a, b), clashes]);
  }
});
