/**
 * Reads that wait until this node has seen what the group was when they began (CONSENSUS-3). One
 * question to etcd serves all that wait for an answer.
 */
import { DistributionError } from '../errors.js';
import type { Caller } from './gateway.js';
import { groupRevision, refusal } from './group-revision.js';
import type { GroupView } from './group-view.js';

interface Read {
  /** Of the group when the read began, once etcd has said it. */
  revision: number | undefined;
  readonly resolve: () => void;
  readonly reject: (error: DistributionError) => void;
}

export interface ReadsOptions {
  readonly prefix: string;
  readonly max: number;
  readonly gateway: Caller;
  readonly view: GroupView;
  /** etcd has less than this node has seen of it: it was wiped, or restored. */
  readonly failed: (cause: Error) => void;
}

/** See the file's header. */
export class Reads {
  readonly #options: ReadsOptions;
  #reads: Read[] = [];
  #isBusy = false;

  constructor(options: ReadsOptions) {
    this.#options = options;
  }

  /** @throws DistributionError DISTRIBUTION_READS_FULL */
  async read(): Promise<void> {
    const { max } = this.#options;
    if (this.#reads.length >= max) {
      throw new DistributionError('DISTRIBUTION_READS_FULL', `${max} reads wait for etcd`);
    }
    return new Promise((resolve, reject) => {
      this.#reads.push({ revision: undefined, resolve, reject });
      if (!this.#isBusy) void this.#ask();
    });
  }

  /** Asks again for those whose question was lost. */
  tick(): void {
    if (!this.#isBusy) void this.#ask();
  }

  /** The view has changed. */
  check(): void {
    const seen = this.#options.view.group.revision;
    const isOver = ({ revision }: Read): boolean => revision !== undefined && revision <= seen;
    const over = this.#reads.filter(isOver);
    if (over.length === 0) return;
    this.#reads = this.#reads.filter((read) => !isOver(read));
    for (const { resolve } of over) resolve();
  }

  end(error: DistributionError): void {
    for (const { reject } of this.#reads.splice(0)) reject(error);
  }

  async #ask(): Promise<void> {
    const { prefix, gateway, view, failed } = this.#options;
    const asking = this.#reads.filter(({ revision }) => revision === undefined);
    if (asking.length === 0) return;
    this.#isBusy = true;
    const answer = await groupRevision(gateway, prefix, view.group)
      .catch((cause: Error) => void failed(cause));
    this.#isBusy = false;
    if (answer === undefined || answer.kind === 'lost') return;
    if (answer.kind === 'refused') {
      const refused = new Set(asking);
      this.#reads = this.#reads.filter((read) => !refused.has(read));
      for (const { reject } of asking) reject(refusal(prefix, answer.reason));
    } else {
      for (const read of asking) read.revision = answer.body;
      this.check();
    }
    void this.#ask();
  }
}
