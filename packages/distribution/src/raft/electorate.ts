/**
 * What a leader knows for the choice of voters: who has answered it lately, and has its log.
 *
 * ELECTORATE-1 (CLUSTER-C2): it never makes voters of whom most do not answer, such as members that
 *   were added and never started. They learn, and vote as soon as enough of them answer.
 * ELECTORATE-2: a removal that changes who votes waits until most of the new voters have answered
 *   after it was asked for. They may else be those of the group that have just died.
 * ELECTORATE-3: a learner counts once it has what was committed when it began to answer, or
 *   commands would wait while it catches up (Ongaro's dissertation, section 4.2.1). That mark moves
 *   only when a member is added, which may give it a vote long after that answer. Else it stays: a
 *   leader that votes alone waits for nobody, and could outrun the others for ever.
 */
import type { MemberChange } from '../contract.js';
import { isMajorityWithout, isVoter, membersOf } from './configuration.js';
import type { Configuration, RaftMessage, RaftStatus } from './contract.js';
import { configurationAfter, voterCount } from './members.js';
import { raftNodeDefaults } from './options.js';

const SILENT_TICKS = raftNodeDefaults.electionTicks;

/** See the file's header. */
export class Electorate {
  readonly #leader: string;
  readonly #isAlive: (id: string) => boolean;
  /** Ticks since each member's last answer, as long as they are few. */
  readonly #silences = new Map<string, number>();
  /** How far the log of each is known to go. */
  readonly #reached = new Map<string, number>();
  /** How far it has to go, for those that have answered lately. */
  readonly #marks = new Map<string, number>();
  #committed = 0;
  /** For which it has led the present members; until then one may not have been asked. */
  #ticks = 0;
  /** Who has answered since a removal was asked for; it begins anew when that is long ago. */
  #call: { readonly answered: Set<string>; ticks: number } | undefined;

  constructor(leader: string, isAlive: (id: string) => boolean) {
    this.#leader = leader;
    this.#isAlive = isAlive;
  }

  hear(message: RaftMessage): void {
    const { kind, from } = message;
    if (kind !== 'heartbeatReply' && kind !== 'appended') return;
    const index = kind === 'appended' ? message.index : 0;
    this.#reached.set(from, Math.max(index, this.#reached.get(from) ?? 0));
    if (!this.#silences.has(from)) this.#marks.set(from, this.#committed);
    this.#silences.set(from, 0);
    this.#call?.answered.add(from);
  }

  tick({ role, committed }: Pick<RaftStatus, 'role' | 'committed'>): void {
    this.#ticks = role === 'leader' ? this.#ticks + 1 : 0;
    if (role !== 'leader') this.#reached.clear();
    this.#committed = committed;
    if (this.#call !== undefined && ++this.#call.ticks > SILENT_TICKS) this.#call = undefined;
    for (const [id, ticks] of this.#silences) {
      if (ticks < SILENT_TICKS) this.#silences.set(id, ticks + 1);
      else for (const map of [this.#silences, this.#marks]) map.delete(id);
    }
  }

  /** The group has other members. @param latest of the log, committed or not */
  changed(latest: Configuration): void {
    const members = membersOf(latest);
    for (const id of this.#reached.keys()) if (!members.includes(id)) this.#reached.delete(id);
    this.#ticks = 0;
    this.#call = undefined;
  }

  /** The configuration after a change; undefined while that has to wait. */
  after(now: Configuration, change: MemberChange): Configuration | undefined {
    if ('add' in change) for (const id of this.#marks.keys()) this.#marks.set(id, this.#committed);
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
    const isLevel = (id: string): boolean =>
      isVoter(now, id) || (this.#reached.get(id) ?? 0) >= (this.#marks.get(id) ?? 0);
    return configurationAfter(now, change, this.#leader, (id) =>
      this.#silences.has(id) && isLevel(id) && this.#isAlive(id));
  }
}

function isShort(configuration: Configuration): boolean {
  return configuration.voters.length < voterCount(membersOf(configuration).length);
}
