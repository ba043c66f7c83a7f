/** The actors of remote/count. */
import { actor, f64, ref, reply, u32, value } from '@ganglion/actors';
import { whenTaken } from './when-taken.js';

/** What has arrived since the last time. */
export interface Arrived {
  readonly count: number;
  readonly sum: number;
}

/** What has arrived at all of some actors. */
export function totalOf(parts: readonly Arrived[]): Arrived {
  return parts.reduce((a, b) => ({ count: a.count + b.count, sum: a.sum + b.sum }));
}

/** Adds up, and starts again from 0 when it was asked. */
export const Counter = actor(import.meta.url, 'Counter', {
  state: { count: u32, sum: f64 },
  messages: { add: { number: u32 }, take: reply(value<Arrived>()) },
  receive: {
    add: (self, message) => {
      self.state.count += 1;
      self.state.sum += message.number;
    },
    take: (self, message) => {
      const { count, sum } = self.state;
      message.reply({ count, sum });
      self.state.count = 0;
      self.state.sum = 0;
    },
  },
});

/** Sends so many numbers from 0 on, as there is room; replies what the counter has of them. */
export const Producer = actor(import.meta.url, 'Producer', {
  init: () => ({}),
  messages: { produce: reply({ messages: u32, counter: ref<typeof Counter>() }, value<Arrived>()) },
  receive: {
    produce: async (_, message) => {
      const { messages, counter } = message;
      for (let number = 0; number < messages;) {
        await counter.tellWait.add({ number: number++ });
        // It is the only sender, so the room that it sees stays.
        const end = Math.min(messages, number + counter.room);
        while (number < end) counter.tell.add({ number: number++ });
      }
      message.reply(await whenTaken(() => counter.ask.take()));
    },
  },
});
