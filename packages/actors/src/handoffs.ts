/**
 * Hand-offs: a short tell to an idle actor, while nobody else waits for the worker, stays in words
 * of the thread's block, and its turn follows the sender's. It meets no pool, no mailbox and no run
 * queue (as in Liedtke, "Improving IPC by kernel design", SOSP 1993: messages in registers, lazy
 * scheduling). generated/handoffs.ts makes and handles them.
 *
 * HANDOFF-1: a turn makes at most one, before it takes any slot. Before the thread takes a slot,
 *   counts credits, schedules an actor, stamps for another sender or ends the turn in another way,
 *   `close` makes it a message like all others. So no actor can tell the two apart.
 * HANDOFF-2: `close` cannot fail: when the turn began a slot was free, and an idle actor has room.
 * HANDOFF-3 (ACTORS-W1): a hand-off exists from the store of `handoffLow`, until `relayedLow` or
 *   the slot `handoffSlot` has that target. A successor makes a message of it.
 * HANDOFF-4: it is handled in words of the thread's block too, whose addresses are constants of the
 *   code. The slot in hand stays without a target, unless the handler throws, goes on after its
 *   turn or loses its worker: then `fill` makes that slot the message.
 */
import assert from 'node:assert/strict';
import { indexOfId } from './actor-id.js';
import { BYTES_MASK, BYTES_SHIFT, MESSAGE_MASK } from './form.js';
import { ActorBlock, MessageSlot, ThreadBlock } from './layouts.js';
import type { Mailboxes } from './mailbox.js';
import { FOR_HANDOFFS } from './phases.js';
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
const {
  askThread, askTicket, fromHigh, fromLow, idSequenceLow, message, next, payloadBytes, replySlot,
  toHigh, toLow,
} = MessageSlot.plain;
const {
  handoffFirst, handoffForm, handoffHigh, handoffLow, handoffSlot, inHand, relayedFirst,
  relayedForm, relayedFromHigh, relayedFromLow, relayedLow, relayedSequence, turnActor,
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

  /** Takes a slot in hand for hand-offs. False if the next would find none (HANDOFF-2). */
  enter(): boolean {
    const { words, slots, slotBase, stamp, threadBlock } = this.mail;
    const slot = slots.take();
    assert.ok(slot !== 0, 'a hand-off has a free slot (HANDOFF-2)');
    words[slotBase + slot * SLOT_WORDS + message] = FOR_HANDOFFS;
    stamp.copy(slotBase + slot * SLOT_WORDS);
    words[threadBlock + inHand] = slot;
    if (slots.stock() !== 0) return true;
    this.leave();
    return false;
  }

  /** Gives back that slot: the last hand-off is handled. */
  leave(): void {
    const { words, slotBase, threadBlock } = this.mail;
    const slot = words[threadBlock + inHand];
    words[threadBlock + relayedLow] = 0;
    words[slotBase + slot * SLOT_WORDS + message] = 0;
    this.mail.release(slot);
  }

  /** Writes the hand-off in hand, if there is one, to that slot. Returns its payload's word. */
  fill(): number {
    const { words, blocks, slotBase, threadBlock } = this.mail;
    const at = slotBase + words[threadBlock + inHand] * SLOT_WORDS;
    const low = words[threadBlock + relayedLow];
    if (low === 0) return at + PAYLOAD;
    words[at + idSequenceLow] = words[threadBlock + relayedSequence];
    words[at + fromLow] = words[threadBlock + relayedFromLow];
    words[at + fromHigh] = words[threadBlock + relayedFromHigh];
    this.write(at, relayedForm, relayedFirst);
    words[at + toHigh] = words[blocks + indexOfId(low) * BLOCK_WORDS + idHigh];
    words[at + toLow] = low;
    words[threadBlock + relayedLow] = 0;
    return at + PAYLOAD;
  }

  /**
   * Successor only, before it looks for slots: forgets a hand-off that is in hand or queued
   * already, and makes a message of the one in hand.
   */
  succeed(): void {
    const { words, slotBase, threadBlock } = this.mail;
    const low = words[threadBlock + handoffLow];
    const at = slotBase + words[threadBlock + handoffSlot] * SLOT_WORDS;
    if (low === words[threadBlock + relayedLow] || (at !== slotBase && words[at + toLow] === low))
      words[threadBlock + handoffLow] = 0;
    words[threadBlock + handoffSlot] = 0;
    this.fill();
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

  /** Writes a tell to the slot at word `at` from words of the thread, without stamp and target. */
  private write(at: number, formWord: number, payloadWord: number): void {
    const { words, threadBlock } = this.mail;
    const form = words[threadBlock + formWord];
    words[at + next] = 0;
    words[at + askThread] = 0;
    words[at + askTicket] = 0;
    words[at + replySlot] = 0;
    words[at + message] = form & MESSAGE_MASK;
    words[at + payloadBytes] = (form >> BYTES_SHIFT) & BYTES_MASK;
    words[at + PAYLOAD] = words[threadBlock + payloadWord];
    words[at + PAYLOAD + 1] = words[threadBlock + payloadWord + 1];
  }

  /** Mail of other threads that has come since is younger, and stays in the remote stack. */
  private queue(): void {
    const { mail, own } = this;
    const { words, threadBlock } = mail;
    const low = words[threadBlock + handoffLow];
    const slot = mail.slots.take();
    assert.ok(slot !== 0, 'a hand-off has a free slot (HANDOFF-2)');
    const at = mail.slotBase + slot * SLOT_WORDS;
    words[threadBlock + handoffSlot] = slot;
    mail.stamp.write(at);
    this.write(at, handoffForm, handoffFirst);
    words[at + toHigh] = words[threadBlock + handoffHigh];
    words[at + toLow] = low;
    const block = mail.blocks + indexOfId(low) * BLOCK_WORDS;
    words[block + localDebt] += 1;
    words[threadBlock + handoffLow] = 0;
    words[threadBlock + handoffSlot] = 0;
    mail.appendList(block, slot, slot);
    own[seriesLow] = low & own[seriesMask];
    own[seriesSlot] = slot;
    own[seriesWord] = words[at + message];
    if (words[block + scheduled] === 0) mail.schedule(indexOfId(low), block);
  }
}
