/** Actors that send each other numbered messages, and tell a witness what comes (PAIRS-1, -2). */
import { actor } from '../../behaviour.js';
import type { ActorRef } from '../../contract/ref.js';
import { ActorsError } from '../../errors.js';
import { ref, reply, u32, value } from '../../kinds.js';
import { witnessOf } from './witness.js';

export interface TalkerArguments {
  readonly witness: number;
  /** Node and start. */
  readonly process: string;
  readonly name: string;
}

/** One message of so many is a text; half of those do not fit into a slot. */
const TEXT_SHARE = 8;
const TEXT_LENGTH = 500;
/** One of so many is long: on a narrow line it takes seconds. */
const LONG_SHARE = 16 * TEXT_SHARE;
const LONG_LENGTH = 40_000;
/** One of so many goes through a second reference (OUTGOING-4). */
const SECOND_SHARE = 3;

interface Numbered {
  readonly pair: number;
  readonly number: number;
}

const messages = {
  /** Sends so many messages to who has a name on a node. */
  call: value<{ readonly node: string; readonly name: string; readonly times: number }>(),
  /** Sends so many messages to who is given. */
  meet: { other: ref(), times: u32 },
  take: { pair: u32, number: u32 },
  read: value<Numbered & { readonly text: string }>(),
  echo: reply({ number: u32 }, u32),
  quit: {},
};

type Other = ActorRef<typeof messages>;

interface Line {
  readonly other: Other;
  /** Found in the same way. Of a lookup it is a twin, if it has found the same actor. */
  readonly second: Other;
  readonly pair: number;
}

interface TalkerState extends TalkerArguments {
  readonly lines: Map<string, Line>;
}

function textOf(number: number): string {
  return 'x'.repeat((number + TEXT_SHARE) % LONG_SHARE === 0 ? LONG_LENGTH : number % TEXT_LENGTH);
}

function textOfId({ id: { node, index, generation } }: ActorRef): string {
  return `${node}/${index}/${generation}`;
}

/** Sends numbered messages to another actor, found anew if the one before has ended. */
function send(
  own: ActorRef, state: TalkerState, to: string, times: number, find: () => Other,
): void {
  const { witness, process, name, lines } = state;
  const { pairs } = witnessOf(witness);
  let line = lines.get(to);
  if (line?.other.alive !== true) {
    const other = find();
    const isOpen = (): boolean => own.alive && other.alive;
    const pair = pairs.open(process, `${process} ${name} to ${to}`, isOpen);
    line = { other, second: find(), pair };
    lines.set(to, line);
  }
  const { pair, second } = line;
  const hasTwin = second.alive && textOfId(second) === textOfId(line.other);
  try {
    for (let n = 0; n < times; n += 1) {
      const number = pairs.next(pair);
      const other = hasTwin && number % SECOND_SHARE === 0 ? second : line.other;
      if (number % TEXT_SHARE !== 0) other.tell.take({ pair, number });
      else other.tell.read({ pair, number, text: textOf(number) });
      pairs.sent(pair);
    }
  } catch (error) {
    // Its mailbox is full, or it has ended: this message was not taken.
    if (!(error instanceof ActorsError)) throw error;
  }
}

export const Talker = actor(import.meta.url, 'Talker', {
  init: (_self, given: TalkerArguments): TalkerState => ({ ...given, lines: new Map() }),
  messages,
  receive: {
    call: (self, { value: { node, name, times } }): void => {
      const find = (): Other => self.actorOn(node, name, Talker);
      send(self.ref, self.state, `${node} ${name}`, times, find);
    },
    meet: (self, { other, times }): void => {
      if (!other.alive) return;
      send(self.ref, self.state, textOfId(other), times, (): Other => other.as(Talker));
    },
    take: ({ state }, { pair, number }) => take(state, { pair, number }),
    read: ({ state }, message) => take(state, message.value),
    echo: (_self, message) => message.reply(message.number),
    quit: (self) => self.stop(),
  },
  returned: ({ state }, { payload, cause }) => {
    const { pair, number } = payload as Numbered; // all that a talker tells are numbered
    witnessOf(state.witness).pairs.returned(pair, number, cause);
  },
});

function take({ witness, process, name }: TalkerState, { pair, number }: Numbered): void {
  witnessOf(witness).pairs.handled(pair, number, `${process} ${name}`);
}
