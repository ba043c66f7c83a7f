/**
 * An actor that starts a second one on a node, links with it, and ends it or itself after a while.
 * They monitor each other, and who is told of the other's end follows it (BONDS-1, -2).
 */
import { actor } from '../../../behaviour.js';
import type { ActorRef } from '../../../contract/ref.js';
import { ActorsError } from '../../../errors.js';
import type { Side } from './bond-ledger.js';
import { watches } from './watch.js';

type PartnerArguments =
  | { readonly node: string; readonly lifeMs: number }
  | { readonly bond: number; readonly first: ActorRef };

/** In which a second word of the same end would come. */
const LINGER_MS = 500;

const messages = { linked: {}, part: {}, quit: {} };

interface PartnerState {
  readonly side: Side;
  readonly second?: ActorRef<typeof messages>;
}

/** To an actor that may end at any time. */
function offer(tell: () => void): void {
  try {
    tell();
  } catch (error) {
    if (!(error instanceof ActorsError && error.code === 'ACTORS_EXITED')) throw error;
  }
}

export const Partner = actor(import.meta.url, 'Partner', {
  init: (self, given: PartnerArguments): PartnerState => {
    const { bonds, process } = watches.of(self);
    if ('first' in given) {
      self.monitor(given.first);
      return { side: bonds.begin(process, given.bond) };
    }
    const side = bonds.begin(process);
    const second = self.spawn(Partner, { bond: side.bond, first: self.ref }, { node: given.node });
    self.monitor(second);
    self.link(second);
    side.isLinked = true;
    offer(() => second.tell.linked());
    self.after(given.lifeMs, self.ref).part();
    return { side, second };
  },
  messages,
  receive: {
    linked: ({ state }): void => void (state.side.isLinked = true),
    part: ({ state: { second }, random, ref }): void => {
      if (second?.alive === true) offer(() => (random.below(2) === 0 ? second : ref).tell.quit());
    },
    quit: (self): void => {
      watches.of(self).bonds.end(self.state.side);
      self.stop();
    },
  },
  down: (self, { reason }): void => {
    watches.of(self).bonds.told(self.state.side, 'down', reason);
    self.after(LINGER_MS, self.ref).quit();
  },
  exited: (self, { reason }): void =>
    watches.of(self).bonds.told(self.state.side, 'exited', reason),
});
