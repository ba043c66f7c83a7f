import { seededRandom } from '@ganglion/runtime';
import { expect, it } from 'vitest';
import { Caretaker } from './caretaker.js';
import type { CaretakerParts } from './caretaker.js';
import { decodeMessage, encodeMessage } from './messages.js';
import type { ClusterMessage } from './messages.js';
import type { NodeStart } from './registry.js';
import { SecondOpinions } from './second-opinions.js';
import type { OpinionMessage } from './second-opinions.js';

const node = (id: string): NodeStart => ({ id, disk: id, start: 1, boot: id });

/** `ask` gives the ids that a node may remove so far; its one other member answers at once. */
function pair(other: Pick<CaretakerParts, 'due' | 'isMet'>, others = [{ address: 'other' }]) {
  const inFlight: (() => void)[] = [];
  const make = (address: string): Caretaker => new Caretaker({
    ...other, address, cluster: 'c', random: seededRandom(1), others: () => others,
    send: (to: string, message: ClusterMessage) => inFlight.push(() =>
      nodes[to]?.opinions.receive(decodeMessage(encodeMessage(message)) as OpinionMessage)),
  } as unknown as CaretakerParts); // no tick is made
  const nodes: Record<string, Caretaker> = { own: make('own'), other: make('other') };
  return (ids: readonly string[]): readonly string[] | undefined => {
    const seconded = nodes['own']?.opinions.seconded(ids.map(node));
    for (const deliver of inFlight) deliver();
    inFlight.length = 0;
    return seconded?.map(({ id }) => id);
  };
}

const UNMET = { due: new Map(), isMet: () => false };

it('SECOND-OPINION-1: another agrees for whom it has given up, or has not met', () => {
  const ask = pair({ due: new Map([['due', 1], ['older', 0]]), isMet: ({ id }) => id !== 'unmet' });
  const ids = ['heard', 'due', 'older', 'unmet'];
  expect([ask(ids), ask(ids)]).toEqual([[], ['due', 'unmet']]);
});

it('an opinion does not outlast the suspicion that it was for', () => {
  const ask = pair(UNMET);
  expect([ask(['b']), ask(['b']), ask([]), ask(['b'])]).toEqual([[], ['b'], [], []]);
});

it('SECOND-OPINION-1: who hears nobody needs no opinion', () => {
  expect(pair(UNMET, [])(['b'])).toEqual(['b']);
});

it('asks about many in parts', () => {
  const ask = pair(UNMET);
  const ids = Array.from({ length: 70 }, (_, n) => `n${n}`);
  expect(Array.from({ length: 4 }, () => ask(ids)?.length)).toEqual([0, 32, 64, 70]);
});

it('an answer that comes after its suspicion has ended counts for no later one', () => {
  const opinions = new SecondOpinions({
    cluster: 'c', address: 'own', random: seededRandom(1), others: () => [{ address: 'other' }],
    isGivenUp: () => false, send: () => undefined,
  });
  opinions.receive({ kind: 'dueToo', cluster: 'c', boots: ['b'] });
  expect(opinions.seconded([node('b')])).toEqual([]);
});
