import { expect, test } from 'vitest';
import { LifeLedger } from './life-ledger.js';

function start() {
  const violations: string[] = [];
  const lives = new LifeLedger({ note: () => undefined, violate: (text) => violations.push(text) });
  const life = lives.begin();
  return { lives, life, link: lives.open('a.1', life, 'link'), violations };
}

test('FATES-1: a relation is waited for until it is told, and is told once', () => {
  const { lives, life, link, violations } = start();
  lives.terminated(life, 'normal');
  expect(lives.missing()).toBe('a link of a.1 on actor 0 is not told');
  lives.told('a.1', link, 'normal');
  expect([lives.missing(), violations]).toEqual([undefined, []]);
  lives.told('a.1', link, 'normal');
  expect(violations).toEqual([expect.stringMatching(/by a relation that is over$/)]);
});

test('FATES-2: the reason is that of `terminate`, or without one that of a signal', () => {
  const { lives, life, link, violations } = start();
  lives.signalled(life, 'killed');
  lives.told('a.1', link, 'killed');
  expect(violations).toEqual([]);
  const other = lives.begin();
  lives.signalled(other, 'killed');
  lives.terminated(other, 'crashed');
  lives.told('a.1', lives.open('a.1', other, 'monitor'), 'killed');
  lives.terminated(lives.begin(), 'shutdown');
  expect(violations).toEqual([
    'a monitor of a.1 on actor 1 is told killed, and it has ended as crashed',
    'actor 2 ends as shutdown, which nobody has asked for',
  ]);
});

test.for([[false, 0], [true, 1]] as const)('FATES-2: noActor, confirmed: %s', ([is, count]) => {
  const { lives, life, link, violations } = start();
  if (is) lives.confirm(link);
  lives.terminated(life, 'normal');
  lives.told('a.1', link, 'noActor');
  expect(violations).toHaveLength(count);
});

test.for(['nodeLost', 'noActor'] as const)('FATES-3: %s of who goes on takes a loss', (reason) => {
  for (const isLost of [false, true]) {
    const { lives, life, link, violations } = start();
    lives.told('a.1', link, reason);
    lives.turn(life);
    if (isLost) lives.ended('b.1');
    lives.settle();
    expect(violations.some((text) => text.endsWith(', and no node was lost'))).toBe(!isLost);
  }
});

test('FATES-3: no loss excuses a turn after another reason was told', () => {
  const { lives, life, link, violations } = start();
  lives.signalled(life, 'killed');
  lives.told('a.1', link, 'killed');
  lives.ended('b.1');
  lives.turn(life);
  expect(violations).toEqual(['a link of a.1 on actor 0 is told killed of an actor that goes on']);
});
