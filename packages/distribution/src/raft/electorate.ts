/**
 * What a leader knows for the choice of voters: who has answered it lately.
 *
 * ELECTORATE-1 (CLUSTER-C2): it never makes voters of whom most do not answer, such as members that
 *   were added and never started. They learn, and vote as soon as enough of them answer.
 * ELECTORATE-2: a removal that changes who votes waits until most of the new voters have answered
 *   after it was asked for. They may else be those of the group that have just died.
 */
import type { MemberChange } from '../contract.js';
import { isMajorityWithout, membersOf } from './configuration.js';
import type { Configuration, RaftMessage } from './contract.js';
import { configurationAfter, voterCount } from './members.js';
import { raftNodeDefaults } from './options.js';

const SILENT_TICKS = raftNodeDefaults.electionTicks;

/** See the file's header. */
export class Electorate {
  readonly #leader: string;
  readonly #isAlive: (id: string) => boolean;
  /** Ticks since each member's last answer, as long as they are few. */
  readonly #silences = new Map<string, number>();
  /** For which it has led the present members; until then one may not have been asked. */
  #ticks = 0;
  /** Who has answered since a removal was asked for; it begins anew when that is long ago. */
  #call: { readonly answered: Set<string>; ticks: number } | undefined;

  constructor(leader: string, isAlive: (id: string) => boolean) {
    this.#leader = leader;
    this.#isAlive = isAlive;
  }

  hear({ kind, from }: RaftMessage): void {
    if (kind !== 'heartbeatReply' && kind !== 'appended') return;
    this.#silences.set(from, 0);
    this.#call?.answered.add(from);
  }

  tick(isLeader: boolean): void {
    this.#ticks = isLeader ? this.#ticks + 1 : 0;
    if (this.#call !== undefined && ++this.#call.ticks > SILENT_TICKS) this.#call = undefined;
    for (const [id, ticks] of this.#silences) {
      if (ticks < SILENT_TICKS) this.#silences.set(id, ticks + 1);
      else this.#silences.delete(id);
    }
  }

  /** The group has other members. */
  changed(): void {
    this.#ticks = 0;
    this.#call = undefined;
  }

  /** The configuration after a change; undefined while that has to wait. */
  after(now: Configuration, change: MemberChange): Configuration | undefined {
    const next = this.#choose(now, change);
    const isEarly = isShort(next) && this.#ticks < SILENT_TICKS;
    // Whoever wants the last member to go waits for another one.
    if (isEarly || next.voters.length === 0) return undefined;
    const takesVotes = 'remove' in change && now.voters.some((id) => !next.voters.includes(id));
    return takesVotes && !this.#hasAnswered(next) ? undefined : next;
  }

  /** See ELECTORATE-2. */
  #hasAnswered(next: Configuration): boolean {
    const { answered } = (this.#call ??= { answered: new Set([this.#leader]), ticks: 0 });
    return isMajorityWithout(next, next.voters.filter((id) => !answered.has(id)));
  }

  /** A configuration with more voters, if one is due. */
  promotion(now: Configuration): Configuration | undefined {
    if (now.outgoing.length > 0 || !isShort(now)) return undefined;
    const next = this.#choose(now, undefined);
    return next.voters.length > now.voters.length ? next : undefined;
  }

  #choose(now: Configuration, change: MemberChange | undefined): Configuration {
    return configurationAfter(now, change, this.#leader, (id) =>
      this.#silences.has(id) && this.#isAlive(id));
  }
}

function isShort(configuration: Configuration): boolean {
  return configuration.voters.length < voterCount(membersOf(configuration).length);
}
