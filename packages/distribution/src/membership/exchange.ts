/**
 * Anti-entropy: now and then two nodes compare the digests of their views and, where these differ,
 * push and pull the whole views in pages. So every fact reaches every node in the end, however much
 * gossip was lost, and so a node joins.
 */
import type { MemberFact, SwimMessage } from './messages.js';
import type { Roster } from './roster.js';
import { exchangeIntervalMs } from './scales.js';

export class Exchange {
  readonly #roster: Roster;
  #seeds: readonly string[] = [];
  #nextMs = 0;
  /** Until the first whole view has come, what is learnt from views is news to nobody else. */
  #joining = true;

  constructor(roster: Roster) {
    this.#roster = roster;
  }

  /** Addresses to try, from the next tick on. */
  join(seeds: readonly string[]): void {
    const own = this.#roster.options.address;
    this.#seeds = seeds.filter((seed) => seed !== own);
    this.#nextMs = 0;
  }

  /**
   * Besides a member one seed is asked, so that clusters which never met become one. Who is alone
   * asks all: most may be down.
   */
  tick(nowMs: number): void {
    if (nowMs < this.#nextMs) return;
    const { view, random, options } = this.#roster;
    const isAlone = view.activeCount === 1;
    this.#nextMs = nowMs + (isAlone
      ? options.probeIntervalMs
      : exchangeIntervalMs(options.exchangeIntervalMs, view.activeCount));
    const [member] = view.pick(1, random, (candidate) => this.#roster.isOther(candidate));
    const addresses = new Set<string>();
    if (member !== undefined) addresses.add(view.address(member));
    if (isAlone) for (const seed of this.#seeds) addresses.add(seed);
    else if (this.#seeds.length > 0) addresses.add(this.#seeds[random.below(this.#seeds.length)]);
    for (const address of addresses) {
      this.#roster.sendFacts(address, { kind: 'digest', digest: view.digest }, []);
    }
  }

  compare(digest: number, to: string): void {
    if (digest !== this.#roster.view.digest) this.#sendView(to, true);
  }

  receive(page: SwimMessage & { readonly kind: 'view' }, nowMs: number): void {
    for (const fact of page.updates) this.#roster.learn(fact, nowMs, !this.#joining);
    if (!page.last) return;
    this.#joining = false;
    if (page.answer && page.digest !== this.#roster.view.digest) {
      this.#sendView(page.from.address, false);
    }
  }

  #sendView(to: string, answer: boolean): void {
    const { view, options } = this.#roster;
    const { digest } = view;
    let page: MemberFact[] = [];
    let left = view.size;
    for (const member of view.members()) {
      page.push(view.fact(member));
      left -= 1;
      if (page.length < options.pageMax && left > 0) continue;
      this.#roster.sendFacts(to, { kind: 'view', digest, last: left === 0, answer }, page);
      page = [];
    }
  }
}
