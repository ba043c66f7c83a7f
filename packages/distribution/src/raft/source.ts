import type { Random } from '@ganglion/runtime/contract';

/** From question to question while nothing is waited for: less than an election takes. */
const PAUSE_TICKS = 5;
/** For an answer, until another node is asked. */
const PATIENCE_TICKS = 10;
/** Answers in a row without a leader, after which any node is asked once. */
const UNLED_MAX = 4;
/** For which a call awaits the log of one node: longer than a slow disk's commit. */
const LAG_TICKS = 20;

export interface SourceParts {
  readonly id: string;
  readonly random: Random;
  /** Ids of nodes that answer, as far as this one knows. */
  readonly contacts: () => readonly string[];
}

/**
 * Whom a node asks for the log that no leader sends it, and when: one node at a time.
 *
 * SOURCE-1: while the members know no leader, now and then any node is asked. The group may have
 *   gone on without those whom this node takes for it, and they may be asking each other.
 * SOURCE-2: an answer is waited for as long as bytes of it come. Another question would bring a
 *   copy, behind which all later answers wait. Nor does a member ask as soon as it starts, or
 *   while bytes of a leader come: that is about to bring the same.
 * SOURCE-3: bytes that turn out to be another message count for nothing. A steady flow of those
 *   would keep a lost question from being repeated.
 * SOURCE-4: who has sent all it has, and not what a call has awaited for long, may lag itself, as
 *   behind a narrow line. Another is asked then, which may be a worse one.
 */
export class Source {
  readonly #parts: SourceParts;
  #asked: string | undefined;
  #isAnswered = true;
  /** There was more than one answer could hold. */
  #hasMore = false;
  /** Since the last question was known to be on its way. */
  #ticks = PAUSE_TICKS;
  /** Since the last bytes of what may be its answer. */
  #quietTicks = Infinity;
  /** Since this node's start, or the last bytes of a leader. */
  #unfedTicks = 0;
  /** Answers since one knew a leader. */
  #unled = 0;
  /** Since the node that is asked was chosen. */
  #keptTicks = 0;

  constructor(parts: SourceParts) {
    this.#parts = parts;
  }

  tick(): void {
    this.#ticks += 1;
    this.#quietTicks += 1;
    this.#unfedTicks += 1;
    this.#keptTicks += 1;
  }

  /**
   * Whom to ask now, if it is time; the same node as long as it answers and knows a leader.
   * @param members of the group; others are asked where none of these is known, and by SOURCE-1
   * @param isWaiting there are calls that wait
   * @param awaitedTicks the age of the oldest that waits for entries, and not for the leader's word
   */
  next(members: readonly string[], isWaiting: boolean, awaitedTicks = 0): string | undefined {
    const isDue = this.#isAnswered
      ? isWaiting || this.#hasMore || this.#ticks >= PAUSE_TICKS
      : Math.min(this.#ticks, this.#quietTicks) >= PATIENCE_TICKS;
    const isEarly = this.#unfedTicks < PATIENCE_TICKS && members.includes(this.#parts.id);
    if (!isDue || isEarly) return undefined;
    const known = this.#contacts(members, isWaiting);
    const knownMembers = known.filter((id) => members.includes(id));
    const isInDoubt = this.#unled > 0 && this.#unled % UNLED_MAX === 0;
    const choice = knownMembers.length > 0 && !isInDoubt ? knownMembers : known;
    if (choice.length === 0) return undefined;
    // As of the question: the answer's own time may be that of this node's line.
    const lagTicks = Math.min(awaitedTicks, this.#keptTicks) - this.#ticks;
    const lags = !this.#hasMore && lagTicks >= LAG_TICKS;
    const isUseful = this.#isAnswered && !lags;
    const isKept = isUseful && this.#asked !== undefined && choice.includes(this.#asked);
    if (!isKept) {
      const others = choice.length > 1 ? choice.filter((id) => id !== this.#asked) : choice;
      this.#asked = others[this.#parts.random.below(others.length)];
      this.#keptTicks = 0;
    }
    this.#isAnswered = false;
    this.#ticks = 0;
    return this.#asked;
  }

  /** Bytes of a node's are coming. */
  coming(from: string, leads: boolean): void {
    if (leads) this.#unfedTicks = 0;
    if (from === this.#asked) this.#quietTicks = 0;
  }

  /** A whole message of a node's has come (SOURCE-3). */
  came(from: string): void {
    if (from === this.#asked) this.#quietTicks = Infinity;
  }

  /** What was sent before the last question is only now reaching a node, or being answered. */
  delayed(to: string): void {
    if (to === this.#asked) this.#ticks = 0;
  }

  /**
   * @param isLed whether who was asked knows a leader; if not, another may
   * @param hasMore whether it has more of the log than it has sent
   */
  answered(from: string, isLed: boolean, hasMore: boolean): void {
    if (from !== this.#asked) return;
    this.#isAnswered = true;
    this.#hasMore = hasMore;
    this.#unled = isLed ? 0 : this.#unled + 1;
    if (!isLed) this.#asked = undefined;
  }

  /** No leader tells a member of its removal: who waits for anything asks the others. */
  #contacts(members: readonly string[], isWaiting: boolean): readonly string[] {
    const { id, contacts } = this.#parts;
    const known = contacts();
    return known.length > 0 || !isWaiting ? known : members.filter((member) => member !== id);
  }
}
