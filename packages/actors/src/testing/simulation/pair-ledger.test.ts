import { expect, test } from 'vitest';
import type { DeadLetterCause } from '../../contract/inspection.js';
import { PairLedger } from './pair-ledger.js';

/** What the ledger says of one message with these fates. */
function violationsOf(fates: readonly (DeadLetterCause | 'handled')[]): readonly string[] {
  const violations: string[] = [];
  const ledger = new PairLedger({ note: () => undefined, violate: (v) => violations.push(v) });
  const pair = ledger.open('n0.1', 'a to b', () => true);
  ledger.sent(pair);
  for (const fate of fates) {
    if (fate === 'handled') ledger.handled(pair, 0, 'b');
    else ledger.returned(pair, 0, fate);
  }
  return violations;
}

test.each([
  ['unknown', 'handled'],
  ['handled', 'unknown'],
  ['unknown', 'waiting'],
  ['handled', 'inHand'],
] as const)('PAIRS-2: a message may be %s, and then %s', (...fates) => {
  expect(violationsOf(fates)).toEqual([]);
});

test.each([
  [['notDelivered', 'handled']],
  [['notDelivered', 'waiting']],
  [['waiting', 'waiting']],
  [['waiting', 'unknown']],
  [['unknown', 'unknown']],
  [['unknown', 'notDelivered']],
  [['unknown', 'waiting', 'waiting']],
  [['unknown', 'waiting', 'handled']],
  [['unknown', 'handled', 'waiting']],
] as const)('PAIRS-2: but not %j', (fates) => {
  expect(violationsOf(fates)).toEqual([`a to b: 0 was ${fates.at(-2)}, and then ${fates.at(-1)}`]);
});
