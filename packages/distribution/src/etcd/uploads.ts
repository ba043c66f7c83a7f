/**
 * How much a node puts into a transaction, and how long it waits for the answer. What it has sent
 * may lie in buffers on the way, so only the time of earlier attempts tells of a slow link.
 *
 * UPLOAD-1: after a slow attempt in vain a batch has a quarter of its bytes, and twice as many
 *   again after each quick answer. Slow ones may be those of a far etcd, which only a larger batch
 *   can tell: after ANSWERS_TO_GROW without a slow attempt in vain, they count as quick.
 * UPLOAD-2: a command that is larger than a batch has twice the time that the last attempt took, up
 *   to a bound. Meanwhile small calls find out whether etcd is silent (GATEWAY-2).
 */

/** A batch of this size is not slow for its size. */
const BYTES_MIN = 4_096;
/** Times `requestMs`: with the defaults, 80 s for the largest command, which is 18 kB/s. */
const STRETCH_MAX = 16;
/** A link that stays slow loses one attempt for so many. */
const ANSWERS_TO_GROW = 16;
/** Of the time that is slow: twice the bytes then arrive with time to spare. */
const QUICK_SHARE = 0.8;

export interface UploadsOptions {
  readonly bytesMax: number;
  readonly requestMs: number;
  readonly turnMsMax: number;
}

export interface Attempt {
  /** Of its commands. */
  readonly bytes: number;
  readonly tookMs: number;
  /** `beaten`: another's transaction was first. */
  readonly end: 'answered' | 'beaten' | 'lost';
}

/** See the file's header. */
export class Uploads {
  readonly #options: UploadsOptions;
  #bytesMax: number;
  #tookMs = 0;
  /** Since the batch was last made smaller. */
  #answers = 0;

  constructor(options: UploadsOptions) {
    this.#options = options;
    this.#bytesMax = options.bytesMax;
  }

  /** Of the next batch. */
  get bytesMax(): number {
    return this.#bytesMax;
  }

  limitMs(bytes: number): number {
    const { requestMs } = this.#options;
    if (bytes <= this.#bytesMax) return requestMs;
    return Math.min(Math.max(requestMs, 2 * this.#tookMs), STRETCH_MAX * requestMs);
  }

  attempted({ bytes, tookMs, end }: Attempt): void {
    const { bytesMax, requestMs, turnMsMax } = this.#options;
    const slowMs = Math.min(requestMs, turnMsMax) / 2;
    // An endpoint that is down says nothing of the link to the others.
    this.#tookMs = end === 'lost' ? Math.max(this.#tookMs, tookMs) : tookMs;
    if (end === 'answered') this.#answers += 1;
    const quickMs = this.#answers < ANSWERS_TO_GROW ? QUICK_SHARE * slowMs : requestMs;
    if (end !== 'answered' && tookMs >= slowMs && bytes > BYTES_MIN) {
      this.#bytesMax = Math.min(this.#bytesMax, Math.max(BYTES_MIN, bytes / 4));
      this.#answers = 0;
    } else if (end !== 'lost' && tookMs < quickMs) {
      this.#bytesMax = Math.min(bytesMax, 2 * this.#bytesMax);
    }
  }
}
