/**
 * Actor references as users see them. The class behind is ref-object.ts.
 */
import type { AnyBehaviour } from './behaviour.js';
import type { Ask, Tell, TellWait } from './messages.js';

/** The messages of a behaviour, or the messages themselves. */
export type Protocol<P> = P extends { readonly messages: infer M } ? M : P;

/** An actor's name in the cluster: node 16, index 20, generation 28 bits (ACTORS-I1). */
export interface ActorId {
  readonly node: number;
  readonly index: number;
  readonly generation: number;
}

/**
 * Addresses one actor from any thread, across its supervised restarts. Travels inside values,
 * arguments and `ref` fields. It can be kept wherever the program likes.
 */
export interface ActorRef<P = unknown> {
  /** Sends; throws ACTORS_EXITED, ACTORS_MAILBOX_FULL or ACTORS_SLOTS_EXHAUSTED. */
  readonly tell: Tell<P>;
  /**
   * Sends when the mailbox has room: at once if it has, else in the order of the calls of this
   * thread for this receiver. Rejects with ACTORS_MAILBOX_TIMEOUT at its deadline, and with what
   * else tell throws.
   */
  readonly tellWait: TellWait<P>;
  /**
   * How many tells of this thread the mailbox takes now; 0 once the actor has ended. Other senders
   * may take that room first. An actor of another worker may take more, up to its bound.
   */
  readonly room: number;
  /** Sends and returns a promise that always settles; what tell throws is its rejection. */
  readonly ask: Ask<P>;
  /**
   * The actor in the cluster. For one of another node, that is known from when it is found until it
   * has ended; before and after, this is an id of this node. A table wants `localId`.
   */
  readonly id: ActorId;
  /**
   * A key for a `Map`: it never changes, and the `ref` of `down` and `exited` has it too. The same
   * on all threads of this system, and of no meaning to another. Each `actorOn` gives its own.
   */
  readonly localId: number;
  /** False once the actor has ended for good. */
  readonly alive: boolean;
  /**
   * True between a completed start and the next exit; false while a supervisor backs off. Of an
   * actor on another node: true from when it is found until it has ended there.
   */
  readonly running: boolean;
  /**
   * Counts the actor's starts, from 1; 0 before the first has completed. Of an actor on another
   * node it is 1 when that is found, and the number of the next start after each exit.
   */
  readonly incarnation: number;
  /** Name of the actor's behaviour. */
  readonly behaviour: string;
  /**
   * Narrows the ref. @throws ActorsError ACTORS_DEFINITION_INVALID if the actor has another
   * behaviour.
   */
  as<B extends AnyBehaviour>(behaviour: B): ActorRef<B>;
}
