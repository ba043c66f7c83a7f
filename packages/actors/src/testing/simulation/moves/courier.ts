/** Sends numbered messages through the references that it is given (MAIL-1, -2). */
import { Buffer } from 'node:buffer';
import { actor } from '../../../behaviour.js';
import type { BufferAllocator, OwnedBuffer } from '../../../contract/buffers.js';
import type { ActorRef } from '../../../contract/ref.js';
import { ActorsError } from '../../../errors.js';
import { value } from '../../../kinds.js';
import { BUFFER_BYTES_MIN } from '../leaks.js';
import type { Numbered } from './mail-ledger.js';
import type { Resident } from './resident.js';
import { watches } from './watch.js';
import type { Watch } from './watch.js';

interface Errand {
  readonly place: string;
  /** Follows the place. */
  readonly to: ActorRef<typeof Resident>;
  /** The process whose reference that is: order is promised for each reference. */
  readonly of: string;
  readonly times: number;
  /** Goes with some of the messages. */
  readonly other: ActorRef;
}

interface Carried extends Numbered {
  readonly bytes: OwnedBuffer;
}

/** Of so many messages one has a buffer and one a reference. */
const KINDS = 8;
/** The least, and one that is an attachment between nodes. */
const BUFFER_BYTES = [BUFFER_BYTES_MIN, 20_000] as const;

export const Courier = actor(import.meta.url, 'Courier', {
  init: () => ({ lines: new Map<string, number>() }),
  messages: { send: value<Errand>() },
  receive: {
    send: (self, { value: errand }): void => {
      const { mail, process } = watches.of(self);
      const { place, of, times } = errand;
      const text = `${process} to ${place} of ${of}`;
      const line = self.state.lines.get(text) ?? mail.open(process, place, text);
      self.state.lines.set(text, line);
      try {
        for (let n = 0; n < times; n += 1) mail.send(line, (next) => tell(self, errand, next));
      } catch (error) {
        // Its mailbox is full, or the heap: this message was not taken.
        if (!(error instanceof ActorsError)) throw error;
      }
    },
  },
  // All that a courier tells is numbered.
  returned: (self, { message, payload, cause }): void => {
    const watch = watches.of(self);
    if (message === 'carry') checkBytes(watch, payload as Carried);
    watch.mail.returned(payload as Numbered, cause);
  },
});

/** Its buffer is as long as it was sent, and every byte is the lowest of the number. */
export function checkBytes({ violate }: Watch, { line, number, bytes }: Carried): void {
  const isWhole = bytes.read((all) => Buffer.alloc(bytesOf(number), number % 256).equals(all));
  if (!isWhole) violate(`line ${line}: the bytes of ${number} have changed`);
}

function bytesOf(number: number): number {
  return BUFFER_BYTES[number % (2 * KINDS) < KINDS ? 0 : 1];
}

function tell(
  self: BufferAllocator & { readonly ref: ActorRef }, { to, other }: Errand, next: Numbered,
): void {
  const { number } = next;
  if (number % KINDS === 1) to.tell.show({ ...next, other, sender: self.ref });
  else if (number % KINDS !== 2) to.tell.take(next);
  else {
    const bytes = self.allocate(bytesOf(number));
    try {
      bytes.write((all) => all.fill(number % 256));
      to.tell.carry({ ...next, bytes });
    } finally {
      bytes.free();
    }
  }
}
