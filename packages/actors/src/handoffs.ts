/**
 * Hand-offs: a short tell to an idle actor, while nobody else waits for the worker, stays in words
 * of the thread's block, and its turn follows the sender's in the sender's slot. It meets no pool,
 * no mailbox and no run queue (as in Liedtke, "Improving IPC by kernel design", SOSP 1993: messages
 * in registers, lazy scheduling). generated/handoffs.ts makes and handles them.
 *
 * HANDOFF-1: a turn makes at most one, before it takes any slot. Before the thread takes a slot,
 *   counts credits, schedules an actor, stamps for another sender or ends the turn in another way,
 *   `close` makes it a message like all others. So no actor can tell the two apart.
 * HANDOFF-2: `close` cannot fail: when the turn began a slot was free, and an idle actor has room.
 * HANDOFF-3 (ACTORS-W1): a hand-off exists from the store of `handoffLow`. It is a message when the
 *   slot `handoffSlot` has that target; until then a successor makes it one.
 */
import assert from 'node:assert/strict';
import { indexOfId } from './actor-id.js';
import { ActorBlock, MessageSlot, ThreadBlock } from './layouts.js';
import type { Mailboxes } from './mailbox.js';
import { PrivateBlock } from './private-block.js';

/** The word `handoff` of the private block: whether the present turn may make one, or has. */
export const Handoff = Object.freeze({ closed: 0, open: 1, made: 2 } as const);

const BLOCK_WORDS = ActorBlock.size / 4;
const SLOT_WORDS = MessageSlot.size / 4;
const PAYLOAD = MessageSlot.offset.inline / 4;
// Read once: a struct's tables are slow objects in V8.
const { closed: CLOSED, made: MADE } = Handoff;
const { handoff: STATE, seriesLow, seriesMask, seriesSlot, seriesWord } = PrivateBlock.plain;
const { idLow, idHigh, localDebt, scheduled } = ActorBlock.plain;
const { askThread, askTicket, message, next, payloadBytes, replySlot, toHigh, toLow } =
  MessageSlot.plain;
const {
  handoffBytes, handoffFirst, handoffHigh, handoffLow, handoffMessage, handoffSecond, handoffSlot,
  inHand, turnActor,
} = ThreadBlock.plain;

/** One thread's end. */
export class Handoffs {
  private readonly mail: Mailboxes;
  private readonly own: Int32Array;

  constructor(mail: Mailboxes) {
    this.mail = mail;
    this.own = mail.own;
  }

  /** The present turn makes none from now on, and the one that it has made is queued. */
  close(): void {
    const state = this.own[STATE];
    this.own[STATE] = CLOSED;
    if (state === MADE) this.queue();
  }

  /**
   * Takes the slot in hand in which the hand-off and those that follow it are handled, and stamps
   * it. 0 if the next would find none (HANDOFF-2).
   */
  enter(): number {
    const { words, slots, slotBase, stamp, threadBlock } = this.mail;
    const slot = this.takeSlot();
    if (slots.stock() === 0) {
      this.leave(slot);
      return 0;
    }
    stamp.write(slotBase + slot * SLOT_WORDS);
    words[threadBlock + inHand] = slot;
    return slot;
  }

  /** Gives back that slot. */
  leave(slot: number): void {
    this.forgetSlot();
    this.mail.release(slot);
  }

  /** That slot is its message's from now on: the handler goes on after its turn, or has thrown. */
  forgetSlot(): void {
    this.mail.words[this.mail.threadBlock + handoffSlot] = 0;
  }

  /** Successor only, before it looks for slots: forgets a hand-off that is a message already. */
  succeed(): void {
    const { words, slotBase, threadBlock } = this.mail;
    const at = slotBase + words[threadBlock + handoffSlot] * SLOT_WORDS;
    if (at !== slotBase && words[at + toLow] === words[threadBlock + handoffLow])
      words[threadBlock + handoffLow] = 0;
    this.forgetSlot();
  }

  /** Successor only, when it has the free slots of the dead: queues the hand-off of its turn. */
  recover(): void {
    const { words, blocks, stamp, threadBlock } = this.mail;
    if (words[threadBlock + handoffLow] === 0) return;
    const sender = blocks + words[threadBlock + turnActor] * BLOCK_WORDS;
    stamp.setFrom(words[sender + idLow], words[sender + idHigh]);
    this.queue();
    stamp.setFrom(0, 0);
  }

  /** A slot for a tell, without target, form, stamp and payload. */
  private takeSlot(): number {
    const { words, slots, slotBase, threadBlock } = this.mail;
    const slot = slots.take();
    assert.ok(slot !== 0, 'a hand-off has a free slot (HANDOFF-2)');
    const at = slotBase + slot * SLOT_WORDS;
    words[threadBlock + handoffSlot] = slot;
    words[at + next] = 0;
    words[at + askThread] = 0;
    words[at + askTicket] = 0;
    words[at + replySlot] = 0;
    return slot;
  }

  /** Mail of other threads that has come since is younger, and stays in the remote stack. */
  private queue(): void {
    const { mail, own } = this;
    const { words, threadBlock } = mail;
    const low = words[threadBlock + handoffLow];
    const slot = this.takeSlot();
    const at = mail.slotBase + slot * SLOT_WORDS;
    mail.stamp.write(at);
    words[at + message] = words[threadBlock + handoffMessage];
    words[at + payloadBytes] = words[threadBlock + handoffBytes];
    words[at + PAYLOAD] = words[threadBlock + handoffFirst];
    words[at + PAYLOAD + 1] = words[threadBlock + handoffSecond];
    words[at + toHigh] = words[threadBlock + handoffHigh];
    words[at + toLow] = low;
    const block = mail.blocks + indexOfId(low) * BLOCK_WORDS;
    words[block + localDebt] += 1;
    words[threadBlock + handoffLow] = 0;
    this.forgetSlot();
    mail.appendList(block, slot, slot);
    own[seriesLow] = low & own[seriesMask];
    own[seriesSlot] = slot;
    own[seriesWord] = words[at + message];
    if (words[block + scheduled] === 0) mail.schedule(indexOfId(low), block);
  }
}
