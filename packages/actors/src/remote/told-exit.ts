/** What is told of an actor elsewhere that exited, or that there never was. */
import type { ExitReason } from '../contract/behaviour.js';
import { reasonOf } from '../phases.js';
import { decodeUtf8 } from '../utf8.js';
import type { Frame } from './frame.js';

/** An exit as its node told it. */
export interface ToldExit {
  readonly reason: ExitReason;
  /** Undefined for the present one. */
  readonly incarnation: number | undefined;
  /** As of an `ExitRecord`. */
  readonly hasRun: boolean;
  readonly text: string;
}

/** The end of a stand-in without word of its actor. */
export function missing(reason: ExitReason, text: string): ToldExit {
  return { reason, incarnation: undefined, hasRun: true, text };
}

/** The exit in a frame. */
export function exitOf({ number, detail, fromLow, payload }: Frame): ToldExit {
  const reason: ExitReason = reasonOf(detail) ?? 'noActor';
  return { reason, incarnation: number, hasRun: fromLow === 0, text: decodeUtf8(payload) };
}
