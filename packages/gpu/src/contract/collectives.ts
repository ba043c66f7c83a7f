import type { Device, DeviceBuffer } from './device.js';

/** Devices that exchange and add up their memory: each is a rank of a group. */

/** `length` elements of 4 bytes of a buffer, from element `first` on. */
export interface Span {
  readonly buffer: DeviceBuffer;
  readonly first: number;
  readonly length: number;
}

/** Names a group. Plain bytes: send them to the other ranks in any way. */
export type GroupId = Uint8Array;

/** A device's place in a group. */
export interface Membership {
  readonly group: GroupId;
  readonly device: Device;
  /** From 0; each once. */
  readonly rank: number;
  /** Ranks of the group. */
  readonly worldSize: number;
}

/**
 * One rank of a group, on the thread of its device. All ranks make the same calls in the same
 * order with spans of the same length; `send` and `receive` concern two. All work in place. Of n
 * elements, rank r's share is [⌈r·n / worldSize⌉, ⌈(r + 1)·n / worldSize⌉).
 *
 * COLLECTIVES-1: a call sees what was launched and written before it, and what comes after its
 *   promise sees the result. Until then the span is the group's. A rank has one call at a time.
 * COLLECTIVES-2 (NUMERICS-N4): sums are of f32, over a binary tree of ranks: neighbours first, one
 *   without a neighbour later. Only with `numerics: 'fast'` may `allReduce` have another order.
 * COLLECTIVES-3: every call ends. Where a rank has left, failed or is late, it rejects with
 *   GPU_GROUP_FAILED, its span holds anything, and so do later calls: make another group.
 * COLLECTIVES-4: a call with a wrong span (DEVICE-3, DEVICE-4) or rank (GPU_OPTION_INVALID) is
 *   rejected before anything moves, and the group goes on.
 */
export interface Communicator {
  readonly rank: number;
  readonly worldSize: number;
  /** May wait for the `receive` of `target`. */
  send(span: Span, target: number): Promise<void>;
  receive(span: Span, source: number): Promise<void>;
  /** Every rank gets the elements of `root`. */
  broadcast(span: Span, root: number): Promise<void>;
  /** Every rank gets each share from the rank whose it is. */
  allGather(span: Span): Promise<void>;
  /** Every rank's share becomes the sum of that share over all ranks; the rest stays. */
  reduceScatter(span: Span): Promise<void>;
  /** Every element becomes its sum over all ranks, the same bits in each. */
  allReduce(span: Span): Promise<void>;
  /** Leaves the group and ends a call that waits. Before the device is closed; idempotent. */
  close(): void;
}

/** A span that goes to, or comes from, a rank, which may be this one. It is never empty. */
export interface Transfer extends Span {
  readonly peer: number;
}

/**
 * What moves one rank's data. No call waits for another rank: one starts something, and the next
 * comes when `poll` has said that it is done. Arguments have been checked and the device is idle.
 * After it has thrown, only `close` is called.
 */
export interface Channel {
  /** Starts all at once. A peer has at most one send and one receive. */
  exchange(sends: readonly Transfer[], receives: readonly Transfer[]): void;
  /** Starts an all-reduce of f32 in an order of its own, where it has one. */
  readonly sum?: ((span: Span) => void) | undefined;
  /** Whether what was started last is done. @throws GpuError GPU_GROUP_FAILED */
  poll(): boolean;
  /** Gives up what is under way; no span is touched after. */
  close(): void;
}

/** The seam: a way to move data between devices. `collectivesConformance` tests one. */
export interface Collectives {
  /** Called by one rank. @throws GpuError GPU_NOT_SUPPORTED for a device that it cannot serve */
  createGroup(device: Device): GroupId;
  /** Starts to join, which is done when all ranks have. @throws GpuError as `createGroup` */
  connect(membership: Membership): Channel;
}
