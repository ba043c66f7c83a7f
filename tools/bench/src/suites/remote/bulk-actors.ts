/** The actors of remote/bulk. */
import { actor, buffer, ref, reply, u32, value } from '@ganglion/actors';
import { BLOCK_BYTES, blockOf, sampleOf } from './blocks.js';
import type { Arrived } from './count-actors.js';
import { whenTaken } from './when-taken.js';

/** Adds up one byte of each block, and starts again from 0 when it was asked. */
export const Depot = actor(import.meta.url, 'Depot', {
  init: () => ({ count: 0, sum: 0 }),
  messages: { store: { number: u32, block: buffer }, take: reply(value<Arrived>()) },
  receive: {
    store: (self, { number, block }) => {
      self.state.count += 1;
      self.state.sum += block.read((bytes) => sampleOf(bytes, number));
    },
    take: (self, message) => {
      message.reply(self.state);
      self.state = { count: 0, sum: 0 };
    },
  },
});

/** Sends one block so many times, as the peers do; replies what the depot has of them. */
export const Carrier = actor(import.meta.url, 'Carrier', {
  init: (self) => {
    const block = self.allocate(BLOCK_BYTES);
    block.write((bytes) => bytes.set(blockOf()));
    return { block };
  },
  messages: { carry: reply({ blocks: u32, depot: ref<typeof Depot>() }, value<Arrived>()) },
  receive: {
    carry: async (self, message) => {
      const { blocks, depot } = message;
      const { block } = self.state;
      for (let number = 0; number < blocks; number++)
        await depot.tellWait.store({ number, block: block.share() });
      message.reply(await whenTaken(() => depot.ask.take()));
    },
  },
});
