/** The actors of remote/keys. */
import { actor, reply, u32, value } from '@ganglion/actors';
import { totalOf } from './count-actors.js';
import type { Arrived } from './count-actors.js';
import { whenTaken } from './when-taken.js';

/** The name of the sharded type, and the id of the one node that runs its actors. */
export const TALLIES = 'tallies';
export const HOST = 'host';

const KEYS = Array.from({ length: 1_000 }, (_, at) => `key ${at}`);

/** Adds up what is told to its key, and starts again from 0 when it was asked. */
export const Tally = actor(import.meta.url, 'Tally', {
  init: (_self, _key: string) => ({ count: 0, sum: 0 }),
  messages: { add: { number: u32 }, take: reply(value<Arrived>()) },
  receive: {
    add: (self, message) => {
      self.state.count += 1;
      self.state.sum += message.number;
    },
    take: (self, message) => {
      message.reply(self.state);
      self.state = { count: 0, sum: 0 };
    },
  },
});

/** Deals so many numbers from 0 on to the keys in turn; replies what the tallies have of them. */
export const Dealer = actor(import.meta.url, 'Dealer', {
  init: () => ({}),
  messages: { deal: reply({ messages: u32 }, value<Arrived>()) },
  receive: {
    deal: async (self, message) => {
      const { messages } = message;
      const tallies = self.sharded(TALLIES, Tally);
      for (let number = 0; number < messages; number++)
        await tallies.of(KEYS[number % KEYS.length] ?? '').tellWait.add({ number });
      const taken = KEYS.map((key) => whenTaken(() => tallies.of(key).ask.take()));
      message.reply(totalOf(await Promise.all(taken)));
    },
  },
});
