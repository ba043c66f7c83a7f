/** The wait of a node that has a cluster until this start of it is a member, and why that fails. */
import { textOf, withoutLogin } from '@ganglion/runtime';
import { DistributionError } from '../errors.js';
import { NO_SEEDS } from './discovery.js';
import { ASK_MS, PATIENCE_MS, publicHint } from './entrance.js';
import type { ClusterNodeParts } from './node-parts.js';

/** See the file's header. */
export class Comeback {
  readonly #parts: ClusterNodeParts;
  #settle: PromiseWithResolvers<void> | undefined;
  /** Why the last connection could not be made, and the last that a port refused. */
  #failure: unknown;
  #refusal: { readonly error: DistributionError; readonly atMs: number } | undefined;
  #isBesideGroup = false;

  constructor(parts: ClusterNodeParts) {
    this.#parts = parts;
  }

  /** Until `resolve`, `reject` or `endMs`; meanwhile people are told why it takes long. */
  async wait(endMs: number): Promise<void> {
    const { clock, timers, joinMs, onWaiting } = this.#parts.options;
    const tell = (waitedMs: number): void => {
      onWaiting(this.#lateness(waitedMs).message);
      telling = timers.after(waitedMs, () => tell(2 * waitedMs));
    };
    let telling = timers.after(PATIENCE_MS, () => tell(PATIENCE_MS));
    const leftMs = Math.max(0, endMs - clock.monotonicMs());
    const limit = timers.after(leftMs, () => this.reject(this.#lateness(joinMs)));
    try {
      this.#settle = Promise.withResolvers();
      await this.#settle.promise;
    } finally {
      this.#settle = undefined;
      limit.cancel();
      telling.cancel();
    }
  }

  /** The cluster has let this start in. */
  resolve(): void {
    const settle = this.#settle;
    if (settle === undefined) return;
    this.#parts.admitted();
    if (this.#parts.options.consensus === undefined) settle.resolve();
    else this.#enterGroup().then(settle.resolve, settle.reject);
  }

  reject(error: unknown): void {
    this.#settle?.reject(error);
  }

  /** No connection could be made. That ends nothing: in an upgrade, other members may answer. */
  failed(address: string, error: unknown): void {
    this.#failure = error;
    const cause = error instanceof Error ? error.cause : undefined;
    if (!(cause instanceof DistributionError) || this.#parts.seedList.isHint(address)) return;
    const atMs = this.#parts.options.clock.monotonicMs();
    this.#refusal = { error: new DistributionError(cause.code, textOf(error)), atMs };
  }

  /** Of a consensus from outside. A node beside the group could not lead when the others go. */
  async #enterGroup(): Promise<void> {
    const { options: { id, timers }, consensus } = this.#parts;
    this.#isBesideGroup = true;
    while (this.#settle !== undefined && !consensus.members().includes(id)) {
      // The others let it in whatever its own consensus is, where its calls would wait for ever.
      if (this.#lacksGroup) await timers.sleep(ASK_MS);
      else if (await this.#askToBeAdded()) return;
    }
  }

  /** False to ask again: in etcd a node hears of no leader until that has added it. */
  async #askToBeAdded(): Promise<boolean> {
    const { options: { id, timers }, consensus } = this.#parts;
    try {
      await consensus.changeMembers({ add: id });
      return true;
    } catch (error) {
      const code = error instanceof DistributionError ? error.code : undefined;
      if (code === 'DISTRIBUTION_JOIN_REFUSED') return true; // its members are the same for good
      if (code !== 'DISTRIBUTION_NO_QUORUM') throw error;
      await timers.sleep(ASK_MS);
      return false;
    }
  }

  get #lacksGroup(): boolean {
    const { options, consensus } = this.#parts;
    return options.consensus !== undefined && consensus.members().length === 0;
  }

  #lateness(waitedMs: number): DistributionError {
    const { options, swim, seedList } = this.#parts;
    const { id, cluster, clock, discovery, publicAddress } = options;
    // One that has not come again in the second half of the wait is not what it was for.
    const refusal = this.#refusal;
    if (refusal && clock.monotonicMs() - refusal.atMs < waitedMs / 2) return refusal.error;
    if (this.#lacksGroup) {
      return new DistributionError('DISTRIBUTION_NO_QUORUM',
        `after ${waitedMs} ms the consensus of ${id} has no group of the cluster ${cluster}: ` +
        'is it the one that all its nodes have had?');
    }
    const last = this.#failure === undefined ? '' : `; last: ${textOf(this.#failure)}`;
    if (this.#isBesideGroup) {
      return new DistributionError('DISTRIBUTION_NO_QUORUM', `after ${waitedMs} ms no leader of ` +
        `the cluster ${cluster} has taken ${id} into its group${last}`);
    }
    const needed = options.consensus === undefined ? 'most' : 'one';
    const asked = discovery.name === NO_SEEDS ? 'it has no seeds' : `asked: ${seedList.account}`;
    const remembered = seedList.remembered.map(withoutLogin);
    const known = remembered.length === 0 ? '' : `; it knew members at ${remembered.join(', ')}`;
    const what = swim.activeCount > 1
      ? `the cluster ${cluster} had no leader for ${waitedMs} ms who could let ${id} join` +
        `${last}; it waits for ${needed} of the members that ran last, not for those that had left`
      : `no other member of the cluster ${cluster} has answered within ${waitedMs} ms; ` +
        `${asked}${known}${last}; the storage of ${id} belongs to that cluster, so it founds ` +
        'none, and waits for the members that ran last';
    return new DistributionError('DISTRIBUTION_NO_QUORUM', what + publicHint(publicAddress));
  }
}
