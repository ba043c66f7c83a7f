/** A consensus over another: it passes calls on, and can end its own without stopping the other. */
import type {
  Committed, Consensus, ConsensusStatus, Lease, MemberChange,
} from '../contract.js';
import { DistributionError } from '../errors.js';
import { inDoubt } from '../in-doubt.js';
import { requireSignal } from '../options.js';
import { unlessStopped } from '../unless-stopped.js';
import { LeaseClaims } from './lease-claims.js';

/** See the file's header. */
export class ConsensusFacade implements Consensus {
  readonly name: string;
  protected readonly claims: LeaseClaims = new LeaseClaims();
  readonly #inner: Consensus;
  readonly #commandsFrom: Consensus['committed'];
  /** Rejects each call that waits. */
  readonly #waiting = new Set<(error: DistributionError) => void>();
  #stopped: DistributionError | undefined;
  /** What was committed at the stop. */
  #lastIndex = Infinity;
  /** Resumes each reader that waits for a command. */
  readonly #readers = new Set<() => void>();

  /** @param commandsFrom gives indices without gaps, if the other does not */
  constructor(inner: Consensus, commandsFrom?: Consensus['committed']) {
    this.name = inner.name;
    this.#inner = inner;
    this.#commandsFrom = commandsFrom ?? ((from) => inner.committed(from));
  }

  /** Calls that wait. */
  get pending(): number {
    return this.#waiting.size;
  }

  async propose(command: Uint8Array): Promise<number> {
    return this.#pass(() => this.#inner.propose(command));
  }

  async read(): Promise<void> {
    return this.#pass(() => this.#inner.read());
  }

  async *committed(from: number): AsyncGenerator<Committed, void> {
    const commands = this.#commandsFrom(from)[Symbol.asyncIterator]();
    try {
      for (let at = from, committed = 0; ; at += 1) {
        const next = commands.next();
        if (at > committed) {
          await this.#settledOrStopped(next);
          committed = Math.min(this.#lastIndex, this.#inner.status().committedIndex);
          if (this.#stopped !== undefined && at > committed) return;
        }
        const { done, value } = await next;
        if (done === true) return;
        yield value;
        at = value.index;
      }
    } finally {
      // Not awaited: after a stop it waits behind a `next`, until the other has a command.
      commands.return?.().catch(() => undefined);
    }
  }

  async lease(name: string, signal?: AbortSignal): Promise<Lease> {
    if (this.#stopped !== undefined) throw this.#stopped;
    requireSignal(signal);
    const claim = this.claims.take(name);
    try {
      return await this.#pass(() => claim.ask(this.#inner, signal), releaseLate);
    } catch (error) {
      this.claims.leave(claim);
      throw error;
    }
  }

  members(): readonly string[] {
    return this.#inner.members();
  }

  async changeMembers(change: MemberChange): Promise<void> {
    return this.#pass(() => this.#inner.changeMembers(change));
  }

  status(): ConsensusStatus {
    return this.#inner.status();
  }

  async stop(): Promise<void> {
    this.#stopped ??= new DistributionError('DISTRIBUTION_STOPPED', 'the consensus was stopped');
    this.#lastIndex = Math.min(this.#lastIndex, this.#inner.status().committedIndex);
    this.endCalls(inDoubt(this.#stopped));
    for (const resume of this.#readers) resume();
  }

  /** Rejects the calls that wait now. */
  endCalls(error: DistributionError): void {
    for (const reject of this.#waiting) reject(error);
    this.#waiting.clear();
  }

  /** Gives back a lease that a stop has overtaken on its way to the caller, and throws then. */
  protected requireWanted(lease: Lease): void {
    if (this.#stopped === undefined) return;
    releaseLate(lease);
    throw this.#stopped;
  }

  /** The same lease, whose `release` is a call like the others. */
  protected passed(lease: Lease): Lease {
    return {
      name: lease.name,
      epoch: lease.epoch,
      isHeld: () => lease.isHeld(),
      validForMs: () => lease.validForMs(),
      release: () => (this.#stopped === undefined
        ? this.#pass(() => lease.release()).catch(unlessStopped)
        : lease.release()),
    };
  }

  /** Not a race with a promise of the stop, which would keep every command until then. */
  #settledOrStopped(next: Promise<unknown>): Promise<void> {
    return new Promise((resolve) => {
      const resume = (): void => {
        this.#readers.delete(resume);
        resolve();
      };
      next.then(resume, resume);
      if (this.#stopped === undefined) this.#readers.add(resume);
      else resolve();
    });
  }

  /** @param giveBack takes what comes when nobody waits for it any more */
  async #pass<T>(
    call: () => Promise<T>,
    giveBack: (late: T) => void = () => undefined,
  ): Promise<T> {
    if (this.#stopped !== undefined) throw this.#stopped;
    return new Promise((resolve, reject) => {
      this.#waiting.add(reject);
      call().then((value) => {
        if (this.#waiting.delete(reject)) resolve(value);
        else giveBack(value);
      }, (error: unknown) => {
        this.#waiting.delete(reject);
        reject(error as Error);
      });
    });
  }
}

/** A lease that cannot be given back ends by itself. */
function releaseLate(late: Lease): void {
  late.release().catch(() => undefined);
}
