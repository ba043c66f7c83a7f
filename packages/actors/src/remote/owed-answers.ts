/**
 * The answers that a node is owed. An answer cannot wait in a mailbox, as other mail does while a
 * link is full. So it is the asks that wait.
 *
 * OWED-1: they wait while BYTES_MAX of answers are on their way, those to come taken to be as large
 *   as the others. With none on its way none waits: one to come may depend on a later ask.
 * OWED-2: these bytes take nothing of the room for mail, which else would never get any.
 */

/** With the mail for a node, less than FLOOD_BYTES (peer.ts). */
export const BYTES_MAX: number = 2 ** 23;
/** Smaller answers take hardly more than their asks. */
const COUNTED_BYTES_MIN = 256;

/** See the file's header. */
export class OwedAnswers {
  /** Asks that actors here have got and not answered. */
  toCome = 0;
  readonly #arrivedBytes: () => number;
  /** In order; each has arrived when `arrivedBytes` reaches its mark. */
  readonly #sent: { readonly mark: number; readonly bytes: number }[] = [];
  #bytes = 0;

  /** @param arrivedBytes of all that the node was sent */
  constructor(arrivedBytes: () => number) {
    this.#arrivedBytes = arrivedBytes;
  }

  /** Of those on their way. */
  get bytes(): number {
    const sent = this.#sent;
    if (sent.length === 0) return 0;
    const arrived = this.#arrivedBytes();
    const first = sent.findIndex(({ mark }) => mark > arrived);
    const count = first === -1 ? sent.length : first;
    for (const { bytes } of sent.splice(0, count)) this.#bytes -= bytes;
    return this.#bytes;
  }

  /** See OWED-1. */
  get isFull(): boolean {
    const { bytes } = this;
    return bytes > 0 && bytes * (1 + this.toCome / this.#sent.length) >= BYTES_MAX;
  }

  add(mark: number, bytes: number): void {
    if (bytes < COUNTED_BYTES_MIN) return;
    this.#sent.push({ mark, bytes });
    this.#bytes += bytes;
  }
}
