import { textOf } from '@ganglion/runtime';
import type { Clock } from '@ganglion/runtime/contract';
import type { Discovery } from './discovery.js';
import { NoRecord, SEEDS_MAX } from './discovery.js';

/** From question to question. */
const INTERVAL_MS = 1_000;
/** For an answer, until it is asked for again; twice as long for each question that is open. */
const PATIENCE_MS = 10_000;

/** The addresses that discovery gave last, and those remembered, without this node's own. */
export class SeedList {
  readonly #discovery: Discovery;
  readonly #own: string;
  readonly #clock: Clock;
  #found: readonly string[] = [];
  #remembered: readonly string[] = [];
  #addresses: readonly string[] = [];
  #nextMs = 0;
  #open = 0;
  #failure = '';
  #hasNoRecord = false;

  constructor(discovery: Discovery, own: string, clock: Clock) {
    this.#discovery = discovery;
    this.#own = own;
    this.#clock = clock;
  }

  get addresses(): readonly string[] {
    return this.#addresses;
  }

  /** True if discovery gave no answer the last time. That a name has no record is one. */
  get hasFailed(): boolean {
    return this.#failure !== '' && !this.#hasNoRecord;
  }

  /** What was asked, and why it gave nothing if it failed; for messages to people. */
  get account(): string {
    return `${this.#discovery.name}${this.#failure}`;
  }

  get remembered(): readonly string[] {
    return this.#remembered;
  }

  /** True if it is remembered, and discovery has not given it. */
  isHint(address: string): boolean {
    return this.#remembered.includes(address) && !this.#found.includes(address);
  }

  /** Where members were before this start (address-book.ts); none, once it is a member itself. */
  remember(addresses: readonly string[]): void {
    this.#remembered = addresses;
    this.#merge();
  }

  /** Asks again if it is time; what it learnt before stays if there is no answer. */
  async refresh(): Promise<void> {
    if (this.#clock.monotonicMs() < this.#nextMs) return;
    this.#nextMs = this.#clock.monotonicMs() + PATIENCE_MS * 2 ** this.#open;
    this.#open += 1;
    this.#failure ||= ' (no answer yet)';
    this.#hasNoRecord = false;
    try {
      this.#found = addressesIn(await this.#discovery.find());
      this.#merge();
      this.#failure = '';
    } catch (error) {
      this.#failure = ` (${textOf(error)})`;
      this.#hasNoRecord = error instanceof NoRecord;
    }
    this.#open -= 1;
    this.#nextMs = this.#clock.monotonicMs() + INTERVAL_MS;
  }

  #merge(): void {
    this.#addresses = [...new Set([...this.#found, ...this.#remembered])]
      .filter((each) => each !== this.#own).slice(0, SEEDS_MAX);
  }
}

/** A discovery may be anybody's. */
function addressesIn(found: unknown): readonly string[] {
  if (Array.isArray(found) && found.every((each) => typeof each === 'string')) return [...found];
  throw new TypeError('it has answered with no list of addresses');
}
