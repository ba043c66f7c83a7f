/**
 * What this node has asked of the group and does not know to be done, in the order of the calls.
 * Their tickets count from 1; whoever is told that all up to one are done need not know which.
 */
import type { MemberChange } from '../contract.js';
import type { DistributionError } from '../errors.js';

export type Request =
  | { readonly kind: 'command'; readonly data: Uint8Array }
  | { readonly kind: 'claim'; readonly name: string }
  | { readonly kind: 'release'; readonly epoch: number }
  | { readonly kind: 'change'; readonly change: MemberChange };

export interface Call {
  readonly ticket: number;
  readonly request: Request;
  /** What it gives, a command's index or a claim's epoch, if the attempt of now takes effect. */
  result: number;
  readonly settle: (result: number | DistributionError) => void;
}

/** The result of a change that is not made, since it would leave the group without members. */
export const NOT_MADE = -1;

/** Calls of one transaction: etcd takes 128 operations by default. */
export const BATCH_MAX = 100;

const sizeOf = ({ request }: Call): number => (
  request.kind === 'command' ? request.data.length : 0
);

export const bytesOf = (batch: readonly Call[]): number => (
  batch.reduce((bytes, call) => bytes + sizeOf(call), 0)
);

/** See the file's header. */
export class Calls {
  readonly #calls = new Map<number, Call>();
  #last = 0;

  get size(): number {
    return this.#calls.size;
  }

  add(request: Request, settle: Call['settle']): void {
    const ticket = this.#last += 1;
    this.#calls.set(ticket, { ticket, request, settle, result: 0 });
  }

  /** The calls to make next: the first, and as many more as fit. */
  next(bytesMax: number, callsMax: number = BATCH_MAX): readonly Call[] {
    const batch: Call[] = [];
    let bytes = 0;
    for (const call of this.#calls.values()) {
      bytes += sizeOf(call);
      if (batch.length === callsMax || (batch.length > 0 && bytes > bytesMax)) break;
      batch.push(call);
    }
    return batch;
  }

  /** All up to this ticket have taken effect. */
  done(through: number): void {
    const done: Call[] = [];
    for (const call of this.#calls.values()) {
      if (call.ticket > through) break;
      this.#calls.delete(call.ticket);
      done.push(call);
    }
    // Only now: who is told may make a call, and the others would be sent again with it.
    for (const { settle, result } of done) settle(result);
  }

  /** These are not sent again. But releases are told so, and tried again. */
  refuse(calls: readonly Call[], error: DistributionError): void {
    for (const { ticket, request } of calls)
      if (request.kind !== 'release') this.#calls.delete(ticket);
    for (const { settle } of calls) settle(error);
  }

  /** Ends the commands up to this ticket: all, since the index of one counts those before it. */
  abandon(through: number, error: DistributionError): void {
    const commands = this.#calls.values()
      .filter(({ ticket, request }) => ticket <= through && request.kind === 'command');
    this.refuse([...commands], error);
  }

  /** Ends all. */
  end(error: DistributionError): void {
    const calls = [...this.#calls.values()];
    this.#calls.clear();
    for (const { settle } of calls) settle(error);
  }
}
