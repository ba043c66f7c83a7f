/**
 * What a leader knows of one follower's log, and what it may send there.
 *
 * PROGRESS-1: the follower's log equals the leader's up to `match`, which is below `next`.
 * PROGRESS-2: a follower is probed with one message at a time until it has taken one, then it is
 *   streamed to, up to a bound. Whatever is lost shows when it answers a heartbeat or refuses.
 * PROGRESS-3: nothing is taken for lost until a heartbeat that was sent after it has been answered.
 *   Until then it may be on its way, and copies would make a slow link slower.
 */

/** See the file's header. */
export class FollowerProgress {
  match = 0;
  next: number;
  /** It was told that everything up to here is committed. */
  told = 0;
  /** Whether it has answered since the leader last counted. */
  isActive = true;
  /** Higher than that of the followers which were heard before it. */
  heard = 0;
  #mode: 'probe' | 'stream' | 'snapshot' = 'probe';
  /** Of the heartbeats behind its last message, and the last that it has answered. */
  #awaitedRound = 0;
  #answeredRound = 0;
  /** A message is due although there may be no new entry. */
  #isDue = true;
  #isPaused = false;
  /** Last indices of the messages that it has not answered, ascending. */
  #inflight: number[] = [];
  readonly #inflightMax: number;

  constructor(next: number, inflightMax: number) {
    this.next = next;
    this.#inflightMax = inflightMax;
  }

  /** Whether to send it a message now. @param last the leader's last index */
  wants(last: number): boolean {
    const isFree = !this.#isPaused && this.#inflight.length < this.#inflightMax;
    return isFree && (this.#isDue || this.next <= last);
  }

  /**
   * Records a message of the entries from `next` to `last`, which may be none.
   * @param round of the heartbeats from now on, above that of all before
   */
  sent(last: number, round: number): void {
    this.#awaitedRound = round;
    this.#isDue = false;
    if (this.#mode !== 'stream') this.#isPaused = true;
    else if (last >= this.next) {
      this.#inflight.push(last);
      this.next = last + 1;
    }
  }

  /** @param round as of `sent` */
  sentSnapshot(round: number): void {
    this.#awaitedRound = round;
    this.#mode = 'snapshot';
    this.#isDue = false;
    this.#isPaused = true;
  }

  /** Its log is equal up to `index`. */
  reached(index: number): void {
    const isBeforeSnapshot = this.#mode === 'snapshot' && index < this.next;
    this.match = Math.max(this.match, index);
    this.next = Math.max(this.next, this.match + 1);
    this.#inflight = this.#inflight.filter((last) => last > index);
    if (this.#mode === 'stream' || isBeforeSnapshot) return;
    this.#mode = 'stream';
    this.#isPaused = false;
    this.next = this.match + 1;
  }

  /** It has nothing like the entry `previous`; up to `candidate` its log may be equal. */
  refused(previous: number, candidate: number): void {
    const isOther = this.#mode !== 'stream' && previous !== this.next - 1;
    if (previous <= this.match || isOther) return; // late
    this.next = Math.max(this.match + 1, Math.min(previous, candidate + 1));
    this.#probe();
  }

  /** It has answered a heartbeat. @param last the leader's last index */
  answered(last: number, round: number): void {
    this.isActive = true;
    this.#answeredRound = Math.max(this.#answeredRound, round);
    if (this.#mode === 'snapshot' || round < this.#awaitedRound) return;
    this.#isPaused = false;
    if (this.#inflight.length === this.#inflightMax) this.#inflight.shift();
    if (this.match < last) this.#isDue = true;
  }

  /** Counts whether it was heard of; a snapshot that was overtaken meanwhile goes once more. */
  count(): boolean {
    const wasActive = this.isActive;
    this.isActive = false;
    if (this.#mode === 'snapshot' && this.#answeredRound >= this.#awaitedRound) this.#probe();
    return wasActive;
  }

  #probe(): void {
    this.#mode = 'probe';
    this.#isDue = true;
    this.#isPaused = false;
    this.#inflight = [];
  }
}
