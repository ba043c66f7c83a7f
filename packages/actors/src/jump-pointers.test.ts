import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import { u32, value } from './kinds.js';
import { ActorBlock, MessageSlot } from './layouts.js';
import { JUMP } from './private-block.js';
import { steppedSystem } from './testing/index.js';

const { askTicket, next } = MessageSlot.plain;
const seen: number[] = [];

const Noter = actor(import.meta.url, 'Noter', {
  state: {},
  messages: { field: { n: u32 }, value: value<number>() },
  receive: {
    field: (_, message) => void seen.push(message.n),
    value: (_, message) => void seen.push(message.value),
  },
});

test('JUMP-1: tells name an earlier slot of their actor; a wrong one does no harm', async () => {
  const stepped = steppedSystem({ behaviours: [Noter] });
  const { words, mail } = stepped.main;
  const wordOf = (slot: number): number => mail.slotBase + (slot * MessageSlot.size) / 4;
  stepped.spawn(0, Noter).tell.value(0);
  await stepped.settle();
  const noter = stepped.spawn(0, Noter);
  const numbers = Array.from({ length: 3 * JUMP }, (_, n) => 1 + n);
  for (const n of numbers) {
    if (n % 3 === 0) noter.tell.value(n);
    else noter.tell.field({ n });
  }
  const stack: number[] = [];
  const newest = words[stepped.main.blockOf(noter.id.index) + ActorBlock.word.remoteStack];
  for (let slot = newest; slot !== 0; slot = words[wordOf(slot) + next]) stack.push(slot);
  expect(stack).toHaveLength(numbers.length);
  expect(stack.map((slot) => words[wordOf(slot) + askTicket]))
    .toEqual(stack.map((_, n) => stack[n + JUMP] ?? 0));

  for (const [n, slot] of stack.entries()) words[wordOf(slot) + askTicket] = (-7) ** n;
  await stepped.settle();
  expect(seen).toEqual([0, ...numbers]);
});
