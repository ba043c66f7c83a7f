import { setImmediate } from 'node:timers/promises';
import { checkArgument } from '../argument-check.js';
import type {
  Channel, Collectives, Communicator, Span, Transfer,
} from '../contract/collectives.js';
import { GpuError } from '../errors.js';
import { ELEMENT_BYTES } from '../kernel/launch-check.js';
import { checkInteger, resolveGroupOptions } from './options.js';
import type { GroupOptions } from './options.js';
import { RankSum } from './rank-sum.js';

/**
 * Collective operations as exchanges between pairs of ranks. An all-reduce is a reduce-scatter and
 * an all-gather, so each rank sends 2·(worldSize − 1) / worldSize of its span, as in a ring, and
 * every addition is ours (NUMERICS-N4).
 */

/** Polls without a pause, some milliseconds of them: a timer takes longer than most exchanges. */
const EAGER_POLLS = 1_000;
const POLL_MS = 1;
const NO_BYTES = new Uint8Array(0);

/**
 * Makes a device a rank of a group; resolves when all ranks have come.
 * @throws GpuError GPU_ARGUMENT_INVALID, GPU_OPTION_INVALID, GPU_NOT_SUPPORTED, GPU_GROUP_FAILED
 */
export async function joinGroup(
  collectives: Collectives,
  options: GroupOptions,
): Promise<Communicator> {
  checkArgument('joinGroup: collectives', collectives, 'an object');
  checkArgument('joinGroup: options', options, 'an object');
  const resolved = resolveGroupOptions(options);
  const communicator = new Rank(collectives.connect(resolved), resolved);
  await communicator.joined;
  return communicator;
}

class Rank implements Communicator {
  readonly rank: number;
  readonly worldSize: number;
  readonly joined: Promise<void>;
  readonly #channel: Channel;
  readonly #options: Required<GroupOptions>;
  readonly #sum: RankSum;
  readonly #all: readonly number[];
  readonly #others: readonly number[];
  #state: 'idle' | 'busy' | 'failed' | 'closed' = 'idle';

  constructor(channel: Channel, options: Required<GroupOptions>) {
    this.rank = options.rank;
    this.worldSize = options.worldSize;
    this.#channel = channel;
    this.#options = options;
    this.#sum = new RankSum(options.device, this.worldSize);
    this.#all = Array.from({ length: this.worldSize }, (_, rank) => rank);
    this.#others = this.#all.filter((rank) => rank !== this.rank);
    this.joined = this.#run(() => this.#done());
  }

  async send(span: Span, target: number): Promise<void> {
    this.#checkPeer('target', target);
    await this.#call(span, () => this.#exchange([{ ...span, peer: target }], []));
  }

  async receive(span: Span, source: number): Promise<void> {
    this.#checkPeer('source', source);
    await this.#call(span, () => this.#exchange([], [{ ...span, peer: source }]));
  }

  async broadcast(span: Span, root: number): Promise<void> {
    checkInteger('root', root, 0, this.worldSize - 1);
    await this.#call(span, () => root === this.rank
      ? this.#exchange(this.#others.map((peer) => ({ ...span, peer })), [])
      : this.#exchange([], [{ ...span, peer: root }]));
  }

  allGather(span: Span): Promise<void> {
    return this.#call(span, () => this.#allGather(span));
  }

  reduceScatter(span: Span): Promise<void> {
    return this.#call(span, () => this.#reduceScatter(span));
  }

  allReduce(span: Span): Promise<void> {
    return this.#call(span, async () => {
      if (this.#options.numerics === 'fast' && this.#channel.sum !== undefined) {
        this.#options.device.synchronize();
        this.#channel.sum(span);
        await this.#done();
      } else {
        await this.#reduceScatter(span);
        await this.#allGather(span);
      }
    });
  }

  close(): void {
    if (this.#state === 'closed') return;
    this.#leave();
    this.#state = 'closed';
    this.#sum.close();
  }

  #allGather(span: Span): Promise<void> {
    const own = this.#shareOf(span, this.rank);
    return this.#exchange(
      this.#others.map((peer) => ({ ...own, peer })),
      this.#others.map((peer) => this.#shareOf(span, peer)));
  }

  async #reduceScatter(span: Span): Promise<void> {
    const own = this.#shareOf(span, this.rank);
    await this.#exchange(
      this.#all.map((peer) => this.#shareOf(span, peer)),
      this.#all.map((peer) => ({ ...this.#sum.rowOf(peer, own.length), peer })));
    this.#checkMember();
    this.#sum.addInto(own);
  }

  #shareOf({ buffer, first, length }: Span, peer: number): Transfer {
    const edge = (rank: number): number => Math.ceil((rank * length) / this.worldSize);
    return { buffer, first: first + edge(peer), length: edge(peer + 1) - edge(peer), peer };
  }

  #exchange(sends: readonly Transfer[], receives: readonly Transfer[]): Promise<void> {
    this.#checkMember();
    this.#options.device.synchronize();
    this.#channel.exchange(sends.filter(hasElements), receives.filter(hasElements));
    return this.#done();
  }

  async #done(): Promise<void> {
    const { timers, timeoutMs } = this.#options;
    for (let polls = 0; !this.#channel.poll(); polls++) {
      if ((polls - EAGER_POLLS) * POLL_MS >= timeoutMs)
        throw this.#failure(`has waited ${timeoutMs} ms for the others (option timeoutMs)`);
      await (polls < EAGER_POLLS ? setImmediate() : timers.sleep(POLL_MS));
      this.#checkMember();
    }
  }

  async #call(span: Span, operation: () => Promise<void>): Promise<void> {
    this.#checkMember();
    if (this.#state === 'busy')
      throw new GpuError('GPU_LAUNCH_INVALID', `rank ${this.rank} is in a call: await that first`);
    checkArgument('span', span, 'an object');
    const { buffer, first, length } = span;
    if (![first, length].every((count) => Number.isSafeInteger(count) && count >= 0))
      throw new GpuError('GPU_SHAPE_MISMATCH', `a span of ${length} elements from ${first} on`);
    // Only the device knows its buffers: it refuses even no bytes from past an end.
    this.#options.device.read(buffer, (first + length) * ELEMENT_BYTES, NO_BYTES);
    if (hasElements(span)) await this.#run(operation);
  }

  async #run(operation: () => Promise<void>): Promise<void> {
    this.#state = 'busy';
    try {
      await operation();
      if (this.#isMember) this.#state = 'idle';
    } catch (error) {
      // The others are in a call that this rank will never finish.
      this.#leave();
      throw error;
    }
  }

  get #isMember(): boolean {
    return this.#state === 'idle' || this.#state === 'busy';
  }

  #leave(): void {
    if (!this.#isMember) return;
    this.#state = 'failed';
    this.#channel.close();
  }

  #checkMember(): void {
    if (!this.#isMember) throw this.#failure(`has ${this.#state}: make another group`);
  }

  #checkPeer(name: string, peer: number): void {
    checkInteger(name, peer, 0, this.worldSize - 1);
    if (peer === this.rank)
      throw new GpuError('GPU_OPTION_INVALID', `${name} is ${peer}, must be another rank`);
  }

  #failure(text: string): GpuError {
    const { name } = this.#options.device.info;
    const message = `rank ${this.rank} of ${this.worldSize}, on ${name}, ${text}`;
    return new GpuError('GPU_GROUP_FAILED', message);
  }
}

function hasElements({ length }: Span): boolean {
  return length > 0;
}
