/**
 * A thread that tells a tracer what it does: the same thread with its ways out looked at. Its
 * senders go through `send`, step by step, instead of the generated short cut.
 */
import { actorId } from './actor-id.js';
import { keepingSender } from './continuations.js';
import type { AnyBehaviour, ExitReason } from './contract/behaviour.js';
import type { SystemEvent } from './contract/system.js';
import type { ActorTracer, TracedActor, TracedMessage } from './contract/tracing.js';
import type { Replier } from './generated/replies.js';
import { ActorBlock, MessageSlot, ThreadBlock } from './layouts.js';
import { SERIES } from './phases.js';
import { stepwiseSenders, targetsOf } from './program.js';
import type { CompiledMessage, Program } from './program.js';
import type { ActorRefObject } from './ref-object.js';
import { ownNode } from './remote/id.js';
import { POSITION } from './series.js';
import type { IdWords } from './spawn.js';
import { ActorThread } from './thread.js';
import type { ThreadParts } from './thread-parts.js';
import { Trace } from './trace.js';
import type { Placement } from './worker-threads.js';

const INLINE_WORD = MessageSlot.offset.inline / 4;
const SLOT_WORDS = MessageSlot.size / 4;
const MESSAGE_MASK = 0xffff;
/** The high word of a sequence begins with the count of the threads before (STAMP-1). */
const LIFE_SHIFT = 16;
const SEQUENCE_MASK = 2 ** LIFE_SHIFT - 1;
const LOW_RANGE = 2 ** 32;
const header = MessageSlot.plain;

type Handler = (self: unknown, message: unknown) => unknown;

/** See the file's header. */
export class TracedThread extends ActorThread {
  readonly trace: Trace;

  constructor(parts: ThreadParts, trace: Trace) {
    super(parts);
    this.trace = trace;
  }

  override send(low: number, slot: number): void {
    const message = this.trace.isOn ? this.#messageAt(this.#wordOf(slot), low) : undefined;
    super.send(low, slot);
    if (message !== undefined) this.trace.sent(message);
  }

  override replier(message: CompiledMessage): Replier {
    const reply = super.replier(message);
    return (payloadWord, result) => {
      const at = payloadWord - INLINE_WORD;
      const isWanted = this.trace.isOn && this.words[at + header.askThread] !== 0;
      const request = isWanted ? this.#messageAt(at, this.words[at + header.toLow]) : undefined;
      reply(payloadWord, result);
      if (request !== undefined) this.trace.replied(request);
    };
  }

  override spawn(behaviour: AnyBehaviour, args: unknown, placement: Placement): ActorRefObject {
    const id = super.spawn(behaviour, args, placement);
    this.trace.spawned({ behaviour: behaviour.name, ...actorId(id.low, id.high) });
    return id;
  }

  /** Tells of an exit, before the actor's id changes. */
  exited(low: number, reason: ExitReason, text: string): void {
    const high = this.words[this.blockOf(low) + ActorBlock.word.idHigh];
    this.trace.exited(this.#actor(low, high), reason, text);
  }

  protected override compile(index: number, behaviour: AnyBehaviour): Program {
    const code = keepingSender(behaviour.code, this.mail.stamp);
    const receive = Object.fromEntries(
      Object.entries(code.receive).map(([name, handler]) => [name, this.#traced(handler)]),
    );
    const program = super.compile(index, { ...behaviour, code: { ...code, receive } });
    const messages = program.messages.map((message) =>
      ({ ...message, ...stepwiseSenders(this, message.open) }));
    return { ...program, behaviour, code, messages, ...targetsOf(messages, behaviour, this) };
  }

  #traced(handler: Handler): Handler {
    const { words, mail, trace } = this;
    return (self, message) => {
      if (!trace.isOn) return handler(self, message);
      const inHand = this.#wordOf(words[mail.threadBlock + ThreadBlock.word.inHand]);
      const { low } = self as IdWords;
      return trace.handle(this.#messageAt(inHand, low), () => handler(self, message));
    };
  }

  #wordOf(slot: number): number {
    return this.mail.slotBase + slot * SLOT_WORDS;
  }

  #messageAt(at: number, low: number): TracedMessage {
    const { words } = this;
    const to = this.#actor(low, words[at + header.toHigh]);
    const program = this.programs[this.behaviourOf(low, words[at + header.toHigh])];
    const fromLow = words[at + header.fromLow];
    const sequenceHigh = words[at + header.idSequenceHigh];
    const position = (words[at + header.message] & SERIES) === 0 ? 0 : words[at + POSITION];
    const sequenceLow = (words[at + header.idSequenceLow] >>> 0) + position;
    const sequence = (sequenceHigh & SEQUENCE_MASK) * LOW_RANGE + sequenceLow;
    const thread = this.memory.slots.holder((at - this.mail.slotBase) / SLOT_WORDS);
    const life = sequenceHigh >>> LIFE_SHIFT;
    return {
      id: `${ownNode(this)}.${thread}.${life}.${sequence}`,
      message: program?.messages[words[at + header.message] & MESSAGE_MASK].name ?? 'a message',
      kind: words[at + header.askThread] === 0 ? 'tell' : 'ask',
      from: fromLow === 0 ? undefined : this.#actor(fromLow, words[at + header.fromHigh]),
      to,
    };
  }

  #actor(low: number, high: number): TracedActor {
    return { behaviour: this.behaviourName(this.behaviourOf(low, high)), ...actorId(low, high) };
  }
}

/** Who traces a thread, and which it is. */
export interface Tracing {
  readonly tracer: ActorTracer | undefined;
  /** Undefined for the main and the control thread. */
  readonly worker: number | undefined;
}

/** A thread, traced if there is a tracer. @param emit told of dead letters, and if that throws */
export function threadFor(
  parts: ThreadParts,
  { tracer, worker }: Tracing,
  emit: (event: SystemEvent) => void,
): ActorThread {
  const trace = tracer && new Trace(tracer, { worker, clock: parts.clock }, (text) =>
    emit({ kind: 'tracerFailed', worker, text }));
  const thread = trace === undefined ? new ActorThread(parts) : new TracedThread(parts, trace);
  thread.letters.onLetter = (letter) => emit({ kind: 'deadLetter', worker, ...letter });
  return thread;
}
