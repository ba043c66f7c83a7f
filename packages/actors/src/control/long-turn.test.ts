import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { ref } from '../kinds.js';
import { INITIAL_REDUCTIONS } from '../limits.js';
import { steppedSystem } from '../testing/index.js';
import { longTurnEvent } from './long-turn.js';

const TOO_LONG = 'x'.repeat(1_000) as 'x';
let look: (self: { readonly ref: { readonly id: { readonly index: number } } }) => void;

const Slow = actor(import.meta.url, 'Slow', {
  init: (self) => look(self),
  messages: { pass: { to: ref<{ work: {} }>() }, work: {}, steps: {}, [TOO_LONG]: {} },
  receive: {
    pass: (_self, { to }) => to.tell.work(),
    work: (self) => look(self),
    *steps(self) {
      yield INITIAL_REDUCTIONS;
      look(self);
    },
    [TOO_LONG]: (self) => look(self),
  },
});

test('ACTORS-T3: a long turn names its message: queued, handed off, of a generator', async () => {
  const system = steppedSystem({ behaviours: [Slow] });
  const events: unknown[] = [];
  look = (self) => void events.push(longTurnEvent(system.main, 1, self.ref.id.index, 30));
  const [one, to] = [system.spawn(1, Slow), system.spawn(1, Slow)];
  const tells = [
    () => to.tell.work(), () => one.tell.steps(), () => one.tell.pass({ to }),
    () => one.tell[TOO_LONG](),
  ];
  for (const tell of tells) {
    tell();
    await system.settle();
  }
  const messages = [undefined, undefined, 'work', 'steps', 'work', undefined];
  expect(events).toMatchObject(messages.map((message) => ({ message, worker: 1, ms: 30 })));
});
