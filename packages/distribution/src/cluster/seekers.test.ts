import { seededRandom } from '@ganglion/runtime';
import { describe, expect, it } from 'vitest';
import { Seekers } from './seekers.js';

const seeker = (id: string, follows = '') =>
  ({ id, disk: `of ${id}`, address: `at ${id}`, follows, followsDisk: follows && `of ${follows}` });

describe('SEEKERS-1 (CLUSTER-C1)', () => {
  it('a node follows the lowest that it knows, and then no other', () => {
    const c = new Seekers(seeker('c'));
    c.merge([seeker('d'), seeker('b')]);
    expect(c.better).toEqual(seeker('b'));
    c.follow(seeker('b'));
    c.merge([seeker('a')]);
    expect(c.better).toBeUndefined();
    expect(c.followers).toBe(0);
  });

  it('who followed one that follows another counts for that one', () => {
    const a = new Seekers(seeker('a'));
    a.merge([seeker('b', 'a'), seeker('c', 'b'), seeker('d')]);
    expect(a.followers).toBe(3);
  });

  it('what others claim of a node does not change what it has said of itself', () => {
    const a = new Seekers(seeker('a'));
    a.merge([seeker('a', '0'), seeker('b', 'a'), seeker('b', 'c'), seeker('c', 'd')]);
    expect(a.list).toEqual([seeker('a'), seeker('b', 'a'), seeker('c', 'd')]);
    expect(a.followers).toBe(2); // and a circle would end, too
  });

  it('of fewer than twice as many as expected, who meet in any order, one founds', () => {
    for (let seed = 0; seed < 200; seed += 1) {
      const random = seededRandom(seed);
      const count = 3 + random.below(3);
      const nodes = Array.from({ length: count }, (_, n) => new Seekers(seeker(`n${n}`)));
      const founders = new Set<number>();
      for (let turn = 0; turn < 400; turn += 1) {
        const [at, from] = [random.below(count), random.below(count)];
        const [node, other] = [nodes[at] as Seekers, nodes[from] as Seekers];
        if (founders.has(at) || founders.has(from)) continue; // it has a cluster to join
        node.merge(other.list);
        if (node.better !== undefined) node.follow(node.better);
        else if (node.followers >= 3) founders.add(at);
      }
      expect(founders.size, `seed ${seed}`).toBe(1);
    }
  });
});
