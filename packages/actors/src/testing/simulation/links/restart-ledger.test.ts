import { expect, test } from 'vitest';
import { RestartLedger } from './restart-ledger.js';

function start(how: 'monitor' | 'link') {
  const violations: string[] = [];
  const restarts = new RestartLedger({
    note: () => undefined,
    violate: (text) => violations.push(text.replace(/.* is told /, '')),
  });
  const number = restarts.open('a.1', 'b.1', how);
  const told = (incarnation: number, exits = 1): void =>
    restarts.told(number, { reason: 'killed', incarnation, exits });
  return { restarts, number, told, violations };
}

test('RESTARTS-1: exits are told in their order, once, and as they were', () => {
  const { restarts, told, violations } = start('link');
  restarts.terminated('b.1', 3, 'normal');
  for (const incarnation of [2, 2, 3]) told(incarnation);
  expect(violations).toEqual([
    'killed of incarnation 2, after that of 2',
    'killed of incarnation 3, which has ended as normal',
  ]);
});

test('RESTARTS-2: a monitor is owed all after its first, of which some may be counted', () => {
  const { restarts, told, violations } = start('monitor');
  expect(restarts.missing(() => 5)).toBeUndefined();
  told(5);
  told(8, 3);
  told(10);
  expect(violations).toEqual(['killed of incarnation 10, and not that of 9']);
  expect(restarts.missing(() => 11)).toBeUndefined();
  expect(restarts.missing(() => 12)).toMatch(/is not told the exit of incarnation 11$/);
  restarts.ended('b.1');
  expect(restarts.missing(() => 12)).toBeUndefined();
});

test('RESTARTS-2: a link is owed the exit of who has answered, unless it broke meanwhile', () => {
  const { restarts, number, told, violations } = start('link');
  const confirm = restarts.asking(number);
  told(1);
  confirm(2);
  told(3);
  restarts.asking(number)(4);
  told(5);
  expect(violations).toEqual(['killed of incarnation 5, and not that of 4']);
});
