/** What no broken seat brings about by itself. */
import { expect, test } from 'vitest';
import { BondLedger } from './bond-ledger.js';
import { MailLedger } from './mail-ledger.js';
import { NAME, PlaceTurns } from './place-turns.js';

function scene() {
  const told: string[] = [];
  return { told, note: () => undefined, violate: (sentence: string) => void told.push(sentence) };
}

test('PLACES-2: two actors of one key are found also on one node, under one lease', () => {
  const { told, violate } = scene();
  const turns = new PlaceTurns(violate);
  const first = turns.begin('key', 'a', 1);
  turns.turn(turns.begin('key', 'a', 1));
  expect(told).toEqual([]);
  turns.turn(first);
  expect(told).toEqual(['key: one actor: a has a turn beside a']);
});

test('MAIL-2: a node that is lost excuses mail, one that leaves only that for the name', () => {
  const mail = new MailLedger(scene());
  for (const place of [NAME, 'key']) mail.send(mail.open('a', place, place), () => undefined);
  expect(mail.missing()).toBe('name: 0 neither handled nor returned');
  mail.ended('b', true);
  expect(mail.missing()).toBe('key: 0 neither handled nor returned');
  mail.ended('b', false);
  expect(mail.missing()).toBeUndefined();
});

test('MAIL-2: what came back as waiting is not handled', () => {
  const parts = scene();
  const mail = new MailLedger(parts);
  const line = mail.open('a', 'key', 'a to key');
  mail.send(line, () => undefined);
  mail.returned({ line, number: 0 }, 'waiting');
  mail.handled({ line, number: 0 }, { place: 'key', process: 'b', epoch: 1, number: 1 });
  expect(parts.told).toEqual(['a to key: 0 was waiting, and then handled']);
});

test('MAIL-3: a sender that does not arrive is found, unless a node is lost', () => {
  const mail = new MailLedger(scene());
  const line = mail.open('a', 'key', 'a to key');
  mail.send(line, () => undefined);
  mail.lostSender({ line, number: 0 });
  mail.handled({ line, number: 0 }, { place: 'key', process: 'b', epoch: 1, number: 1 });
  expect(mail.missing()).toBe('a to key: 0 came without its sender');
  mail.ended('c', false);
  expect(mail.missing()).toBeUndefined();
});

test('BONDS-1, BONDS-2: an end that is told early, twice, by half or never is found', () => {
  const parts = scene();
  const bonds = new BondLedger(parts);
  const first = Object.assign(bonds.begin('a'), { isLinked: true });
  bonds.begin('b', first.bond);
  bonds.told(first, 'down', 'normal');
  bonds.told(first, 'down', 'nodeLost');
  bonds.end(first);
  expect(parts.told).toEqual([
    'bond 1: a is told down (normal) of one that lives',
    'bond 1: a is told down (nodeLost) a second time',
    'bond 1: a is told by its monitor and not by its link',
  ]);
  expect(bonds.missing()).toBe("bond 1: b is not told of the other's end");
});
