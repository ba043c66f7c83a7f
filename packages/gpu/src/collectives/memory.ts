import type { Channel, Collectives, Membership, Transfer } from '../contract/collectives.js';
import { GpuError } from '../errors.js';
import { ELEMENT_BYTES } from '../kernel/launch-check.js';

/**
 * The reference: devices of any kinds, all on one thread, whose data go through the host. A send
 * is done when it has been received.
 */
export function memory(): Collectives {
  /** Groups that wait for a rank; a whole one is kept by its ranks alone. */
  const forming = new Map<number, Forming>();
  let groups = 0;
  return {
    createGroup: () => new Uint8Array(Float64Array.of(++groups).buffer),
    connect(membership) {
      const { group, rank, worldSize } = membership;
      const [id = 0] = group.length === 8 ? new Float64Array(Uint8Array.from(group).buffer) : [];
      if (!(id >= 1 && id <= groups))
        fail('this memory() has not made the group: all ranks need the same one');
      const found: Forming = forming.get(id) ?? { worldSize, ranks: new Map() };
      const { ranks } = found;
      if (found.worldSize !== worldSize)
        fail(`rank ${rank} has worldSize ${worldSize}, those before it have ${found.worldSize}`);
      if (ranks.has(rank)) fail(`the group has a rank ${rank} already`);
      const channel = new MemoryChannel(membership, ranks, () => {
        if (forming.get(id) === found) forming.delete(id);
      });
      ranks.set(rank, channel);
      if (ranks.size === worldSize) forming.delete(id);
      else forming.set(id, found);
      return channel;
    },
  };
}

interface Forming {
  readonly worldSize: number;
  readonly ranks: Map<number, MemoryChannel>;
}

class MemoryChannel implements Channel {
  readonly #membership: Membership;
  readonly #ranks: ReadonlyMap<number, MemoryChannel>;
  readonly #onClose: () => void;
  /** What was sent and not yet received, by target. */
  readonly #sent = new Map<number, Uint8Array>();
  #receives: readonly Transfer[] = [];
  #isClosed = false;

  constructor(of: Membership, ranks: ReadonlyMap<number, MemoryChannel>, onClose: () => void) {
    this.#membership = of;
    this.#ranks = ranks;
    this.#onClose = onClose;
  }

  exchange(sends: readonly Transfer[], receives: readonly Transfer[]): void {
    for (const { buffer, first, length, peer } of sends) {
      const bytes = new Uint8Array(length * ELEMENT_BYTES);
      this.#membership.device.read(buffer, first * ELEMENT_BYTES, bytes);
      this.#sent.set(peer, bytes);
    }
    this.#receives = receives;
  }

  poll(): boolean {
    if (this.#ranks.size < this.#membership.worldSize) {
      // Nobody joins these ranks any more once one has left.
      for (const rank of this.#ranks.keys()) this.#living(rank);
      return false;
    }
    this.#receives = this.#receives.filter((transfer) => !this.#receive(transfer));
    for (const peer of this.#sent.keys()) this.#living(peer);
    return this.#receives.length === 0 && this.#sent.size === 0;
  }

  close(): void {
    this.#isClosed = true;
    this.#onClose();
  }

  #receive({ buffer, first, length, peer }: Transfer): boolean {
    const { device, rank } = this.#membership;
    const sent = this.#living(peer).#sent;
    const bytes = sent.get(rank);
    if (bytes === undefined) return false;
    const count = bytes.length / ELEMENT_BYTES;
    if (count !== length) fail(`rank ${peer} sends ${count} elements, ${rank} receives ${length}`);
    device.write(buffer, first * ELEMENT_BYTES, bytes);
    sent.delete(rank);
    return true;
  }

  #living(rank: number): MemoryChannel {
    const peer = this.#ranks.get(rank);
    if (peer === undefined || peer.#isClosed) fail(`rank ${rank} has left the group`);
    return peer;
  }
}

function fail(message: string): never {
  throw new GpuError('GPU_GROUP_FAILED', message);
}
