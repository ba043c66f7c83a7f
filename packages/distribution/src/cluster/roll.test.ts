import { expect, it } from 'vitest';
import { INCARNATIONS_PER_START } from '../membership/messages.js';
import { Roll } from './roll.js';

it('gives the first members that it has met, by their id', () => {
  const roll = new Roll(() => undefined);
  for (const id of 'dbca') {
    const node = { id, disk: id, start: 1, boot: id, number: 1, generation: 0 };
    roll.refresh(node, { id, address: id, state: 'alive', incarnation: INCARNATIONS_PER_START });
  }
  const first = (count: number): string => roll.first(count).map(({ node }) => node.id).join('');
  expect([first(3), first(9)]).toEqual(['bcd', 'abcd']);
});
