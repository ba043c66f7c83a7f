/**
 * The reference to the actor of a key. It outlives its stand-in (key-places.ts), and takes another
 * at its next use; so do its `tell`, `tellWait` and `ask`, which a program may hold by themselves.
 * Who reads its id keeps the stand-in (PLACE-2).
 */
import type { AnyBehaviour } from '../contract/behaviour.js';
import type { Ask, Tell, TellWait } from '../contract/messages.js';
import type { ActorId, ActorRef } from '../contract/ref.js';
import { isOver } from '../end-of-all.js';
import { keySenderMakers } from '../generated/key-senders.js';
import type { Keyed, KeySenderMakers } from '../generated/key-senders.js';
import { ActorRefObject } from '../ref-object.js';
import type { RefHome } from '../ref-object.js';
import type { ActorThread } from '../thread.js';
import type { KeyPlace, KeyPlaces } from './key-places.js';

/** What the keys of a type have in common. */
interface KeyType extends KeySenderMakers {
  readonly thread: ActorThread;
  readonly places: KeyPlaces;
}

/** Makes the references to keys of one type. */
export function keyRefMaker(
  thread: ActorThread,
  places: KeyPlaces,
  { messages }: AnyBehaviour,
): (place: KeyPlace) => ActorRef {
  const type = { thread, places, ...keySenderMakers(thread, Object.keys(messages), places) };
  return (place) => new KeyRef(type, place);
}

class KeyRef implements ActorRef, Keyed {
  private readonly type: KeyType;
  private place: KeyPlace;
  private teller: object | undefined = undefined;
  private waiter: object | undefined = undefined;
  private asker: object | undefined = undefined;

  static {
    // Whatever takes a reference checks for that class, whose fields a subclass could not watch.
    Object.setPrototypeOf(this.prototype, ActorRefObject.prototype);
    this.prototype.constructor = ActorRefObject;
  }

  constructor(type: KeyType, place: KeyPlace) {
    this.type = type;
    this.place = place;
  }

  get tell(): Tell<unknown> {
    return (this.teller ??= this.type.tell(this)) as Tell<unknown>;
  }

  get tellWait(): TellWait<unknown> {
    return (this.waiter ??= this.type.tellWait(this)) as TellWait<unknown>;
  }

  get ask(): Ask<unknown> {
    return (this.asker ??= this.type.ask(this)) as Ask<unknown>;
  }

  get room(): number {
    return this.use().room;
  }

  /** Checks read it before anything is taken for the id, so a refusal comes early (SENDER-1). */
  get home(): RefHome {
    return this.keep().home;
  }

  get low(): number {
    return this.keep().low;
  }

  get high(): number {
    return this.keep().high;
  }

  get localId(): number {
    return this.keep().localId;
  }

  get incarnation(): number {
    return this.keep().incarnation;
  }

  get id(): ActorId {
    return this.latest().standIn.id;
  }

  get alive(): boolean {
    const { state, standIn } = this.latest();
    return state === 'givenBack' ? !isOver(this.type.thread.memory) : standIn.alive;
  }

  get running(): boolean {
    return this.latest().standIn.running;
  }

  get behaviour(): string {
    return this.place.standIn.behaviour;
  }

  as<B extends AnyBehaviour>(behaviour: B): ActorRef<B> {
    this.place.standIn.as(behaviour);
    return this as ActorRef<unknown> as ActorRef<B>;
  }

  /** The stand-in for a message now. @throws ActorsError as `Sharded.of` does */
  use(): ActorRefObject {
    if (this.place.state === 'givenBack') this.place = this.type.places.of(this.place.key);
    return this.place.standIn;
  }

  private keep(): ActorRefObject {
    const standIn = this.use();
    this.type.places.keep(this.place);
    return standIn;
  }

  /** Makes none. */
  private latest(): KeyPlace {
    const { place } = this;
    return place.state === 'givenBack' ? this.type.places.find(place.key) ?? place : place;
  }
}
