/**
 * An actor that spawns mayflies on all nodes and does with them whatever can be done, at once and
 * in any order: it sends, asks, monitors, links, ends them, and hands them on to other keepers.
 */
import { actor } from '../../../behaviour.js';
import type { IsolateSelf } from '../../../contract/behaviour.js';
import type { ActorRef } from '../../../contract/ref.js';
import { ActorsError } from '../../../errors.js';
import { u32, value } from '../../../kinds.js';
import { anyOf } from '../member-systems.js';
import { Mayfly, nameOf } from './mayfly.js';
import { watches } from './watch.js';

export const KEEPERS = ['k0', 'k1'] as const;
/** It spawns no more while it has so many, nor takes more than twice as many. */
const KNOWN_MAX = 3;
const TELLS_MAX = 6;
const LOOKUPS_MAX = 3;

interface Introduction {
  readonly life: number;
  readonly node: string;
  readonly ref: ActorRef<typeof Mayfly>;
}

interface Known extends Introduction {
  readonly pair: number;
  /** Through the same pair (OUTGOING-4). */
  readonly twins: ActorRef<typeof Mayfly>[];
  /** Its last. */
  monitor: number | undefined;
  /** It has answered, so that its reference shares the order of others. */
  isFound: boolean;
}

interface KeeperState {
  known: Known[];
  /** The ledger's numbers, by those of the monitors and by `localId`. */
  readonly monitors: Map<number, number>;
  readonly links: Map<number, number>;
  readonly others: Map<string, ActorRef<typeof messages>>;
}

const messages = { play: { times: u32 }, meet: value<Introduction>() };

type Own = IsolateSelf<KeeperState, typeof messages>;

function meet(self: Own, introduction: Introduction): void {
  const { process, openPair } = watches.of(self);
  const pair = openPair(`${process} to ${nameOf(introduction.life)}`);
  self.state.known.push({ ...introduction, pair, twins: [], monitor: undefined, isFound: false });
}

function spawn(self: Own): void {
  const { lives, nodes } = watches.of(self);
  const [life, node] = [lives.begin(), anyOf(nodes(), self.random)];
  meet(self, { life, node, ref: self.spawn(Mayfly, life, { node }) });
}

function tell(self: Own, { ref, twins, pair }: Known): void {
  const { pairs } = watches.of(self);
  for (let left = self.random.below(TELLS_MAX); left >= 0; left--) {
    anyOf([ref, ...twins], self.random).tell.take({ pair, number: pairs.next(pair) });
    pairs.sent(pair);
  }
}

function lookUp(self: Own, known: Known): void {
  const { node, life, twins, isFound } = known;
  if (!isFound || node === watches.of(self).node || twins.length === LOOKUPS_MAX) return;
  twins.push(self.actorOn(node, nameOf(life), Mayfly));
  tell(self, known);
}

function ask(self: Own, known: Known): void {
  const { asks, lives, process } = watches.of(self);
  const { life, ref, monitor = 0 } = known;
  const before = [self.state.monitors.get(monitor), self.state.links.get(ref.localId)];
  void asks.follow(process, nameOf(life), () => ref.ask.who()).then((answer) => {
    if (answer !== life) return;
    known.isFound = true;
    for (const interest of before) if (interest !== undefined) lives.confirm(interest);
  });
}

function toggleMonitor(self: Own, known: Known): void {
  const { lives, process } = watches.of(self);
  const { monitors } = self.state;
  const { monitor = 0, life, ref } = known;
  const interest = monitors.get(monitor);
  if (interest === undefined) {
    known.monitor = self.monitor(ref);
    monitors.set(known.monitor, lives.open(process, life, 'monitor'));
    return;
  }
  self.demonitor(monitor);
  monitors.delete(monitor);
  lives.close(interest);
}

function toggleLink(self: Own, { life, ref }: Known): void {
  const { lives, process } = watches.of(self);
  const { links } = self.state;
  const interest = links.get(ref.localId);
  if (interest === undefined) {
    self.link(ref);
    links.set(ref.localId, lives.open(process, life, 'link'));
    return;
  }
  self.unlink(ref);
  links.delete(ref.localId);
  lives.close(interest);
}

function handOn(self: Own, { life, node, ref }: Known): void {
  const { others } = self.state;
  const [to, name] = [anyOf(watches.of(self).nodes(), self.random), anyOf(KEEPERS, self.random)];
  const key = `${to} ${name}`;
  if (others.get(key)?.alive !== true) others.set(key, self.actorOn(to, name, Keeper));
  others.get(key)?.tell.meet({ life, node, ref });
}

function end(self: Own, { life, ref }: Known): void {
  const how = anyOf(['quit', 'fail', 'shutdown', 'killed'] as const, self.random);
  if (how === 'quit' || how === 'fail') return ref.tell[how]();
  watches.of(self).lives.signalled(life, how);
  self.exit(ref, how);
}

const MOVES: readonly ((self: Own, known: Known) => void)[] = [
  tell, tell, tell, lookUp, ask, ask, toggleMonitor, toggleMonitor, toggleLink, toggleLink, handOn,
  handOn, end,
];

/** @param first of its moves is with this one */
function play(self: Own, times: number, first?: Known): void {
  const { state, random } = self;
  for (let move = 0; move < times; move++) {
    if (first === undefined && state.known.length < KNOWN_MAX) spawn(self);
    try {
      anyOf(MOVES, random)(self, first ?? anyOf(state.known, random));
    } catch (error) {
      // Its mailbox is full, or it has ended: the message was not taken.
      if (!(error instanceof ActorsError)) throw error;
    }
  }
  state.known = state.known.filter(({ ref }) => ref.alive);
}

export const Keeper = actor(import.meta.url, 'Keeper', {
  init: (): KeeperState =>
    ({ known: [], monitors: new Map(), links: new Map(), others: new Map() }),
  snapshot: (state): KeeperState => state,
  restore: (self, state): KeeperState => {
    watches.of(self).lives.counts.steals += 1;
    return state;
  },
  messages,
  receive: {
    play: (self, { times }): void => play(self, times),
    meet: (self, { value: introduction }): void => {
      const { known } = self.state;
      if (!introduction.ref.alive || known.length >= 2 * KNOWN_MAX) return;
      meet(self, introduction);
      play(self, 2, known.at(-1));
    },
  },
  down: (self, { monitor, reason }): void => {
    const { lives, process } = watches.of(self);
    lives.told(process, self.state.monitors.get(monitor), reason);
    self.state.monitors.delete(monitor);
  },
  exited: (self, { ref, reason }): void => {
    const { lives, process } = watches.of(self);
    lives.told(process, self.state.links.get(ref.localId), reason);
    self.state.links.delete(ref.localId);
  },
  returned: (self, { message, payload, cause }): void => {
    if (message !== 'take') return;
    const { pair, number } = payload as { readonly pair: number; readonly number: number };
    watches.of(self).pairs.returned(pair, number, cause);
  },
});
