/**
 * The group as this node sees it: what the keys below the prefix say, in the order in which etcd
 * changed them. It knows no time and no network.
 *
 * Invariants: (1) when `revision` is that of the group's key, every change of its transaction and
 * of those before is seen; (2) the history has every command once, in order, whatever was seen
 * twice or missed; (3) nothing is taken of a group that was founded anew, or set back.
 */
import { DistributionError } from '../errors.js';
import { History } from '../history.js';
import type { HistoryLimits } from '../history.js';
import { FORM, GROUP, isListed } from './group-keys.js';
import type { Change, ClaimText, GroupText, Member } from './group-keys.js';

export interface Claim extends ClaimText {
  readonly epoch: number;
  readonly session: string;
}

/** A node that is in line to write. */
interface Turn {
  readonly id: string;
  /** The revision since which it is. */
  readonly place: number;
  readonly wantedMs: number;
}

/** The group's key, and when it was written. */
interface Group extends Omit<GroupText, 'ganglion'> {
  readonly revision: number;
  /** As etcd has it. */
  readonly text: string;
}

const NOBODY: Member = Object.freeze({ isMember: false, boot: '', done: 0 });
const NOTHING: Group = Object.freeze({ revision: 0, commands: 0, claims: 0, text: '' });

function groupTextOf(value: string): GroupText | undefined {
  try {
    const text = JSON.parse(value) as GroupText; // checked here
    return text.ganglion === FORM ? text : undefined;
  } catch {
    return undefined;
  }
}

/** See the file's header. */
export class GroupView {
  readonly history: History;
  readonly #prefix: string;
  readonly #members = new Map<string, Member>();
  readonly #claims = new Map<number, Claim>();
  readonly #names = new Map<string, number[]>();
  readonly #turns = new Map<string, Turn>();
  #touched = new Set<number>();
  #group = NOTHING;
  #revision = 0;

  constructor(prefix: string, limits: HistoryLimits) {
    this.#prefix = prefix;
    this.history = new History(limits);
  }

  /** Of the last change that was seen. */
  get revision(): number {
    return this.#revision;
  }

  /** Its revision is 0 before the founding. */
  get group(): Group {
    return this.#group;
  }

  /** Whether a change was missed, as by a fault of etcd before 3.4.31 and 3.5.13. */
  get hasGap(): boolean {
    return this.#group.commands > this.history.length;
  }

  member(id: string): Member {
    return this.#members.get(id) ?? NOBODY;
  }

  /** Ids of the members, in order. */
  members(): readonly string[] {
    const ids = [...this.#members].filter(([, { isMember }]) => isMember).map(([id]) => id);
    return ids.toSorted();
  }

  claim(epoch: number): Claim | undefined {
    return this.#claims.get(epoch);
  }

  /** How many there are of this epoch or an earlier one. */
  claimsThrough(epoch: number): number {
    return this.#claims.keys().reduce((count, each) => count + (each <= epoch ? 1 : 0), 0);
  }

  /** Claims on a lease: its holder's, and those that wait, in order. */
  claimsOn(name: string): readonly number[] {
    return this.#names.get(name) ?? [];
  }

  /** Epochs since the last call, among them of all claims that have ended or become the first. */
  takeTouched(): ReadonlySet<number> {
    const touched = this.#touched;
    this.#touched = new Set();
    return touched;
  }

  /** The first first. */
  line(): readonly Turn[] {
    return [...this.#turns.values()].toSorted((a, b) => a.place - b.place);
  }

  /**
   * Takes all keys that there are at a revision, sorted by name.
   * @throws DistributionError DISTRIBUTION_PREFIX_IN_USE
   */
  load(changes: readonly Change[], revision: number): void {
    const group = changes.find(({ key }) => key === GROUP);
    const isGone = changes.length > 0 || this.#group.revision > 0;
    if (group === undefined && isGone) throw this.#refusal(changes[0]?.key ?? GROUP);
    if (group !== undefined) this.#group = this.#successor(group);
    this.#members.clear();
    for (const epoch of this.#claims.keys()) this.#touched.add(epoch);
    this.#claims.clear();
    this.#names.clear();
    this.#turns.clear();
    const oldest = changes.find(({ key }) => key.startsWith('commands/') && isListed(key));
    const firstIndex = oldest === undefined ? this.#group.commands + 1 : numberOf(oldest.key);
    const { history } = this;
    if (firstIndex > history.length + 1) history.replace(firstIndex - 1, []);
    for (const change of changes) this.#take(change);
    this.#revision = revision;
  }

  /**
   * Takes what has changed since, in order: whole revisions.
   * @throws DistributionError DISTRIBUTION_PREFIX_IN_USE
   */
  apply(changes: readonly Change[]): void {
    const group = changes.find(({ key }) => key === GROUP);
    if (group !== undefined) this.#successor(group); // its commands come before it
    for (const change of changes) this.#take(change);
    const last = changes.at(-1);
    if (last !== undefined) this.#revision = last.revision;
  }

  /** What a later state of the group's key says, if it can follow what was seen. */
  #successor({ key, value, revision }: Change): Group {
    const text = value?.toString() ?? '';
    const [next, seen] = [groupTextOf(text), this.#group];
    if (next === undefined) throw this.#refusal(key);
    const { commands, claims, foundedMs = seen.foundedMs } = next;
    const isSame = foundedMs === (seen.foundedMs ?? foundedMs);
    if (isSame && revision >= seen.revision && commands >= seen.commands && claims >= seen.claims)
      return { revision, foundedMs, commands, claims, text };
    throw new DistributionError('DISTRIBUTION_PREFIX_IN_USE',
      `the group below ${this.#prefix} was ${isSame ? 'set back' : 'founded anew'}`);
  }

  #take(change: Change): void {
    const { key, value, session } = change;
    if (key === GROUP) this.#group = this.#successor(change);
    if (!isListed(key)) return;
    const [folder, name = ''] = key.split(/\/(.*)/s);
    if (folder === 'members' && value !== undefined) {
      this.#members.set(JSON.parse(name) as string, JSON.parse(value.toString()) as Member);
    } else if (folder === 'commands' && value !== undefined) {
      if (numberOf(key) === this.history.length + 1) this.history.append(value);
    } else if (folder === 'turns') {
      const id = JSON.parse(name) as string;
      if (value === undefined) this.#turns.delete(id);
      else this.#turns.set(id, { id, place: change.revision, wantedMs: Number(value.toString()) });
    } else if (folder === 'claims') {
      const epoch = numberOf(key);
      this.#touched.add(epoch);
      this.#dropClaim(epoch);
      if (value === undefined) return;
      const claim = JSON.parse(value.toString()) as ClaimText;
      this.#claims.set(epoch, { ...claim, epoch, session });
      this.#names.set(claim.name, [...this.claimsOn(claim.name), epoch]);
    }
  }

  #dropClaim(epoch: number): void {
    const claim = this.#claims.get(epoch);
    if (claim === undefined) return;
    this.#claims.delete(epoch);
    const others = this.claimsOn(claim.name).filter((each) => each !== epoch);
    if (others[0] !== undefined) this.#touched.add(others[0]);
    if (others.length === 0) this.#names.delete(claim.name);
    else this.#names.set(claim.name, others);
  }

  #refusal(key: string): DistributionError {
    return new DistributionError('DISTRIBUTION_PREFIX_IN_USE',
      `${this.#prefix}/${key} is not of a group of this version: choose a prefix of its own`);
  }
}

function numberOf(key: string): number {
  return Number(key.slice(key.indexOf('/') + 1));
}
