import { expect, it } from 'vitest';
import { INCARNATIONS_PER_START } from '../membership/messages.js';
import type { MemberState } from '../membership/messages.js';
import type { RegisteredNode } from './registry.js';
import { Roll } from './roll.js';

const nodeOf = (id: string): RegisteredNode =>
  ({ id, disk: id, start: 1, boot: id, number: 1, generation: 0 });

/** With gossip that says the same of all. */
function rolled() {
  const gossip = { state: 'alive' as MemberState, start: 1, isHearsay: false };
  const told: string[] = [];
  const roll = new Roll({
    member: (id) => ({
      id, address: id, state: gossip.state, incarnation: gossip.start * INCARNATIONS_PER_START,
    }),
    isHearsay: () => gossip.isHearsay,
  }, ({ kind }) => told.push(kind));
  const hear = (news: Partial<typeof gossip>): void => {
    Object.assign(gossip, news);
    roll.refresh(nodeOf('a'));
  };
  return { roll, gossip, hear, told };
}

it('gives the first members that it has met, by their id', () => {
  const { roll } = rolled();
  for (const id of 'dbca') roll.refresh(nodeOf(id));
  const first = (count: number): string => roll.first(count).map(({ node }) => node.id).join('');
  expect([first(3), first(9)]).toEqual(['bcd', 'abcd']);
});

it('ROLL-1: a member is suspect when the suspicion is hearsay no more', () => {
  const { roll, gossip, hear, told } = rolled();
  hear({});
  hear({ state: 'suspect', isHearsay: true });
  roll.tick();
  expect(roll.isUndisputed('a')).toBe(false);
  hear({ state: 'alive', isHearsay: false });
  expect(roll.isUndisputed('a')).toBe(true);
  hear({ state: 'suspect', isHearsay: true });
  expect([told, roll.isAlive('a')]).toEqual([['alive'], true]);
  gossip.isHearsay = false;
  roll.tick();
  expect([told, roll.isAlive('a')]).toEqual([['alive', 'suspect'], false]);
});

it('ROLL-1: hearsay is enough for a member that was not met alive, or has started again', () => {
  const [unmet, restarted, rejoined] = [rolled(), rolled(), rolled()];
  unmet.hear({ state: 'suspect', isHearsay: true });
  restarted.hear({});
  restarted.hear({ state: 'suspect', isHearsay: true, start: 2 });
  rejoined.hear({});
  Object.assign(rejoined.gossip, { state: 'suspect', isHearsay: true, start: 2 });
  rejoined.roll.refresh({ ...nodeOf('a'), start: 2, boot: 'another' });
  expect([unmet.told, restarted.told, rejoined.told])
    .toEqual([['suspect'], ['alive', 'suspect'], ['alive', 'suspect']]);
});
