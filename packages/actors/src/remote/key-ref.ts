/**
 * The reference to the actor of a key. It outlives its stand-in (key-places.ts), and takes another
 * at its next use; so do its `tell`, `tellWait` and `ask`, which a program may hold by themselves.
 * Who reads its id keeps the stand-in (PLACE-2).
 */
import type { AnyBehaviour } from '../contract/behaviour.js';
import type { Ask, Tell, TellWait } from '../contract/messages.js';
import type { ActorId, ActorRef } from '../contract/ref.js';
import { isOver } from '../end-of-all.js';
import { ActorRefObject } from '../ref-object.js';
import type { RefHome } from '../ref-object.js';
import type { ActorThread } from '../thread.js';
import type { KeyPlace, KeyPlaces } from './key-places.js';

type Way = 'tell' | 'tellWait' | 'ask';
/** What a reference has for a way: a method for each message. */
type Sender = Readonly<Record<string, (first: unknown, second: unknown) => unknown>>;
type SenderMaker = (ref: KeyRef) => object;

/** What the keys of a type have in common. */
interface KeyType extends Readonly<Record<Way, SenderMaker>> {
  readonly thread: ActorThread;
  readonly places: KeyPlaces;
}

/** No message has this name. */
const REF = Symbol('ref');

/** Makes the references to keys of one type. */
export function keyRefMaker(
  thread: ActorThread,
  places: KeyPlaces,
  { messages }: AnyBehaviour,
): (place: KeyPlace) => ActorRef {
  const of = (way: Way): SenderMaker => senderMaker(way, Object.keys(messages));
  const type = { thread, places, tell: of('tell'), tellWait: of('tellWait'), ask: of('ask') };
  return (place) => new KeyRef(type, place);
}

/** A class, so that a key costs one object, and not a closure for each message. */
function senderMaker(way: Way, messages: readonly string[]): SenderMaker {
  class KeySender {
    readonly [REF]: KeyRef;

    constructor(ref: KeyRef) {
      this[REF] = ref;
    }
  }
  for (const message of messages) {
    Reflect.set(KeySender.prototype, message, function (this: KeySender, a: unknown, b: unknown) {
      try {
        return (this[REF].use()[way] as Sender)[message](a, b);
      } catch (error) {
        if (way === 'tell') throw error;
        return Promise.reject(error);
      }
    });
  }
  return (ref) => new KeySender(ref);
}

class KeyRef implements ActorRef {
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
    const { places } = this.type;
    if (this.place.state === 'givenBack') this.place = places.of(this.place.key);
    return places.use(this.place);
  }

  private keep(): ActorRefObject {
    const standIn = this.use();
    this.place.state = 'kept';
    return standIn;
  }

  /** Makes none. */
  private latest(): KeyPlace {
    const { place } = this;
    return place.state === 'givenBack' ? this.type.places.find(place.key) ?? place : place;
  }
}
