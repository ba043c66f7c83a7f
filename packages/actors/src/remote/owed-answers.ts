/**
 * The answers that a node is owed. An answer cannot wait in a mailbox, as other mail does while a
 * link is full. So it is the asks that wait.
 *
 * OWED-1: those of one message begin to wait when its answers on their way have as many bytes as
 *   are left of BYTES_MAX, as in BACKLOG-1: so those of another message get through. Until none
 *   waits any more, the answers to come count too, as large as those that last were: else all
 *   would go at the first room.
 * OWED-2: these bytes take nothing of the room for mail, which else would never get any.
 * OWED-3: an answer to come may depend on a later ask. So those to come count less by each byte
 *   that arrives, and no ask waits while the line is idle. That none of its message's answers is
 *   on its way is not enough: two messages would take turns, each with its whole queue at once.
 */
import type { MessageShape } from '../behaviour-shape.js';

/** As much as the mail for a node has (peer.ts). */
export const BYTES_MAX: number = 2 ** 24;
/** From so many on their way on, a line is busy. */
const BUSY_BYTES = 2 ** 20;
/** A smaller answer takes hardly more than its ask, and is counted only among larger ones. */
const COUNTED_BYTES_MIN = 256;
/** What is expected falls by no more with one answer, lest a small one among large ones decide. */
const DECAY = 7 / 8;

/** Of the answers to one message. */
export interface Account {
  toCome: number;
  /** Of each of those. */
  expectedBytes: number;
  /** They count no more when `arrivedBytes` reaches this. */
  dueMark: number;
  /** On their way. */
  count: number;
  bytes: number;
  /** Queues whose first ask waits for it (queue.ts). */
  holds: number;
}

interface Sent {
  readonly account: Account;
  /** It has arrived when `arrivedBytes` reaches this. */
  readonly mark: number;
  readonly bytes: number;
}

/** See the file's header. */
export class OwedAnswers {
  readonly #arrivedBytes: () => number;
  readonly #accounts = new Map<MessageShape, Account>();
  /** In order. */
  readonly #sent: Sent[] = [];
  #bytes = 0;
  /** At the last look. */
  #arrived = 0;

  /** @param arrivedBytes of all that the node was sent */
  constructor(arrivedBytes: () => number) {
    this.#arrivedBytes = arrivedBytes;
  }

  /** Of those on their way. */
  get bytes(): number {
    if (this.#sent.length > 0) this.#dropArrived();
    return this.#bytes;
  }

  /** The account for which an ask has to wait, if any. A new one does not pass those that do. */
  holderOf(message: MessageShape, hasWaited: boolean): Account | undefined {
    const all = this.bytes;
    const account = all < BUSY_BYTES ? undefined : this.#accounts.get(message);
    if (account === undefined) return undefined;
    if (account.bytes === 0 && account.expectedBytes < COUNTED_BYTES_MIN) return undefined;
    if (account.holds > 0 && !hasWaited) return account;
    const toCome = account.holds > 0 ? this.#bytesToCome(account) : 0;
    return account.bytes + toCome < BYTES_MAX - all - toCome ? undefined : account;
  }

  /** An ask is in its mailbox. */
  expect(message: MessageShape): Account {
    let account = this.#accounts.get(message);
    if (account === undefined) {
      account = { toCome: 0, expectedBytes: 0, dueMark: 0, count: 0, bytes: 0, holds: 0 };
      this.#accounts.set(message, account);
    }
    const toCome = Math.min(this.#bytesToCome(account) + account.expectedBytes, BYTES_MAX / 2);
    account.dueMark = this.#arrived + toCome;
    account.toCome += 1;
    return account;
  }

  /** Its answer was sent. */
  add(account: Account, mark: number, bytes: number): void {
    account.toCome -= 1;
    const average = (account.bytes + bytes) / (account.count + 1);
    account.expectedBytes = Math.max(average, DECAY * account.expectedBytes);
    if (Math.max(average, bytes) < COUNTED_BYTES_MIN) return;
    this.#sent.push({ account, mark, bytes });
    this.#count(account, 1, bytes);
  }

  #bytesToCome({ toCome, expectedBytes, dueMark }: Account): number {
    return Math.min(toCome * expectedBytes, Math.max(0, dueMark - this.#arrived));
  }

  #dropArrived(): void {
    this.#arrived = this.#arrivedBytes();
    const first = this.#sent.findIndex(({ mark }) => mark > this.#arrived);
    for (const { account, bytes } of this.#sent.splice(0, first === -1 ? Infinity : first))
      this.#count(account, -1, -bytes);
  }

  #count(account: Account, count: number, bytes: number): void {
    account.count += count;
    account.bytes += bytes;
    this.#bytes += bytes;
  }
}
