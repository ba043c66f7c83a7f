/** Parts of a node as a stranger would write them, and an actor to place. */
import { actor, ref, reply, u32 } from '@ganglion/actors';
import { nodePart } from '@ganglion/app/node';
import { unixTransport } from '@ganglion/runtime';

/** Addresses are bare names, of sockets in one folder. */
export const named = nodePart('transport', import.meta.url, 'named', ({ folder }) => {
  const unix = unixTransport();
  return {
    name: 'named',
    frameBytesMax: unix.frameBytesMax,
    connect: (address, handler) => unix.connect(`unix:${folder}/${address}`, handler),
    listen: async (address, accept) => {
      const listener = await unix.listen(`unix:${folder}/${address}`, accept);
      return { address, refusals: listener.refusals, close: () => listener.close() };
    },
  };
});

export const abacus = nodePart('gpu', import.meta.url, 'abacus', () => ({
  gpus: [{ backend: 'abacus', name: 'oak', memoryBytes: 13, driver: 'hand' }],
  readUsage: async () => [0.25],
}));

export const Cell = actor(import.meta.url, 'Cell', {
  state: { count: u32 },
  messages: { get: reply(u32), bump: {}, divide: reply(ref()) },
  receive: {
    get: (self, message) => message.reply(self.state.count),
    bump: (self) => void (self.state.count += 1),
    divide: (self, message) => message.reply(self.spawn(Cell, { count: 2 }, { device: 'abacus' })),
  },
});
