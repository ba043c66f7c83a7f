/**
 * How nodes that found a cluster together agree on who does it: what each knows of the others,
 * exchanged until all know the same.
 *
 * SEEKERS-1: a node follows at most one other, of a lower id, and for good; who follows never
 *   founds. So of `expect` nodes one founds, the lowest (CLUSTER-C1), and two clusters would need
 *   twice as many.
 * SEEKERS-2: it follows one disk. Another of that id may found too, and must not count it again.
 */

/** A node without a cluster that may found one. */
export interface Seeker {
  readonly id: string;
  readonly disk: string;
  readonly address: string;
  /** The id of the node that it leaves the founding to; empty while it may still found. */
  readonly follows: string;
  readonly followsDisk: string;
}

/** Nodes that may found a cluster together, and so the seekers that one node knows. */
export const SEEKERS_MAX = 64;

/** See the file's header. */
export class Seekers {
  readonly #own: string;
  readonly #known = new Map<string, Seeker>();

  constructor(own: Seeker) {
    this.#own = own.id;
    this.#known.set(own.id, own);
  }

  get list(): readonly Seeker[] {
    return [...this.#known.values()];
  }

  /** Nodes that have left the founding to this one, itself included. */
  get followers(): number {
    return this.list.filter(({ id }) => this.#root(id) === this.#own).length;
  }

  /** The node that this one is to follow from now on, if there is a better one than itself. */
  get better(): Seeker | undefined {
    if (this.#isFollowing) return undefined;
    return this.list.filter(({ id, follows }) => follows === '' && id < this.#own)
      .toSorted((a, b) => (a.id < b.id ? -1 : 1))[0];
  }

  get #isFollowing(): boolean {
    return this.#known.get(this.#own)?.follows !== '';
  }

  /** From now on and for good, so it must be on disk before others learn of it. */
  follow({ id, disk }: Seeker): void {
    const own = this.#known.get(this.#own);
    if (own !== undefined) this.#known.set(this.#own, { ...own, follows: id, followsDisk: disk });
  }

  /** Learns what another node knows. @param sender its id: it knows best which disk it has */
  merge(seekers: readonly Seeker[], sender?: string): void {
    for (const seeker of seekers) {
      const known = this.#known.get(seeker.id);
      const isNew = known === undefined && this.#known.size < SEEKERS_MAX;
      const hasNewDisk = seeker.id === sender && known !== undefined && known.disk !== seeker.disk;
      const isLater = (known?.follows === '' || hasNewDisk) && seeker.id !== this.#own;
      if (isNew || isLater) this.#known.set(seeker.id, seeker);
    }
  }

  #root(id: string): string {
    let root = id;
    // Ids only fall along the way, whatever others claim: it ends.
    for (let next = this.#known.get(id); next !== undefined && next.follows !== '';) {
      const followed = this.#known.get(next.follows);
      if (next.follows >= root || followed?.disk !== next.followsDisk) return root;
      root = next.follows;
      next = followed;
    }
    return root;
  }
}
