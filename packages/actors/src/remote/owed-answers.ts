/**
 * The answers that a node is owed. An answer cannot wait in a mailbox, as other mail does while a
 * link is full. So it is the asks that wait.
 *
 * OWED-1: those of one message wait while its answers have as many bytes as are left of BYTES_MAX,
 *   as in BACKLOG-1: so those of another message get through. The answers to come are taken to be
 *   as large as those on their way. With none on its way none waits: one to come may depend on a
 *   later ask.
 * OWED-2: these bytes take nothing of the room for mail, which else would never get any.
 */
import type { MessageShape } from '../behaviour-shape.js';

/** With the mail for a node, no more than FLOOD_BYTES (peer.ts). */
export const BYTES_MAX: number = 2 ** 24;
/** Answers that are smaller on average take hardly more than their asks, and are not counted. */
const COUNTED_BYTES_MIN = 256;

/** Of the answers to one message. */
export interface Account {
  toCome: number;
  /** On their way. */
  count: number;
  bytes: number;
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

  /** @param arrivedBytes of all that the node was sent */
  constructor(arrivedBytes: () => number) {
    this.#arrivedBytes = arrivedBytes;
  }

  /** Of those on their way. */
  get bytes(): number {
    if (this.#sent.length > 0) this.#dropArrived();
    return this.#bytes;
  }

  /** False while an ask has to wait. */
  admits(message: MessageShape): boolean {
    const all = this.bytes;
    const account = all === 0 ? undefined : this.#accounts.get(message);
    if (account === undefined || account.bytes === 0) return true;
    const toCome = account.toCome * account.bytes / account.count;
    return account.bytes + toCome < BYTES_MAX - all - toCome;
  }

  /** An ask is in its mailbox. */
  expect(message: MessageShape): Account {
    let account = this.#accounts.get(message);
    if (account === undefined)
      this.#accounts.set(message, account = { toCome: 0, count: 0, bytes: 0 });
    account.toCome += 1;
    return account;
  }

  /** Its answer was sent. */
  add(account: Account, mark: number, bytes: number): void {
    account.toCome -= 1;
    if (account.bytes + bytes < COUNTED_BYTES_MIN * (account.count + 1)) return;
    this.#sent.push({ account, mark, bytes });
    this.#count(account, 1, bytes);
  }

  #dropArrived(): void {
    const arrived = this.#arrivedBytes();
    const first = this.#sent.findIndex(({ mark }) => mark > arrived);
    for (const { account, bytes } of this.#sent.splice(0, first === -1 ? Infinity : first))
      this.#count(account, -1, -bytes);
  }

  #count(account: Account, count: number, bytes: number): void {
    account.count += count;
    account.bytes += bytes;
    this.#bytes += bytes;
  }
}
