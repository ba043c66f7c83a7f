/**
 * Positions in shared memory as text for generated code, and the statements of a slot pool.
 *
 * PLACES-1: an index is masked with the least 2^n − 1 that no index exceeds. It changes none; V8
 *   sees from it that every address is inside the memory, and checks no sum for overflow.
 * PLACES-2: taking and giving back a slot are the first branches of SlotPoolThread.take and give,
 *   word for word; everything else is left to those.
 */
import { SlotList } from '@ganglion/memory';
import { ActorBlock, MessageSlot, ThreadBlock } from '../layouts.js';
import { SIGNAL_BITS_MASK } from '../notices.js';
import { PrivateBlock } from '../private-block.js';
import type { Mailboxes } from '../mailbox.js';

const BLOCK_WORDS = ActorBlock.size / 4;
const SLOT_WORDS = MessageSlot.size / 4;
const { next } = MessageSlot.plain;

function maskFor(highest: number): number {
  return 2 ** Math.ceil(Math.log2(highest + 1)) - 1;
}

/** The index of the actor with this id or index. */
export function indexIn(mail: Mailboxes, low: string): string {
  return `(${low} & ${maskFor(mail.blockCount - 1)})`;
}

/** The word of the block of the actor with this id or index. */
export function blockOf(mail: Mailboxes, low: string): string {
  return `(${mail.blocks} + ${indexIn(mail, low)} * ${BLOCK_WORDS})`;
}

/** The number of the first slot of what a list word or a link holds. */
export function slotIn(mail: Mailboxes, list: string): string {
  return `(${list} & ${maskFor(mail.slotCount)})`;
}

/** The word of a slot whose number went through `slotIn`. */
export function slotWord(mail: Mailboxes, slot: string): string {
  return `(${mail.slotBase} + ${slot} * ${SLOT_WORDS})`;
}

/** Takes the first slot of the list in `free`, which is not empty: `slot`, at word `at`. */
export function takeSlot(mail: Mailboxes): string {
  const { taken } = mail.slots.places;
  return `const slot = ${slotIn(mail, 'free')};
    const at = ${slotWord(mail, 'slot')};
    ${own.freeSlots} = words[at + ${next}];
    ${header.holder} = ${taken};`;
}

/** Undoes `takeSlot`, while the list is as that has left it. */
export function untakeSlot(mail: Mailboxes): string {
  return `words[at + ${next}] = ${own.freeSlots};
    ${header.holder} = ${mail.slots.places.free};
    ${own.freeSlots} = free;`;
}

/** Gives back `slot`, at word `at`, which is taken. @param full does it for a full list */
export function giveSlot(mail: Mailboxes, full: string): string {
  const { free } = mail.slots.places;
  const { slotMask, one, chunk } = SlotList;
  return `const free = ${own.freeSlots};
    if (free >= ${chunk}) ${full}
    else {
      words[at + ${next}] = free;
      ${header.holder} = ${free};
      ${own.freeSlots} = slot | ((free & ${~slotMask}) + ${one});
    }`;
}

/** The text for each word of a struct. */
function textsOf<K extends string>(
  fields: Readonly<Record<K, number>>,
  text: (word: number) => string,
): Readonly<Record<K, string>> {
  const entries = Object.entries<number>(fields).map(([name, word]) => [name, text(word)]);
  return Object.fromEntries(entries) as Record<K, string>;
}

type Texts<S extends { readonly plain: object }> = Readonly<Record<keyof S['plain'], string>>;

/** The words of the actor at `block`. */
export const actor: Texts<typeof ActorBlock> =
  textsOf(ActorBlock.plain, (word) => `words[block + ${word}]`);

/** The signals that wait for it; 0 if none does. */
export const SIGNALS: string = `(${actor.signals} & ${SIGNAL_BITS_MASK})`;

/** The words of the slot at `at`. */
export const header: Texts<typeof MessageSlot> =
  textsOf(MessageSlot.plain, (word) => `words[at + ${word}]`);

/** The words of the thread's private block, which is `own`. */
export const own: Texts<typeof PrivateBlock> =
  textsOf(PrivateBlock.plain, (word) => `own[${word}]`);

/** A word of the thread's shared block. */
export function threadWord(mail: Mailboxes, name: keyof typeof ThreadBlock.plain): string {
  return `words[${mail.threadBlock + ThreadBlock.plain[name]}]`;
}

/** What the thread's stamp has for this word of a header. */
export function stamped(word: number): string {
  return `own[${(PrivateBlock.offset.stamp - MessageSlot.offset.timestamp) / 4 + word}]`;
}
