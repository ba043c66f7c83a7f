import { expect, it } from 'vitest';
import type { Claimant } from './group-state.js';
import { LeaseWatch } from './lease-watch.js';

const session = (node: string): Claimant => ({ node, boot: 1, renewals: 1, leaseMs: 100 });

it('forgets a node that claims nothing any more, and no other', () => {
  const watch = new LeaseWatch();
  const both = [session('a'), session('b')];
  watch.expired(both, 0);
  watch.expired([session('a')], 50);
  expect(watch.expired(both, 150).map(({ node }) => node)).toEqual(['a']);
});
