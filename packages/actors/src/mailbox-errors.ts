/** Why a message to an actor, which `actor` describes, is refused. */
import { ActorsError } from './errors.js';

/** No slot is free. */
export function slotsExhausted(actor: string): ActorsError {
  const text = `no message slot is free for ${actor} (option slots)`;
  return new ActorsError('ACTORS_SLOTS_EXHAUSTED', text);
}

/** Another thread than the actor's may be refused before `capacity` messages wait (MAIL-2). */
export function mailboxFull(actor: string, capacity: number): ActorsError {
  const text = `the mailbox of ${actor} is full: up to ${capacity} messages wait`;
  return new ActorsError('ACTORS_MAILBOX_FULL', text);
}

/** For good. */
export function hasEnded(actor: string): ActorsError {
  return new ActorsError('ACTORS_EXITED', `${actor} has ended`);
}
