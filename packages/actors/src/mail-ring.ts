/**
 * The mail ring of a worker: a short way for tells of other workers to those of its actors that
 * keep up with their mail. A push writes nothing of the actor, whose block stays in all caches, and
 * the worker fetches many messages at once (decision 0041). generated/ring.ts pushes and drains.
 *
 * RING-1: the ring holds mail only for actors that its worker has admitted. A sender chooses its
 *   position, and then looks at the actor. To seal the ring, the worker drains it up to the first
 *   empty position and spends that: who has looked before is drained, or fails and looks again.
 *   Before an actor moves or ends it is excluded: its word `ring` is cleared, and the ring sealed.
 * RING-2 (ACTORS-O2): a sender pushes only while the actor's remote stack is empty, and the ring is
 *   sealed before a stack is taken. So a sender's order holds over both ways.
 * RING-3 (ACTORS-O4): a push takes no credit. The owner's end of an admitted actor keeps one for
 *   each cell and one more, which is all that can come until a seal; before it would use any of
 *   them, the actor is excluded.
 * RING-4: the worker drains when it has taken anything else from other threads: a stack, a reply, a
 *   signal, an actor; and before a run of turns, and a send outside of one. So no message that
 *   follows from a tell in the ring overtakes it.
 * RING-5 (ACTORS-W1): a push is one compare-and-swap, within SENDING-1. A message is in its list
 *   before it leaves its cell, and the head goes on last.
 */
import { indexOfId } from './actor-id.js';
import { ActorBlock, MessageSlot } from './layouts.js';
import type { Mailboxes } from './mailbox.js';
import type { SystemMemory } from './memory.js';
import { PrivateBlock } from './private-block.js';
import { RingBlock } from './ring-block.js';

const BLOCK_WORDS = ActorBlock.size / 4;
const SLOT_WORDS = MessageSlot.size / 4;
const RING_WORDS = RingBlock.size / 4;
const CELLS = RingBlock.offset.cells / 4;
// Read once: a struct's tables are slow objects in V8.
const { head: HEAD } = RingBlock.word;
const { localDebt, mailboxHead, owner, ring: RING } = ActorBlock.plain;
const { askThread, message, next, toLow } = MessageSlot.plain;
const { ringLeft: LEFT } = PrivateBlock.plain;
/** Of the word `message`, without a kind of payload. */
const PLAIN_MAX = 0xffff;

/** One thread's end. The ring of a thread that is no worker stays empty. */
export class MailRing {
  private readonly memory: SystemMemory;
  private readonly mail: Mailboxes;
  private readonly words: Int32Array;
  private readonly at: number;

  constructor(mail: Mailboxes, memory: SystemMemory) {
    this.memory = memory;
    this.mail = mail;
    this.words = mail.words;
    this.at = mail.rings + mail.thread * RING_WORDS;
  }

  /** True if `drain` would find a message. */
  get hasMail(): boolean {
    return this.mail.atomics.load(this.cellAt(this.words[this.at + HEAD])) > 0;
  }

  /**
   * Before this thread takes the stack of an actor (RING-2). If the `newest` message there could
   * have come through the ring, the next ones may.
   */
  beforeRefill(block: number, newest: number): void {
    const { words, mail } = this;
    if (mail.ringLimit === 0) return;
    if (!this.isTellOfWorker(newest)) this.exclude(block);
    else if (words[block + RING] !== 0) this.seal();
    else if (this.mayAdmit(block)) words[block + RING] = mail.thread;
  }

  /** Before this thread takes a credit of its actor (RING-3). */
  beforeCredit(block: number): void {
    if (this.words[block + localDebt] >= this.mail.ringLimit) this.exclude(block);
  }

  /** Afterwards all mail of this worker's actor is in its list or its stack (RING-1). */
  exclude(block: number): void {
    if (this.words[block + RING] === 0) return;
    this.mail.atomics.store(block + RING, 0);
    this.seal();
  }

  /** Moves what is in the ring now to the lists of its actors. False if that is nothing. */
  drain(): boolean {
    if (this.words[this.cellAt(this.words[this.at + HEAD])] <= 0) return false;
    this.deliver(this.mail.posts.fetchRing());
    return true;
  }

  /** RING-1. A successor does so when the lists are in order, for a seal that was cut short. */
  seal(): void {
    this.deliver(this.mail.ringCells + 1);
  }

  /** Successor only, before it changes any list: finishes the step of RING-5 that was cut short. */
  succeed(): void {
    const { words, mail } = this;
    const head = words[this.at + HEAD];
    const cell = mail.atomics.load(this.cellAt(head));
    const isOfNextLap = (cell & 1) !== Number((head & mail.ringCells) !== 0);
    if (isOfNextLap) words[this.at + HEAD] = head + 1;
    else if (cell > 0 && this.isListed(cell >> 1)) mail.posts.passCell();
  }

  /** The slots in the ring of a thread, in no order. Those of another may be gone already. */
  slotsOf(thread: number): readonly number[] {
    const { atomics, rings, ringCells } = this.mail;
    const slots: number[] = [];
    for (let n = 0; n < ringCells; n++) {
      const cell = atomics.load(rings + thread * RING_WORDS + CELLS + n);
      if (cell > 0) slots.push(cell >> 1);
    }
    return slots;
  }

  /** How many messages for an actor are in a ring, as any thread sees them. */
  countFor(index: number): number {
    const thread = this.mail.atomics.load(this.mail.blocks + index * BLOCK_WORDS + RING);
    if (thread === 0) return 0;
    return this.slotsOf(thread).filter((slot) => this.targetOf(slot) === index).length;
  }

  private isTellOfWorker(slot: number): boolean {
    const { words, memory } = this;
    const at = this.mail.slotBase + slot * SLOT_WORDS;
    return words[at + askThread] === 0 && words[at + message] <= PLAIN_MAX &&
      memory.isWorker(memory.slots.holder(slot));
  }

  private mayAdmit(block: number): boolean {
    const { words, mail: { ringLimit, thread } } = this;
    return words[block + localDebt] < ringLimit && words[block + owner] === thread;
  }

  /** Takes so many positions. An empty one is spent, and is the last. */
  private deliver(positions: number): void {
    const { mail } = this;
    mail.handoffs.close();
    mail.own[LEFT] = positions;
    for (let index = mail.posts.drainRing(); index !== 0; index = mail.posts.drainRing())
      mail.schedule(index, mail.blocks + index * BLOCK_WORDS);
  }

  private isListed(slot: number): boolean {
    const { words, mail } = this;
    let listed = words[mail.blocks + this.targetOf(slot) * BLOCK_WORDS + mailboxHead];
    while (listed !== 0 && listed !== slot)
      listed = words[mail.slotBase + listed * SLOT_WORDS + next];
    return listed === slot;
  }

  private targetOf(slot: number): number {
    return indexOfId(this.words[this.mail.slotBase + slot * SLOT_WORDS + toLow]);
  }

  private cellAt(position: number): number {
    return this.at + CELLS + (position & (this.mail.ringCells - 1));
  }
}
