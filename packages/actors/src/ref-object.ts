/** The object behind an ActorRef: two words and the thread that holds them. */
import { idKey, indexOfId } from './actor-id.js';
import type { AnyBehaviour } from './contract/behaviour.js';
import { ActorsError } from './errors.js';
import type { TargetObject } from './generated/senders.js';
import { outOfLine } from './out-of-line.js';
import type { Ask, Tell, TellWait } from './contract/messages.js';
import type { ActorId, ActorRef } from './contract/ref.js';

/** What a ref needs of its thread. */
export interface RefHome {
  /** Tells one system from another. */
  readonly system: object;
  /** The behaviour of an actor, by index; -1 if the actor has ended. */
  behaviourOf(low: number, high: number): number;
  tellTarget(low: number, high: number, behaviour: number): TargetObject;
  readonly mail: { roomOf(low: number, high: number): number };
  /** Who waits for room in mailboxes. */
  readonly waits: { target(low: number, high: number, behaviour: number): object };
  askTarget(low: number, high: number, behaviour: number): TargetObject;
  isAlive(low: number, high: number): boolean;
  isRunning(low: number, high: number): boolean;
  incarnationOf(low: number, high: number): number;
  /** The actor in the cluster. */
  idOf(low: number, high: number): ActorId;
  behaviourName(behaviour: number): string;
  isBehaviour(behaviour: number, candidate: AnyBehaviour): boolean;
  programFor(behaviour: AnyBehaviour): number;
}

/** What rejects, of a ref whose actor had ended before anything was known of it. */
function rejectsOfEnded(index: number): object {
  const text = `an actor with index ${index} has ended`;
  const refuse = (): Promise<never> => Promise.reject(new ActorsError('ACTORS_EXITED', text));
  return new Proxy({}, { get: () => refuse });
}

/** See ActorRef. `low` and `high` are read by generated code. */
export class ActorRefObject implements ActorRef {
  readonly home: RefHome;
  readonly low: number;
  readonly high: number;
  /** Kept, because another actor may have the index later. */
  private readonly behaviourIndex: number;
  private tellTarget: TargetObject | undefined;
  private askTarget: TargetObject | undefined = undefined;
  private waitTarget: object | undefined = undefined;

  /** @param behaviourIndex -1 if the actor has ended */
  constructor(
    home: RefHome,
    low: number,
    high: number,
    behaviourIndex: number,
    tellTarget?: TargetObject,
  ) {
    this.home = home;
    this.low = low;
    this.high = high;
    this.behaviourIndex = behaviourIndex;
    this.tellTarget = tellTarget;
  }

  get tell(): Tell<unknown> {
    const target = this.tellTarget;
    if (target !== undefined) return target as Tell<unknown>;
    return ActorRefObject.firstTell(this) as Tell<unknown>;
  }

  /** Apart, because V8 always puts an accessor of few bytes into a handler. */
  private static readonly firstTell = outOfLine((ref: ActorRefObject) =>
    (ref.tellTarget = ref.home.tellTarget(ref.low, ref.high, ref.behaviourIndex)));

  get tellWait(): TellWait<unknown> {
    this.waitTarget ??=
      this.behaviourIndex < 0
        ? rejectsOfEnded(indexOfId(this.low))
        : this.home.waits.target(this.low, this.high, this.behaviourIndex);
    return this.waitTarget as TellWait<unknown>;
  }

  get ask(): Ask<unknown> {
    // What tell throws is the rejection of ask.
    if (this.behaviourIndex < 0) return rejectsOfEnded(indexOfId(this.low)) as Ask<unknown>;
    this.askTarget ??= this.home.askTarget(this.low, this.high, this.behaviourIndex);
    return this.askTarget as Ask<unknown>;
  }

  get room(): number {
    return this.home.mail.roomOf(this.low, this.high);
  }

  get id(): ActorId {
    return this.home.idOf(this.low, this.high);
  }

  get localId(): number {
    return idKey(this.low, this.high);
  }

  get alive(): boolean {
    return this.home.isAlive(this.low, this.high);
  }

  get running(): boolean {
    return this.home.isRunning(this.low, this.high);
  }

  get incarnation(): number {
    return this.home.incarnationOf(this.low, this.high);
  }

  get behaviour(): string {
    return this.home.behaviourName(this.behaviourIndex);
  }

  as<B extends AnyBehaviour>(behaviour: B): ActorRef<B> {
    // Of one that has ended nothing is known, and every call says that it has.
    if (this.behaviourIndex >= 0 && !this.home.isBehaviour(this.behaviourIndex, behaviour)) {
      const what = this.behaviour === behaviour.name ? 'this version of ' : '';
      throw new ActorsError(
        'ACTORS_DEFINITION_INVALID',
        `${this.behaviour}#${indexOfId(this.low)} does not behave as ${what}${behaviour.name}`,
      );
    }
    // A ref that was looked up without a behaviour may be the first of it on this thread.
    this.home.programFor(behaviour);
    return this as ActorRef<unknown> as ActorRef<B>;
  }
}
