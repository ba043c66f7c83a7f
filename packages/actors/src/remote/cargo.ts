/**
 * What a slot carries, on its way into a frame and out of one. Of a message with a buffer, the
 * frame's payload is the buffer, and its rest begins with the fields.
 */
import type { MessageShape } from '../behaviour-shape.js';
import { INLINE_BYTES } from '../limits.js';
import type { ActorThread } from '../thread.js';
import { blockIn, nameBlock, payloadIn } from '../value-message.js';
import type { Attachments } from './attachments.js';
import type { Border, Carried, Crossing } from './border.js';
import type { Peer } from './peer.js';

const NOTHING = new Uint8Array(0);

/** Payload and rest of a frame; a large payload is the attachment instead. */
export interface Leaving extends Crossing {
  readonly attachment: Uint8Array | undefined;
}

/** What a slot is to have in itself, and in a block of the heap. Either may be empty. */
export interface Entering {
  readonly inline: Uint8Array;
  readonly large: Uint8Array;
}

/** Of a letter whose payload cannot be read here. */
export const NO_CARGO: Entering = Object.freeze({ inline: NOTHING, large: NOTHING });

/** See the file's header. */
export class Cargo {
  readonly #thread: ActorThread;
  readonly #border: Border;
  readonly #attachments: Attachments;

  constructor(thread: ActorThread, border: Border, attachments: Attachments) {
    this.#thread = thread;
    this.#border = border;
    this.#attachments = attachments;
  }

  /** Parts of the slot, to be sent before it is given back. An attachment has left it. */
  leave(peer: Peer, carried: Carried, slot: number): Leaving {
    // A letter has lost the buffer that its handler had passed on.
    const isBare = hasBuffer(carried) && blockIn(this.#thread, slot) === 0;
    const given = isBare ? NOTHING : payloadIn(this.#thread, slot);
    const { payload, rest } = hasBuffer(carried)
      ? { payload: given, rest: this.#leaveFields(peer, carried, slot) }
      : this.#border.leave(peer, carried, given);
    const attachment = payload === given ? this.#attachments.lend(slot) : undefined;
    return { payload: attachment === undefined ? payload : NOTHING, rest, attachment };
  }

  /** @throws as `Border.enter` does */
  enter(peer: Peer | undefined, carried: Carried, frame: Crossing): Entering {
    if (!hasBuffer(carried)) {
      const bytes = this.#border.enter(peer, carried, frame);
      if (bytes.length <= INLINE_BYTES) return { inline: bytes, large: NOTHING };
      return { inline: NOTHING, large: bytes };
    }
    const { payload, rest } = frame;
    const { bytes, refs } = carried;
    if (bytes > INLINE_BYTES || rest.length !== bytes + 4 * refs.length)
      throw new RangeError(`${rest.length} bytes are not the fields beside its buffer`);
    const fields = { payload: rest.subarray(0, bytes), rest: rest.subarray(bytes) };
    return { inline: this.#border.enter(peer, carried, fields), large: payload };
  }

  /** @param block as `Attachments.blockFor` has given it for the large part */
  write(slot: number, { inline, large }: Entering, block: number): void {
    const thread = this.#thread;
    thread.bytes.set(inline, thread.payloadWord(slot) * 4);
    if (block !== 0) nameBlock(thread, slot, block, large.length);
  }

  #leaveFields(peer: Peer, carried: MessageShape, slot: number): Uint8Array {
    const at = this.#thread.payloadWord(slot) * 4;
    const fields = this.#thread.bytes.subarray(at, at + carried.bytes);
    const { payload, rest } = this.#border.leave(peer, carried, fields);
    return rest.length === 0 ? payload : Buffer.concat([payload, rest]);
  }
}

function hasBuffer(carried: Carried): carried is MessageShape {
  return carried.hasBuffer === true;
}
