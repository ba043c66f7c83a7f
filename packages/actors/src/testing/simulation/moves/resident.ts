/** The actor of a key, of a path in the tree, or of the name: it tells a watch of each turn. */
import { actor } from '../../../behaviour.js';
import type { Self } from '../../../contract/behaviour.js';
import { buffer, ref, reply, u32 } from '../../../kinds.js';
import { WANTED_ERROR } from '../member-systems.js';
import { checkBytes } from './courier.js';
import type { Numbered } from './mail-ledger.js';
import type { Life } from './place-turns.js';
import { watches } from './watch.js';

const numbered = { line: u32, number: u32 };

export const Resident = actor(import.meta.url, 'Resident', {
  init: (self, place: string): Life => {
    const { turns, process } = watches.of(self);
    return turns.begin(place, process, self.epoch);
  },
  messages: {
    take: numbered,
    carry: { ...numbered, bytes: buffer },
    /** The other may have ended, and its node too. */
    show: { ...numbered, other: ref(), sender: ref() },
    who: reply(u32),
    /** Its shard may move meanwhile (SHARD-7). */
    work: { ms: u32 },
    quit: {},
    fail: {},
  },
  receive: {
    take: (self, message) => take(self, message),
    carry: (self, message) => {
      checkBytes(watches.of(self), message);
      take(self, message);
    },
    show: (self, message) => {
      const { line, number, other, sender } = message;
      if (!other) watches.of(self).violate(`line ${line}: ${number} has lost its reference`);
      if (sender?.behaviour !== 'Courier') watches.of(self).mail.lostSender(message);
      take(self, message);
    },
    who: (self, message) => {
      watches.of(self).turns.turn(self.state);
      message.reply(self.state.number);
    },
    work: (self, { ms }) => watches.of(self).timers.sleep(ms),
    quit: (self) => self.stop(),
    fail: () => {
      throw new Error(WANTED_ERROR);
    },
  },
});

function take(self: Pick<Self<Life, never>, 'clock' | 'state'>, { line, number }: Numbered): void {
  const { turns, mail } = watches.of(self);
  turns.turn(self.state);
  mail.handled({ line, number }, self.state);
}
