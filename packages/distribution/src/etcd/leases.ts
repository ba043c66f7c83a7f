/**
 * The leases that this node holds or waits for. A claim is a key in etcd that ends with the node's
 * session; the oldest claim on a name holds the lease. Claims are numbered, so that a later holder
 * has a higher epoch.
 */
import { abortable } from '../abortable.js';
import type { Lease } from '../contract.js';
import { DistributionError } from '../errors.js';
import type { Request } from './calls.js';
import type { GroupView } from './group-view.js';
import type { Grant, Session } from './session.js';

interface Claim {
  readonly name: string;
  readonly held: (epoch: number, grant: Grant) => void;
  readonly refused: (error: DistributionError) => void;
  readonly signal?: AbortSignal | undefined;
  /** Once the group knows it. */
  epoch?: number;
  /** Under which it is held. */
  grant: Grant | undefined;
}

export interface LeasesOptions {
  readonly waitersMax: number;
  readonly view: GroupView;
  readonly session: Session;
  readonly submit: (
    request: Request,
    settle: (result: number | DistributionError) => void,
  ) => void;
  /** Releases a claim of an earlier grant, also where this node may submit nothing any more. */
  readonly withdraw: (grant: Grant, epoch: number) => void;
}

/** The lease of the group's leader, apart from those that callers name. */
const LEADER = 'leader';
const nameOf = (name: string): string => `lease ${name}`;

/** See the file's header. */
export class Leases {
  readonly #options: LeasesOptions;
  readonly #claims = new Map<number, Claim>();
  /** Those that are released, until the group knows. */
  readonly #released = new Map<number, () => void>();
  /** Epochs that the next check looks at, whatever has changed. */
  readonly #unsettled = new Set<number>();
  #isStanding = false;

  constructor(options: LeasesOptions) {
    this.#options = options;
  }

  /** Those that are held, and those that the group knows to wait. */
  get size(): number {
    return this.#claims.size;
  }

  /** Epochs of the leases whose holders count on them. */
  get held(): readonly number[] {
    return [...this.#claims]
      .filter(([, { name, grant }]) => name !== LEADER && grant?.isValid)
      .map(([epoch]) => epoch);
  }

  /** Who leads: the oldest session of all members, while etcd answers this node. */
  get leader(): string | undefined {
    const { view, session } = this.#options;
    if (session.grant?.isValid !== true) return undefined;
    const [epoch = 0] = view.claimsOn(LEADER);
    const claim = this.#claims.get(epoch);
    if (claim !== undefined && claim.grant?.isValid !== true) return undefined;
    return view.claim(epoch)?.member;
  }

  /** Stands for leader from now on; resolves when the group knows. */
  async stand(): Promise<void> {
    this.#isStanding = true;
    return new Promise((resolve, reject) => {
      const refused = (error: DistributionError): void => {
        this.#isStanding = false;
        reject(error);
      };
      this.#claim({ name: LEADER, held: () => undefined, refused, grant: undefined }, resolve);
    });
  }

  async acquire(name: string, signal: AbortSignal | undefined): Promise<Lease> {
    return abortable(signal, ({ resolve, reject: refused }) => {
      const held = (epoch: number, grant: Grant): void => resolve({
        name,
        epoch,
        isHeld: () => this.#claims.has(epoch) && grant.isValid,
        validForMs: () => (this.#claims.has(epoch) ? grant.validForMs : 0),
        release: async () => this.#release(epoch, grant),
      });
      const claim = { name: nameOf(name), held, refused, signal, grant: undefined };
      this.#claim(claim);
      return () => this.#cancel(claim);
    });
  }

  /** The view or the session has changed. Takes no time for claims that this does not concern. */
  check(): void {
    for (const epoch of this.#options.view.takeTouched()) this.#unsettled.add(epoch);
    for (const epoch of this.#unsettled) if (this.#settle(epoch)) this.#unsettled.delete(epoch);
    this.tick();
  }

  /** Stands for leader again: without a leader nothing may ever change the view. */
  tick(): void {
    if (!this.#isStanding) this.stand().catch(() => undefined); // the next tick tries again
  }

  /** Refuses those that wait; nothing is held any more. */
  end(error: DistributionError): void {
    const claims = [...this.#claims.values()];
    this.#claims.clear();
    for (const { grant, refused } of claims) if (grant === undefined) refused(error);
    for (const resolve of this.#released.values()) resolve();
    this.#released.clear();
  }

  /** False for a claim that waits for nothing but its session. */
  #settle(epoch: number): boolean {
    const { view, session: { grant } } = this.#options;
    const claim = this.#claims.get(epoch);
    const seen = view.claim(epoch);
    if (seen === undefined) {
      this.#released.get(epoch)?.();
      this.#released.delete(epoch);
    }
    if (claim === undefined) return true;
    if (seen === undefined) {
      // Its session is over. What was not held yet is claimed again.
      this.#claims.delete(epoch);
      if (claim.grant === undefined) this.#claim(claim);
      else if (claim.name === LEADER) this.#isStanding = false;
    } else if (claim.grant === undefined && view.claimsOn(claim.name)[0] === epoch) {
      if (seen.session !== grant?.id || !grant.isValid) return false;
      claim.grant = grant;
      claim.held(epoch, grant);
    }
    return true;
  }

  #claim(claim: Claim, claimed: () => void = () => undefined): void {
    const { waitersMax, submit } = this.#options;
    submit({ kind: 'claim', name: claim.name }, (result) => {
      if (typeof result !== 'number') {
        claim.refused(result);
        return;
      }
      if (claim.name !== LEADER && this.#isBeyondLimit(claim.name, result)) {
        this.#giveUp(result);
        claim.refused(new DistributionError('DISTRIBUTION_LEASE_QUEUE_FULL',
          `${waitersMax} wait for the lease, the limit is reached`));
        return;
      }
      this.#claims.set(result, claim);
      this.#unsettled.add(result);
      claim.epoch = result;
      if (claim.signal?.aborted === true) this.#cancel(claim);
      claimed();
    });
  }

  /** False for one that is held. One that is on its way is cancelled when it has arrived. */
  #cancel({ grant, epoch = 0 }: Claim): boolean {
    if (grant !== undefined) return false;
    if (this.#claims.delete(epoch)) this.#giveUp(epoch);
    return true;
  }

  #giveUp(epoch: number): void {
    this.#released.set(epoch, () => undefined);
    this.#options.submit({ kind: 'release', epoch }, () => undefined);
  }

  /** Claims that this node has given up do not count, though etcd may still have them. */
  #isBeyondLimit(name: string, epoch: number): boolean {
    const { view, waitersMax } = this.#options;
    const line = view.claimsOn(name);
    const place = line.indexOf(epoch);
    return place > waitersMax &&
      line.slice(0, place).filter((other) => !this.#released.has(other)).length > waitersMax;
  }

  async #release(epoch: number, grant: Grant): Promise<void> {
    if (!this.#claims.delete(epoch)) return;
    if (grant !== this.#options.session.grant) this.#options.withdraw(grant, epoch);
    await new Promise<void>((resolve, reject) => {
      this.#released.set(epoch, resolve);
      this.#options.submit({ kind: 'release', epoch }, (result) => {
        // A full etcd renews sessions, so there is a leader, and nothing else would end the wait.
        const isRefused = typeof result !== 'number' && result.code === 'DISTRIBUTION_ETCD_REFUSED';
        if (isRefused) reject(result);
      });
    });
  }
}
