/** A child that is restarted whenever it ends, and an actor that follows those of all nodes. */
import assert from 'node:assert/strict';
import { actor } from '../../../behaviour.js';
import type { IsolateSelf } from '../../../contract/behaviour.js';
import type { ActorRef } from '../../../contract/ref.js';
import { ActorsError } from '../../../errors.js';
import { reply, u32 } from '../../../kinds.js';
import { child, supervisor } from '../../../supervisor-spec.js';
import { anyOf, WANTED_ERROR } from '../member-systems.js';
import { watches } from './watch.js';

export const phoenixOf = (process: string): string => `phoenix ${process}`;

export const Phoenix = actor(import.meta.url, 'Phoenix', {
  init: (): void => undefined,
  messages: { who: reply(u32), quit: {}, fail: {}, die: {} },
  receive: {
    who: (self, message) => message.reply(self.ref.incarnation),
    quit: (self) => self.stop(),
    // Another's signal could end a start, which has the same number as the next.
    die: (self) => self.exit(self.ref, 'killed'),
    fail: () => {
      throw new Error(WANTED_ERROR);
    },
  },
  exited: () => undefined,
  terminate: (self, reason) => {
    const { restarts, process } = watches.of(self);
    restarts.terminated(process, self.ref.incarnation, reason);
  },
});

export const NEST = supervisor({
  maxRestarts: 1_000, withinMs: 1_000, backoff: 'none', children: [child('phoenix', Phoenix)],
});

/** With the ledger's numbers of its monitor and its link. */
interface Followed {
  readonly ref: ActorRef<typeof Phoenix>;
  readonly monitor: number;
  readonly link: number;
}

const messages = { play: { times: u32 } };

/** By process. */
type Own = IsolateSelf<Map<string, Followed>, typeof messages>;

function follow(self: Own, node: string, holder: string): Followed {
  const { restarts, process } = watches.of(self);
  const ref = self.actorOn(node, phoenixOf(holder), Phoenix);
  self.monitor(ref);
  self.link(ref);
  const [monitor, link] = (['monitor', 'link'] as const)
    .map((how) => restarts.open(process, holder, how));
  return { ref, monitor, link };
}

function ask(self: Own, { ref, monitor, link }: Followed): void {
  const { asks, restarts, process } = watches.of(self);
  const confirmations = [restarts.asking(monitor), restarts.asking(link)];
  void asks.follow(process, 'a phoenix', () => ref.ask.who()).then((incarnation) => {
    if (incarnation !== undefined) for (const confirm of confirmations) confirm(incarnation);
  });
}

const MOVES: readonly ((self: Own, followed: Followed) => void)[] = [
  ask, ask,
  (_self, { ref }) => ref.tell.quit(),
  (_self, { ref }) => ref.tell.fail(),
  (_self, { ref }) => ref.tell.die(),
];

function play(self: Own, times: number): void {
  const { nodes, processOn } = watches.of(self);
  const node = anyOf(nodes(), self.random);
  const holder = processOn(node);
  const followed = self.state.getOrInsertComputed(holder, () => follow(self, node, holder));
  try {
    for (let move = 0; move < times; move++) anyOf(MOVES, self.random)(self, followed);
  } catch (error) {
    // Its mailbox is full, or its node is lost: the message was not taken.
    if (!(error instanceof ActorsError)) throw error;
  }
}

function followedBy({ state }: Own, { localId }: ActorRef): Followed {
  const followed = state.values().find(({ ref }) => ref.localId === localId);
  assert(followed !== undefined, 'news are of an actor that it follows');
  return followed;
}

export const Follower = actor(import.meta.url, 'Follower', {
  init: () => new Map<string, Followed>(),
  messages,
  receive: { play: (self, { times }): void => play(self, times) },
  down: (self, event): void =>
    watches.of(self).restarts.told(followedBy(self, event.ref).monitor, event),
  exited: (self, event): void => {
    watches.of(self).restarts.told(followedBy(self, event.ref).link, event);
    if (event.ref.alive) self.link(event.ref);
  },
});
