/**
 * One thread of an actor system: its programs, refs, values and asks over the shared memory. The
 * main thread, the control thread and each scheduler worker have one.
 *
 * Does not own turns (worker/) nor supervision (control/).
 */
import type { Clock, Codec, Random, Timers } from '@ganglion/runtime/contract';
import { indexOfId } from './actor-id.js';
import { AskTable } from './ask-table.js';
import { createAsking } from './asking.js';
import type { Asking } from './asking.js';
import type { AnyBehaviour } from './contract/behaviour.js';
import { BehaviourDirectory } from './behaviour-directory.js';
import { ThreadBuffers } from './buffers.js';
import { DeadLetters } from './dead-letters.js';
import { DropCounts } from './drop-counts.js';
import { ActorsError, textOf } from './errors.js';
import type { Replier } from './generated/replies.js';
import type { TargetObject } from './generated/senders.js';
import type { Spawner } from './generated/spawners.js';
import type { ActorId } from './contract/ref.js';
import { ActorBlock, MessageSlot, SystemBlock, ThreadBlock } from './layouts.js';
import { importBehaviour } from './import-behaviour.js';
import { hasEnded } from './mailbox-errors.js';
import { Mailboxes } from './mailbox.js';
import { ThreadHeap } from './memory.js';
import type { SystemMemory } from './memory.js';
import { Names } from './names.js';
import { NewBlocks } from './new-blocks.js';
import { EXITED, Phase, TIMER_MESSAGE } from './phases.js';
import { compileProgram } from './program.js';
import type { CompiledMessage, Program, ProgramScope } from './program.js';
import { createRefCache } from './ref-cache.js';
import type { RefCache } from './ref-cache.js';
import { ActorRefObject } from './ref-object.js';
import { References } from './references.js';
import { idInCluster } from './remote/id.js';
import type { RefHome } from './ref-object.js';
import { Relations } from './relations.js';
import { createThreadScratch } from './scratch.js';
import { compileSpawn, nextId } from './spawn.js';
import type { ThreadParts } from './thread-parts.js';
import { ActorTimers } from './timers.js';
import { notImported, UnknownBehaviours } from './unknown-behaviours.js';
import { handleLetter } from './returned-letters.js';
import { endUnanswered, readReply, refuseRequest, replierOf } from './reply.js';
import { valueCodec } from './value-codec.js';
import { dropPayload, readValue, unsendable, writeValue } from './value-message.js';
import { WaitingTells } from './waiting-tells.js';
import type { Placement } from './worker-threads.js';

const BLOCK_WORDS = ActorBlock.size / 4;
const SLOT_WORDS = MessageSlot.size / 4;
const INLINE_WORD = MessageSlot.offset.inline / 4;
const { behaviour: BEHAVIOUR, scheduled: SCHEDULED } = ActorBlock.plain;
const { idLow: ID_LOW, idHigh: ID_HIGH, phase: PHASE } = ActorBlock.word;
const ASK_THREAD = MessageSlot.plain.askThread;
const ASK_TICKET = MessageSlot.plain.askTicket;
const REPLY_SLOT = MessageSlot.plain.replySlot;
const MESSAGE = MessageSlot.plain.message;
const LAST_TICKET = ThreadBlock.word.lastTicket;

/** See the file's header. */
export class ActorThread implements ProgramScope, RefHome {
  readonly memory: SystemMemory;
  readonly index: number;
  /** Of an actor that starts on this thread and may move. */
  readonly here: Placement;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly mail: Mailboxes;
  readonly heap: ThreadHeap;
  readonly letters: DeadLetters;
  readonly asks: AskTable<CompiledMessage>;
  readonly ask: Asking;
  /** Pending asks of actors that have snapshots, by the low word of their ids (ACTORS-O8). */
  readonly askers = new Map<number, number>();
  readonly directory: BehaviourDirectory;
  readonly names: Names;
  readonly actorTimers: ActorTimers;
  readonly waits: WaitingTells;
  readonly relations: Relations;
  readonly newBlocks: NewBlocks;
  readonly dropped: DropCounts;
  readonly references: References;
  readonly buffers: ThreadBuffers = new ThreadBuffers(this);
  readonly scratch = createThreadScratch();
  /** The time of the worker's last look at the clock; 0 outside of its passes. */
  coarseMs = 0;
  readonly askTimeoutMs: number;
  readonly codec: Codec;
  /** References that `codec` has encoded. */
  refsEncoded = 0;
  readonly words: Int32Array;
  readonly floats: Float32Array;
  readonly doubles: Float64Array;
  readonly bytes: Uint8Array;
  readonly system: object;
  /** By behaviour index; a hole is a behaviour that this thread has not imported. */
  readonly programs: (Program | undefined)[] = [];
  readonly refAt: RefCache['refAt'];
  readonly refIn: RefCache['refIn'];
  private readonly spawners: (Spawner | undefined)[] = [];
  private readonly slotBase: number;
  private readonly blocks: number;
  /** Behaviours of the refs in the value being decoded that this thread has not imported. */
  private readonly unknown = new Set<number>();
  /** Why, by behaviour. Who is given a ref of one goes on; its use is refused (UNKNOWN-1). */
  private readonly importFailures = new Map<number, string>();

  constructor(parts: ThreadParts) {
    const { memory, index, clock, timers, random, askTimeoutMs, runQueue } = parts;
    const { region } = memory;
    this.memory = memory;
    this.index = index;
    this.here = { thread: index, isPinned: false };
    this.clock = clock;
    this.timers = timers;
    this.random = random;
    this.words = region.words;
    this.floats = new Float32Array(region.buffer);
    this.doubles = region.doubles;
    this.bytes = region.bytes;
    this.system = region.buffer;
    this.mail = new Mailboxes(memory, index, (low) => this.describeId(low), runQueue);
    this.heap = new ThreadHeap(memory, index);
    this.letters = new DeadLetters(this.words, memory, index, clock);
    const lastTicket = this.words[this.mail.threadBlock + LAST_TICKET];
    this.asks = new AskTable<CompiledMessage>(
      clock,
      timers,
      {
        subject: ({ name }, low) => `${this.describe(low)}, asked for ${name},`,
        decode: (message, slot) => readReply(this, message, slot),
      },
      { lastTicket },
    );
    this.directory = new BehaviourDirectory(region);
    this.askTimeoutMs = askTimeoutMs;
    this.ask = createAsking(this);
    this.references = new References(this, parts.checks ?? 'development');
    this.slotBase = region.plan.sections.slots.word;
    this.blocks = region.plan.sections.actors.word;
    ({ refAt: this.refAt, refIn: this.refIn } = createRefCache(this, this.words));
    this.names = new Names(this);
    this.waits = new WaitingTells(this);
    this.relations = new Relations({ ...region, thread: index }, this.mail.notices);
    this.newBlocks = new NewBlocks(this.mail, memory, this.heap);
    this.dropped = new DropCounts(memory);
    this.codec = valueCodec(
      (ref) => this.encodeRef(ref),
      (payload) => this.decodeRef(payload),
    );
    this.actorTimers = new ActorTimers(this);
  }

  /** Word of an actor's block. */
  blockOf(low: number): number {
    return this.blocks + indexOfId(low) * BLOCK_WORDS;
  }

  /** The program of a behaviour object, compiled on first use. */
  programFor(behaviour: AnyBehaviour): number {
    const index = this.directory.indexOf(behaviour);
    this.programs[index] ??= this.compile(index, behaviour);
    return index;
  }

  /** Imports a behaviour's module. @throws ActorsError ACTORS_BEHAVIOUR_UNKNOWN with the cause */
  async importProgram(index: number): Promise<Program> {
    const known = this.programs[index];
    if (known !== undefined) return known;
    const { directory } = this;
    try {
      const exported = await importBehaviour(directory.at(index), directory.shapeAt(index));
      return (this.programs[index] ??= this.compile(index, exported));
    } catch (error) {
      this.importFailures.set(index, textOf(error));
      throw error;
    }
  }

  protected compile(index: number, behaviour: AnyBehaviour): Program {
    this.directory.declare(index, behaviour);
    return compileProgram(behaviour, this);
  }

  /** Spawns an unsupervised actor. Its init runs later, on its worker. */
  spawn(behaviour: AnyBehaviour, args: unknown, placement: Placement): ActorRefObject {
    const index = this.directory.indexOf(behaviour);
    return (this.spawners[index] ??= compileSpawn(this, behaviour))(args, placement);
  }

  open(low: number, high: number, message: number, payloadBytes: number): number {
    return this.mail.open(low, high, message, payloadBytes);
  }

  /** @throws ActorsError ACTORS_EXITED; the slot is given back */
  send(low: number, slot: number): void {
    if (!this.mail.send(low, slot)) throw this.takeBack(low, slot);
  }

  takeBack(low: number, slot: number): ActorsError {
    this.dropPayload(slot);
    this.mail.release(slot);
    return hasEnded(this.describeId(low));
  }

  payloadWord(slot: number): number {
    return this.slotBase + slot * SLOT_WORDS + INLINE_WORD;
  }

  openValue(low: number, high: number, message: number, given: unknown): number {
    return writeValue(this, low, given, (kind, payloadBytes) =>
      this.mail.open(low, high, message | kind, payloadBytes));
  }

  /** The next value is written over the bytes. @throws ActorsError ACTORS_VALUE_INVALID */
  encode(given: unknown, subject: () => string): Uint8Array {
    try {
      return this.codec.encodeView(given);
    } catch (cause) {
      throw unsendable(subject(), cause);
    }
  }

  /**
   * @param isView whether arrays in the value may be parts of the bytes
   * @throws UnknownBehaviours if it holds refs to behaviours that this thread has not imported
   */
  decode(encoded: Uint8Array, isView = false): unknown {
    this.unknown.clear();
    const decoded = isView ? this.codec.decodeView(encoded) : this.codec.decode(encoded);
    if (this.unknown.size > 0) throw new UnknownBehaviours([...this.unknown]);
    return decoded;
  }

  requireRef(low: number): void {
    const behaviour = this.behaviourAt(low);
    if (this.mustImport(behaviour)) throw new UnknownBehaviours([behaviour]);
  }

  /** Requires the programs of the refs in a shared state. @throws UnknownBehaviours */
  requirePrograms({ stateRefs }: Program, stateWord: number): void {
    for (let n = 0; n < stateRefs.length; n++) {
      const low = this.words[stateWord + stateRefs[n]];
      if (low !== 0) this.requireRef(low);
    }
  }

  /** Decodes a message's or reply's value. @throws UnknownBehaviours */
  readValue(slot: number, isLent = false): unknown {
    return readValue(this, slot, isLent);
  }

  /** Gives back the slot of a message that was handled, and what its payload owns. */
  finish(slot: number): void {
    const isTimer = this.words[this.slotBase + slot * SLOT_WORDS + MESSAGE] & TIMER_MESSAGE;
    if (isTimer !== 0 && this.actorTimers.keeps(slot)) return;
    this.dropPayload(slot);
    this.mail.release(slot);
  }

  /** Frees what a slot's payload owns; the slot itself stays with the caller. */
  dropPayload(slot: number): void {
    dropPayload(this, slot);
  }

  sendRequest(low: number, slot: number, ticket: number, replySlot: number): void {
    const at = this.slotBase + slot * SLOT_WORDS;
    this.words[at + ASK_THREAD] = this.index;
    this.words[at + ASK_TICKET] = ticket;
    this.words[at + REPLY_SLOT] = replySlot;
    this.send(low, slot);
  }

  replier(message: CompiledMessage): Replier {
    return replierOf(this, message);
  }

  endUnanswered(slot: number): void {
    endUnanswered(this, slot);
  }

  returned(self: unknown, slot: number): void {
    handleLetter(this, self, slot);
  }

  discard(slot: number): void {
    refuseRequest(this, slot, 'ACTORS_EXITED', 'has ended', 'waiting');
  }

  makeRef(low: number, high: number): ActorRefObject {
    return new ActorRefObject(this, low, high, this.behaviourOf(low, high));
  }

  tellTarget(low: number, high: number, behaviour: number): TargetObject {
    return this.programAt(behaviour, low).tellTarget(low, high);
  }

  askTarget(low: number, high: number, behaviour: number): TargetObject {
    return this.programAt(behaviour, low).askTarget(low, high);
  }

  isAlive(low: number, high: number): boolean {
    const block = this.blockOf(low);
    return (
      Atomics.load(this.words, block + ID_LOW) === low &&
      Atomics.load(this.words, block + ID_HIGH) === high &&
      Atomics.load(this.words, block + PHASE) !== Phase.free
    );
  }

  isRunning(low: number, high: number): boolean {
    if (Atomics.load(this.words, this.blockOf(low) + SCHEDULED) === EXITED) return false;
    const phase = Atomics.load(this.words, this.blockOf(low) + PHASE);
    return phase === Phase.running && this.isAlive(low, high);
  }

  incarnationOf(low: number, high: number): number {
    return this.isAlive(low, high)
      ? Atomics.load(this.words, this.blockOf(low) + ActorBlock.word.incarnation)
      : 0;
  }

  idOf(low: number, high: number): ActorId {
    return idInCluster(this, low, high);
  }

  behaviourOf(low: number, high: number): number {
    const block = this.blockOf(low);
    const isSame = this.words[block + ID_LOW] === low && this.words[block + ID_HIGH] === high;
    return isSame ? this.words[block + BEHAVIOUR] : -1;
  }

  behaviourName(behaviour: number): string {
    return behaviour < 0 ? 'an ended actor' : this.directory.at(behaviour).name;
  }

  isBehaviour(behaviour: number, candidate: AnyBehaviour): boolean {
    return behaviour === this.directory.indexOf(candidate);
  }

  /** The actor for people: behaviour and index. */
  describe(low: number): string {
    return `${this.behaviourName(this.behaviourAt(low))}#${indexOfId(low)}`;
  }

  /** True once `stop` has begun. */
  get stopping(): boolean {
    const { system } = this.memory.region.plan.sections;
    return Atomics.load(this.words, system.word + SystemBlock.word.stopping) !== 0;
  }

  /** As `describe`, unless the block has had another actor since. */
  private describeId(low: number): string {
    const [block, index] = [this.blockOf(low), indexOfId(low)];
    const isFree = this.words[block + ActorBlock.word.phase] === Phase.free;
    const isLast = this.words[block + ID_LOW] === (isFree ? nextId(index, low, 0).low : low);
    return isLast ? this.describe(low) : `an earlier actor #${index}`;
  }

  private mustImport(behaviour: number): boolean {
    return this.programs[behaviour] === undefined && !this.importFailures.has(behaviour);
  }

  private behaviourAt(low: number): number {
    return this.words[this.blockOf(low) + BEHAVIOUR];
  }

  /** The program of a ref. @throws ActorsError ACTORS_EXITED, ACTORS_BEHAVIOUR_UNKNOWN */
  programAt(behaviour: number, low: number): Program {
    if (behaviour < 0)
      throw new ActorsError('ACTORS_EXITED', `an actor with index ${indexOfId(low)} has ended`);
    const program = this.programs[behaviour];
    if (program !== undefined) return program;
    void this.importProgram(behaviour).catch(() => undefined);
    throw notImported(this.behaviourName(behaviour), this.importFailures.get(behaviour));
  }

  private encodeRef(ref: ActorRefObject): readonly number[] {
    if (ref.home.system !== this.system) {
      throw new ActorsError(
        'ACTORS_VALUE_INVALID',
        `${ref.behaviour}: a ref of another actor system`,
      );
    }
    this.refsEncoded += 1;
    return [ref.low, ref.high];
  }

  private decodeRef(payload: unknown): ActorRefObject {
    const [low, high] = payload as readonly [number, number];
    const behaviour = this.behaviourOf(low, high);
    if (behaviour >= 0 && this.mustImport(behaviour)) this.unknown.add(behaviour);
    return this.refAt(low, high) ?? this.makeRef(low, high);
  }
}
