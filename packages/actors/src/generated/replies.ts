/** The short way of `sendReply` (../reply.ts), for a number to an asker of this thread. */
import type { ResultKind } from '../contract/messages.js';
import { MessageSlot } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { compileIn } from './compile.js';
import type { GeneratedMemory } from './compile.js';
import { COERCED, isWrong } from './field-checks.js';
import { header } from './places.js';

/** Answers the request whose payload is at this word. */
export type Replier = (payloadWord: number, result: unknown) => void;

/** What repliers need of their thread. */
export interface ReplyScope extends GeneratedMemory {
  readonly mail: Mailboxes;
  readonly asks: { resolveWith(ticket: number, result: unknown): void };
}

const PAYLOAD = MessageSlot.offset.inline / 4;
/** Kinds whose results arrive as they are given; an integer's −0 as 0. */
const EXACT = ['u8', 'i32', 'u32', 'f64'] as const;

/** @param stepwise does all else, and refuses what is wrong */
export function compileReplier(scope: ReplyScope, result: ResultKind, stepwise: Replier): Replier {
  const kind = EXACT.find((exact) => exact === result.kind);
  if (kind === undefined) return stepwise;
  const { mail, asks } = scope;
  return compileIn(
    scope,
    { mail, asks, stepwise, giveSlot: mail.posts.giveSlot },
    `return function reply(payload, result) {
      const at = payload - ${PAYLOAD};
      if (${header.askThread} !== ${mail.thread} || ${isWrong(kind, 'result')})
        return stepwise(payload, result);
      ${header.askThread} = 0;
      const reserved = ${header.replySlot};
      if (giveSlot(reserved) === 0) mail.release(reserved);
      asks.resolveWith(${header.askTicket}, result ${COERCED[kind] ?? ''});
    };`,
  );
}
