/** An actor that ends soon, by itself unless somebody ends it before (FATES-2, -3). */
import { actor } from '../../../behaviour.js';
import { reply, u32 } from '../../../kinds.js';
import { WANTED_ERROR } from '../member-systems.js';
import { watches } from './watch.js';

const LIFE_MS_MAX = 400;

export const nameOf = (life: number): string => `mayfly ${life}`;

export const Mayfly = actor(import.meta.url, 'Mayfly', {
  init: (self, life: number): number => {
    watches.of(self).lives.turn(life);
    self.register(nameOf(life), self.ref);
    self.after(1 + self.random.below(LIFE_MS_MAX), self.ref).quit();
    return life;
  },
  snapshot: (life): number => life,
  restore: (self, life): number => {
    watches.of(self).lives.counts.steals += 1;
    return life;
  },
  messages: { take: { pair: u32, number: u32 }, who: reply(u32), quit: {}, fail: {} },
  receive: {
    take: (self, { pair, number }) => {
      const { lives, pairs } = watches.of(self);
      lives.turn(self.state);
      pairs.handled(pair, number, nameOf(self.state));
    },
    who: (self, message) => message.reply(self.state),
    quit: (self) => self.stop(),
    fail: () => {
      throw new Error(WANTED_ERROR);
    },
  },
  terminate: (self, reason) => watches.of(self).lives.terminated(self.state, reason),
});
