/** Takes what pumps send; a slow one needs time for each message. */
import { actor } from '../../../behaviour.js';
import type { Self } from '../../../contract/behaviour.js';
import { buffer, reply, u32 } from '../../../kinds.js';
import { watches } from './watch.js';

export type SinkName = 'slow' | 'idle';

export interface Drop {
  readonly pair: number;
  readonly number: number;
}

const drop = { pair: u32, number: u32 };

export const Sink = actor(import.meta.url, 'Sink', {
  init: (_self, name: SinkName) => ({ name }),
  messages: { take: drop, carry: { ...drop, bytes: buffer }, answer: reply(u32) },
  receive: {
    take: (self, message) => take(self, message),
    carry: (self, message) => {
      const { pair, number, bytes } = message;
      const isWhole = bytes.read((all) => all[0] === number % 256 && all.at(-1) === number % 256);
      if (!isWhole) watches.of(self).violate(`pair ${pair}: the bytes of ${number} have changed`);
      return take(self, message);
    },
    answer: (_self, message) => message.reply(1),
  },
});

function take(
  self: Pick<Self<{ readonly name: SinkName }, never>, 'clock' | 'state'>, { pair, number }: Drop,
): Promise<void> | undefined {
  const { pairs, process, work } = watches.of(self);
  const { name } = self.state;
  pairs.handled(pair, number, `${process} ${name}`);
  return name === 'slow' ? work(pair) : undefined;
}
