/**
 * Sending, as one thread sees it: slots, the two ends of a mailbox and their credits.
 *
 * MAILBOX-1 (ACTORS-O1): `owner` says whose the local list is. Every other thread, and NONE, uses
 *   the remote stack, or for a tell the owner's ring (mail-ring.ts).
 * MAILBOX-2 (ACTORS-O2): the owner moves the remote stack to the list before it appends itself,
 *   so that the order of one sender to one receiver is kept whatever thread the sender runs on.
 * MAILBOX-3 (ACTORS-O4): messages queued = localDebt + remoteDebt ≤ capacity. The local debt is
 *   the owner's and may fall an eighth of the capacity below zero before the surplus goes back to
 *   the remote end, which is that much larger: so a remote sender is refused only while half of the
 *   capacity waits. An actor's own timers and returned letters count and are never refused: they
 *   may come on top. A stand-in shares its credits otherwise (STAND-IN-4).
 * MAILBOX-4: looks at `owner`, the id and the remote stack are plain loads where a stale answer
 *   is as good: only this thread can make `owner` this thread or end that; an id that changes now
 *   could have changed a moment later; mail that a look misses is announced by NOTICE-1, or was
 *   pushed by this sender before it moved here, which the hand-over orders.
 * MAILBOX-5: the remote stack is closed when its actor ends for good and open before the next one's
 *   id is seen. So a message is either found by the actor's end or refused to its sender.
 * MAILBOX-6 (ACTORS-W1): a slot has a target from when it is complete and about to be linked until
 *   it is released. The owner keeps the newest slot of a stack in its block while it turns that
 *   round, so that its successor finds the order again.
 */
import { atomicsOf, createReturnStacks, privateWords, STACK_CLOSED } from '@ganglion/memory';
import type { ReturnStacks, SlotPoolThread, WordAtomics } from '@ganglion/memory';
import { indexOfId } from './actor-id.js';
import { compilePosts } from './generated/posts.js';
import type { Posts } from './generated/posts.js';
import { Handoffs } from './handoffs.js';
import { JumpPointers } from './jump-pointers.js';
import { ActorBlock, MessageSlot, ThreadBlock } from './layouts.js';
import { MailRing } from './mail-ring.js';
import { hasEnded, mailboxFull, slotsExhausted } from './mailbox-errors.js';
import { PrivateBlock } from './private-block.js';
import type { SystemMemory } from './memory.js';
import { Notices } from './notices.js';
import { address } from './payload-owner.js';
import { ringCells } from './ring-block.js';
import { RunQueue } from './run-queue.js';
import type { WorkerQueue } from './run-queue.js';
import { giveSerial } from './serial.js';
import { hasFollowers } from './series.js';
import { Stamp } from './stamp.js';

const BLOCK_WORDS = ActorBlock.size / 4;
const HEAD = ActorBlock.plain.mailboxHead;
const TAIL = ActorBlock.plain.mailboxTail;
const LOCAL_DEBT = ActorBlock.plain.localDebt;
const SCHEDULED = ActorBlock.plain.scheduled;
const IS_NEW = ActorBlock.plain.isNew;
const OWNER = ActorBlock.word.owner;
const REMOTE_STACK = ActorBlock.word.remoteStack;
const REMOTE_DEBT = ActorBlock.word.remoteDebt;
const RING = ActorBlock.word.ring;
const ID_LOW = ActorBlock.word.idLow;
const ID_HIGH = ActorBlock.word.idHigh;

const SLOT_WORDS = MessageSlot.size / 4;
const NEXT = MessageSlot.plain.next;
const PAYLOAD_BYTES = MessageSlot.plain.payloadBytes;
const TO_LOW = MessageSlot.plain.toLow;
const MESSAGE = MessageSlot.plain.message;
const ASK_THREAD = MessageSlot.plain.askThread;
const ASK_TICKET = MessageSlot.plain.askTicket;
const REPLY_SLOT = MessageSlot.plain.replySlot;

const THREAD_WORDS = ThreadBlock.size / 4;
const { inbox: INBOX, releasing: RELEASING } = ThreadBlock.word;
/** A mailbox's part that the owner may hold back before it returns it to the remote end. */
const BATCH_SHIFT = 3;

/**
 * The sending half of a thread. Fields are public for the scheduler and for generated code, which
 * share the hot path.
 */
export class Mailboxes {
  readonly words: Int32Array;
  /** The thread's PrivateBlock. */
  readonly own: Int32Array;
  readonly atomics: WordAtomics;
  readonly thread: number;
  readonly node: number;
  readonly slots: SlotPoolThread;
  readonly runQueue: WorkerQueue;
  readonly notices: Notices;
  readonly blocks: number;
  readonly blockCount: number;
  readonly slotBase: number;
  readonly slotCount: number;
  /** Messages that the owner's end holds without credits of the remote end. */
  readonly localHalf: number;
  /** Surplus credits that the owner may hold back. */
  readonly batch: number;
  readonly threads: number;
  readonly remoteHalf: number;
  readonly rings: number;
  readonly ringCells: number;
  /** `localHalf` of an actor that is admitted to the ring (RING-3); 0 if the thread uses none. */
  readonly ringLimit: number;
  readonly ring: MailRing;
  private readonly slotStacks: ReturnStacks;
  private readonly describe: (low: number) => string;
  readonly stamp: Stamp;
  readonly jumps: JumpPointers;
  readonly handoffs: Handoffs;
  readonly posts: Posts;

  constructor(
    memory: SystemMemory,
    thread: number,
    describe: (low: number) => string,
    runQueue?: WorkerQueue,
  ) {
    const { sections } = memory.region.plan;
    this.words = memory.region.words;
    const { word, elementWords } = sections.privateBlocks;
    const own = privateWords(this.words, word + thread * elementWords, elementWords);
    this.own = own;
    this.atomics = atomicsOf(this.words);
    this.thread = thread;
    this.node = memory.node;
    this.slots = memory.slots.thread(thread, own.subarray(PrivateBlock.plain.freeSlots));
    this.runQueue = runQueue ?? new RunQueue(memory.isWorker(thread) ? memory.blockCount : 2, own);
    this.blocks = sections.actors.word;
    this.blockCount = sections.actors.count;
    this.slotBase = sections.slots.word;
    this.slotCount = memory.slots.count;
    this.threads = sections.threads.word;
    this.batch = memory.mailboxCapacity >> BATCH_SHIFT;
    this.localHalf = (memory.mailboxCapacity >> 1) - this.batch;
    this.remoteHalf = memory.mailboxCapacity - this.localHalf;
    this.rings = sections.rings.word;
    this.ringCells = ringCells(memory.mailboxCapacity);
    this.ringLimit = memory.isWorker(thread) ? Math.max(0, this.localHalf - this.ringCells - 1) : 0;
    this.ring = new MailRing(this, memory);
    this.slotStacks = createReturnStacks(this.words, {
      link: this.slotBase + NEXT,
      strideWords: SLOT_WORDS,
    });
    this.describe = describe;
    this.jumps = new JumpPointers(own);
    const lives = this.words[this.threadBlock + ThreadBlock.word.lives];
    this.notices = new Notices(memory, thread, lives);
    this.stamp = new Stamp({ words: this.words, own, node: memory.node, lives });
    this.handoffs = new Handoffs(this);
    this.posts = compilePosts(this, {
      actorRelations: sections.actorRelations.word,
      nameHints: sections.nameHints.word,
    });
  }

  /**
   * Takes a credit and a slot and writes the header of a tell. The caller writes the payload and
   * then calls `send` without any step between that can throw.
   * @returns the slot
   */
  open(low: number, high: number, message: number, payloadBytes: number): number {
    this.handoffs.close();
    const words = this.words;
    const block = this.blocks + indexOfId(low) * BLOCK_WORDS;
    if (words[block + ID_LOW] !== low || words[block + ID_HIGH] !== high)
      throw hasEnded(this.describe(low));
    const local = words[block + OWNER] === this.thread;
    if (local) {
      this.ring.beforeCredit(block);
      if (words[block + LOCAL_DEBT] >= this.localHalf && !this.pullCredits(block))
        throw mailboxFull(this.describe(low), this.localHalf + this.remoteHalf);
      words[block + LOCAL_DEBT] += 1;
    } else this.openRemote(low, block);
    const slot = this.slots.take();
    if (slot === 0) {
      if (local) words[block + LOCAL_DEBT] -= 1;
      else this.takeBackRemote(block);
      throw slotsExhausted(this.describe(low));
    }
    const at = this.slotBase + slot * SLOT_WORDS;
    words[at + PAYLOAD_BYTES] = payloadBytes;
    words[at + MESSAGE] = message;
    words[at + ASK_THREAD] = 0;
    words[at + ASK_TICKET] = local ? 0 : this.jumps.next(low, slot);
    words[at + REPLY_SLOT] = 0;
    words[at + TO_LOW + 1] = high;
    this.stamp.write(at);
    return slot;
  }

  /**
   * A slot for the reply to an ask or for a timer's message, which is reserved before it can be
   * needed (ACTORS-O5). @throws ActorsError ACTORS_SLOTS_EXHAUSTED
   */
  reserve(low: number): number {
    this.handoffs.close();
    const slot = this.slots.take();
    if (slot === 0) throw slotsExhausted(this.describe(low));
    return slot;
  }

  /**
   * Queues an opened slot. False if the actor ended after `open` looked: its credit is back, and
   * the slot stays with the caller.
   */
  send(low: number, slot: number): boolean {
    const words = this.words;
    const index = indexOfId(low);
    const block = this.blocks + index * BLOCK_WORDS;
    if (words[block + OWNER] !== this.thread) return this.sendRemote(low, index, block, slot);
    if ((words[block + REMOTE_STACK] | words[block + RING]) !== 0) this.refill(block);
    address(words, this.slotBase + slot * SLOT_WORDS, low);
    words[this.slotBase + slot * SLOT_WORDS + NEXT] = 0;
    const tail = words[block + TAIL];
    if (tail === 0) words[block + HEAD] = slot;
    else words[this.slotBase + tail * SLOT_WORDS + NEXT] = slot;
    words[block + TAIL] = slot;
    if (words[block + SCHEDULED] === 0) this.schedule(index, block);
    return true;
  }

  /** Begins SENDING-1 with a credit of the remote end. @throws ActorsError ACTORS_MAILBOX_FULL */
  private openRemote(low: number, block: number): void {
    this.notices.enter(indexOfId(low));
    if (this.takeRemoteCredit(block)) return;
    this.notices.leave();
    throw mailboxFull(this.describe(low), this.localHalf + this.remoteHalf);
  }

  private takeBackRemote(block: number): void {
    this.atomics.add(block + REMOTE_DEBT, -1);
    this.notices.leave();
  }

  /** `send` for who has a credit of the remote end and is within SENDING-1, which this ends. */
  sendRemote(low: number, index: number, block: number, slot: number): boolean {
    this.notices.carry(slot);
    giveSerial(this, block, slot);
    address(this.words, this.slotBase + slot * SLOT_WORDS, low);
    const below = this.slotStacks.offer(block + REMOTE_STACK, slot);
    if (below === STACK_CLOSED) {
      this.words[this.slotBase + slot * SLOT_WORDS + TO_LOW] = 0;
      this.takeBackRemote(block);
      return false;
    }
    if (below === 0) this.notices.makeReady(index);
    this.notices.leave();
    return true;
  }

  /** Owner only: moves the remote stack behind the local list, and drains the ring (RING-4). */
  refill(block: number): void {
    const newest = this.atomics.load(block + REMOTE_STACK);
    if (newest > 0) {
      this.ring.beforeRefill(block, newest);
      this.posts.refill(block);
    }
    this.ring.drain();
  }

  /** Owner only, of an actor that has ended: its last mail comes to the list. Idempotent. */
  close(block: number): void {
    const newest = this.slotStacks.close(block + REMOTE_STACK);
    if (newest !== STACK_CLOSED && newest !== 0) this.posts.appendStack(block, newest);
  }

  /** Owner only: appends slots that are linked in order. */
  appendList(block: number, first: number, last: number): void {
    const words = this.words;
    const tail = words[block + TAIL];
    if (tail === 0) words[block + HEAD] = first;
    else words[this.slotBase + tail * SLOT_WORDS + NEXT] = first;
    words[block + TAIL] = last;
  }

  /** Owner only: takes the first message, or 0, in hand (SERIES-2). Gives its credit back. */
  take(block: number): number {
    const words = this.words;
    const slot = words[block + HEAD];
    if (slot === 0) return 0;
    if (!hasFollowers(this, slot)) {
      const next = words[this.slotBase + slot * SLOT_WORDS + NEXT];
      words[block + HEAD] = next;
      if (next === 0) words[block + TAIL] = 0;
    }
    const debt = words[block + LOCAL_DEBT] - 1;
    words[block + LOCAL_DEBT] = debt;
    if (debt < 0 - this.batch) this.returnCredits(block);
    return slot;
  }

  /**
   * Owner only: gives the surplus of the local end to the remote end (ACTORS-O4: at turn end and in
   * batches).
   */
  returnCredits(block: number): void {
    const surplus = 0 - this.words[block + LOCAL_DEBT];
    if (surplus <= 0) return;
    this.words[block + LOCAL_DEBT] = 0;
    this.atomics.add(block + REMOTE_DEBT, 0 - surplus);
  }

  /** Owner only: true if a message waits. */
  hasMail(block: number): boolean {
    return this.words[block + HEAD] !== 0 || this.words[block + REMOTE_STACK] !== 0;
  }

  /** Returns a handled slot. */
  release(slot: number): void {
    const words = this.words;
    const releasing = this.threadBlock + RELEASING;
    words[releasing] = slot;
    words[this.slotBase + slot * SLOT_WORDS + TO_LOW] = 0;
    this.slots.give(slot);
    words[releasing] = 0;
  }

  /** True for a message to this very actor that was not handled to its end. */
  isFor(low: number, slot: number): boolean {
    return this.words[this.slotBase + slot * SLOT_WORDS + TO_LOW] === low;
  }

  /** Owner only: puts a message back to the front. */
  putBack(block: number, slot: number): void {
    this.words[block + LOCAL_DEBT] += 1;
    const head = this.words[block + HEAD];
    if (head === slot) return; // SERIES-2
    this.words[this.slotBase + slot * SLOT_WORDS + NEXT] = head;
    this.words[block + HEAD] = slot;
    if (head === 0) this.words[block + TAIL] = slot;
  }

  /** Owner only: puts an idle actor into the run queue, a new one at its head (ACTORS-S1). */
  schedule(index: number, block: number): void {
    this.handoffs.close();
    const words = this.words;
    words[block + SCHEDULED] = 1;
    if (words[block + IS_NEW] === 0) {
      this.runQueue.push(index);
      return;
    }
    words[block + IS_NEW] = 0;
    this.runQueue.pushFirst(index);
  }

  /** Owner only: puts an actor with mail into the run queue, or leaves it idle. */
  reschedule(index: number, block: number): void {
    if (this.hasMail(block)) this.schedule(index, block);
    else this.words[block + SCHEDULED] = 0;
  }

  /** Sends a reply slot to the thread that asked. */
  pushInbox(thread: number, slot: number): void {
    this.slotStacks.push(this.threads + thread * THREAD_WORDS + INBOX, slot);
    this.notices.wake(thread);
  }

  /** This thread's replies, in order; follow with `nextSlot`. */
  takeInbox(): number {
    const inbox = this.threadBlock + INBOX;
    return this.words[inbox] === 0 ? 0 : this.slotStacks.takeInOrder(inbox);
  }

  nextSlot(slot: number): number {
    return this.slotStacks.next(slot);
  }

  get threadBlock(): number {
    return this.threads + this.thread * THREAD_WORDS;
  }

  /** How often `open` would now find a credit; cheaper than its refusal. 0 for an ended actor. */
  roomOf(low: number, high: number): number {
    this.handoffs.close();
    const { words } = this;
    const block = this.blocks + indexOfId(low) * BLOCK_WORDS;
    if (words[block + ID_LOW] !== low || words[block + ID_HIGH] !== high) return 0;
    const isOwn = words[block + OWNER] === this.thread;
    if (isOwn && words[block + RING] !== 0) this.ring.drain();
    const local = isOwn ? this.localHalf - words[block + LOCAL_DEBT] : 0;
    return Math.max(0, local + Math.max(0, this.remoteHalf - words[block + REMOTE_DEBT]));
  }

  private takeRemoteCredit(block: number): boolean {
    for (;;) {
      const debt = this.words[block + REMOTE_DEBT];
      if (debt >= this.remoteHalf) return false;
      if (this.atomics.compareExchange(block + REMOTE_DEBT, debt, debt + 1) === debt)
        return true;
    }
  }

  /** Owner only: moves credits from the remote end to its own. False if there are none. */
  private pullCredits(block: number): boolean {
    for (;;) {
      const debt = this.words[block + REMOTE_DEBT];
      const free = Math.min(this.batch || 1, this.remoteHalf - debt);
      if (free <= 0) return false;
      if (this.atomics.compareExchange(block + REMOTE_DEBT, debt, debt + free) === debt) {
        this.words[block + LOCAL_DEBT] -= free;
        return true;
      }
    }
  }
}
