/** Sends numbered messages to a sink, as many as are taken (PAIRS-1, -2). */
import { actor } from '../../../behaviour.js';
import type { BufferAllocator } from '../../../contract/buffers.js';
import type { ActorRef } from '../../../contract/ref.js';
import { ActorsError } from '../../../errors.js';
import { ref, reply, u32 } from '../../../kinds.js';
import { Sink } from './sink.js';
import type { Drop } from './sink.js';
import { watches } from './watch.js';

export const Pump = actor(import.meta.url, 'Pump', {
  init: () => ({}),
  messages: {
    /** Answers how many were taken. Each has a buffer of so many bytes, or none. */
    send: reply({ to: ref(), pair: u32, times: u32, bytes: u32 }, u32),
  },
  receive: {
    send: (self, message) => {
      const { pairs } = watches.of(self);
      const { to, pair, times, bytes } = message;
      let taken = 0;
      try {
        for (; taken < times; taken += 1) {
          tell(self, to.as(Sink), { pair, number: pairs.next(pair) }, bytes);
          pairs.sent(pair);
        }
      } catch (error) {
        // Its mailbox is full, or the heap, or it has ended.
        if (!(error instanceof ActorsError)) throw error;
      }
      message.reply(taken);
    },
  },
  returned: (self, { payload, cause }) => {
    const { pair, number } = payload as Drop; // all that a pump tells
    watches.of(self).pairs.returned(pair, number, cause);
  },
});

function tell(self: BufferAllocator, to: ActorRef<typeof Sink>, drop: Drop, length: number): void {
  if (length === 0) return to.tell.take(drop);
  const bytes = self.allocate(length);
  try {
    bytes.write((all) => all.fill(drop.number % 256));
    to.tell.carry({ ...drop, bytes });
  } finally {
    bytes.free();
  }
}
