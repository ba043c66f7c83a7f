/** A behaviour as one thread runs it: layouts placed, views and senders generated. */
import type { Asking } from './asking.js';
import { fieldOf } from './buffers.js';
import type { ThreadBuffers } from './buffers.js';
import { keepingSender } from './continuations.js';
import type { AnyBehaviour, BehaviourCode } from './contract/behaviour.js';
import type { OwnedBuffer } from './contract/buffers.js';
import { ActorsError } from './errors.js';
import type { DropCounts } from './drop-counts.js';
import type { DispatchedMessage, DispatchScope } from './generated/dispatch.js';
import type { Replier } from './generated/replies.js';
import {
  askMaker, fieldsChecker, fieldsOpener, fieldsRequester, fieldsTeller, referenceTeller, tellMaker,
} from './generated/senders.js';
import type { Opener, Requester, SendScope, TargetMaker, Teller } from './generated/senders.js';
import { stateWriter } from './generated/states.js';
import type { StateWriter } from './generated/states.js';
import { EXPIRED, viewClass } from './generated/views.js';
import type { FieldsViewObject, ViewScope } from './generated/views.js';
import type {
  FieldKind,
  MessageKind,
  Payload,
  ReplyKind,
  ResultKind,
  ValueKind,
} from './contract/messages.js';
import { REFERENCE_WORDS } from './references.js';
import type { References } from './references.js';
import { ACTOR_HEAP_SIZE_MAX, INLINE_BYTES } from './limits.js';
import { layoutFields, layoutMessage, refsOf } from './message-layout.js';
import type { FieldsLayout, MessageLayout } from './message-layout.js';
import { strideOf } from './series.js';

/** The ways to send one message. */
export interface Senders {
  readonly open: Opener;
  readonly tell: Teller;
  readonly request: Requester;
}

/** One message of a program. */
export interface CompiledMessage extends Senders {
  readonly name: string;
  readonly index: number;
  /** @throws ActorsError ACTORS_FIELD_INVALID where `tell` would */
  readonly checkFields: (payload: unknown) => void;
  /** Name of its field that is a buffer. */
  readonly buffer: string | undefined;
  /** Names of its other fields; undefined for a value. */
  readonly fields: readonly string[] | undefined;
  /** True if the message carries nothing. */
  readonly bare: boolean;
  /** What the reply holds, or undefined for a message that is only told. */
  readonly result: ResultKind | undefined;
}

/** See the file's header. */
export interface Program {
  readonly behaviour: AnyBehaviour;
  readonly code: BehaviourCode;
  readonly messages: readonly CompiledMessage[];
  /** Of the messages, by index. */
  readonly dispatched: readonly DispatchedMessage[];
  readonly stateLayout: FieldsLayout | undefined;
  readonly StateView: (new () => FieldsViewObject) | undefined;
  /** Of a behaviour with shared state. */
  readonly writeState: StateWriter | undefined;
  /** Word offsets of the refs in the shared state. */
  readonly stateRefs: readonly number[];
  /** True if its full mailbox drops tells. */
  readonly drops: boolean;
  readonly tellTarget: TargetMaker;
  readonly askTarget: TargetMaker;
}

/** What a program needs of its thread. */
export interface ProgramScope extends SendScope, DispatchScope, ViewScope {
  readonly buffers: ThreadBuffers;
  readonly dropped: DropCounts;
  readonly references: References;
  openValue(low: number, high: number, message: number, value: unknown): number;
  readonly ask: Asking;
  replier(message: CompiledMessage): Replier;
}

const VALUE_LAYOUT: MessageLayout = Object.freeze({ fields: [], bytes: 0, buffer: undefined });
const MESSAGES_MAX = 1_024;

/** True for a message that is answered. */
export function isReply(kind: MessageKind): kind is ReplyKind<Payload, ResultKind> {
  return (kind as { readonly kind?: unknown }).kind === 'reply';
}

/** True if its actors can go to another worker. */
function isMovable({ state, snapshot }: BehaviourCode): boolean {
  return state !== undefined || snapshot !== undefined;
}

/** True for an untyped payload or result. */
export function isValue(kind: Payload | ResultKind): kind is ValueKind<unknown> {
  return (kind as { readonly kind?: unknown }).kind === 'value';
}

/** @throws ActorsError ACTORS_DEFINITION_INVALID for fields that do not fit. */
export function compileProgram(behaviour: AnyBehaviour, scope: ProgramScope): Program {
  const entries = Object.entries(behaviour.messages);
  if (entries.length > MESSAGES_MAX) {
    throw new ActorsError(
      'ACTORS_DEFINITION_INVALID',
      `behaviour ${behaviour.name} has ${entries.length} messages, at most ${MESSAGES_MAX}`,
    );
  }
  const code = keepingSender(behaviour.code, scope.mail.stamp);
  const messages: CompiledMessage[] = [];
  const dispatched: DispatchedMessage[] = [];
  for (const [index, [name, kind]] of entries.entries()) {
    const owner = `${behaviour.name}.${name}`;
    const request = isReply(kind) ? kind.request : kind;
    const layout = isValue(request) ? VALUE_LAYOUT : layoutMessage(owner, request);
    if (isReply(kind)) checkResult(owner, kind.result);
    const senders = isValue(request)
      ? valueSenders(scope, { index, isAsked: isReply(kind) }, !isMovable(code))
      : fieldsSenders(scope, { layout, index, owner, isAsked: isReply(kind) });
    const bare = !isValue(request) && Object.keys(request).length === 0;
    const message: CompiledMessage = {
      name, index, ...senders,
      checkFields: fieldsChecker(scope, layout, owner),
      fields: isValue(request) ? undefined : layout.fields.map((field) => field.name),
      buffer: layout.buffer,
      bare,
      result: isReply(kind) ? kind.result : undefined,
    };
    messages.push(message);
    dispatched.push({
      View: isReply(kind)
        ? viewClass(scope, layout, replyMethod(scope), { reply: scope.replier(message) })
        : viewClass(scope, layout),
      handler: code.receive[name] as DispatchedMessage['handler'],
      isValue: isValue(request),
      isLent: isValue(request) && request.isLent === true,
      // Its view ends as one that can reply does (TURN-2): else it would take another's buffer.
      isReply: isReply(kind) || layout.buffer !== undefined,
      refs: refsOf(layout),
      stride: isValue(request) ? REFERENCE_WORDS : strideOf(layout),
    });
  }
  const { state } = code;
  const stateLayout =
    state && layoutFields(`state of ${behaviour.name}`, state, ACTOR_HEAP_SIZE_MAX);
  return {
    behaviour,
    code,
    messages,
    dispatched,
    stateLayout,
    StateView: stateLayout && viewClass(scope, stateLayout),
    writeState: stateLayout && stateWriter(scope, stateLayout, behaviour.name),
    stateRefs: stateLayout === undefined ? [] : refsOf(stateLayout),
    ...targetsOf(messages, behaviour, scope),
  };
}

/** What makes `ref.tell` and `ref.ask`. */
export function targetsOf(
  messages: readonly CompiledMessage[],
  { code }: AnyBehaviour,
  scope: ProgramScope,
): Pick<Program, 'drops' | 'tellTarget' | 'askTarget'> {
  const drops = code.mailbox === 'dropNewest';
  const tellers = messages.map((message) =>
    [message.name, drops ? dropping(scope, message) : message.tell] as const);
  return {
    drops,
    tellTarget: tellMaker(scope, Object.fromEntries(tellers)),
    askTarget: askMaker(scope, messages.filter(({ result }) => result !== undefined)),
  };
}

/** A teller that counts what a full mailbox refuses, and goes on. */
function dropping(scope: ProgramScope, { tell, buffer }: CompiledMessage): Teller {
  return (low, high, payload) => {
    try {
      tell(low, high, payload);
    } catch (error) {
      if (!(error instanceof ActorsError) || error.code !== 'ACTORS_MAILBOX_FULL') throw error;
      scope.dropped.count(low, high);
      if (buffer !== undefined) (fieldOf(payload, buffer) as OwnedBuffer).free();
    }
  };
}

interface FieldsMessage {
  readonly layout: MessageLayout;
  readonly index: number;
  /** Names it in errors. */
  readonly owner: string;
  readonly isAsked: boolean;
}

function fieldsSenders(scope: ProgramScope, message: FieldsMessage): Senders {
  const { layout, index, owner, isAsked } = message;
  const open = fieldsOpener(scope, layout, index, owner);
  if (layout.buffer !== undefined)
    return stepwiseSenders(scope, scope.buffers.opener(open, layout.buffer, owner));
  return {
    ...stepwiseSenders(scope, open),
    tell: fieldsTeller(scope, layout, index, owner, isAsked),
    ...(isAsked && { request: fieldsRequester(scope, layout, index, owner) }),
  };
}

/** The senders of an untyped value. @param stays whether the receiver never moves (ACTORS-O7) */
function valueSenders(
  scope: ProgramScope,
  { index: message, isAsked }: Pick<FieldsMessage, 'index' | 'isAsked'>,
  stays: boolean,
): Senders {
  const { references } = scope;
  const open: Opener = stays
    ? (low, high, value) => references.open(low, high, message, value)
    : (low, high, value) => scope.openValue(low, high, message, value);
  const senders = stepwiseSenders(scope, open);
  if (!stays || references.isChecked) return senders;
  return { ...senders, tell: referenceTeller(scope, references, message, isAsked) };
}

/** Senders that go through the thread's `send`, without a generated post. */
export function stepwiseSenders(scope: SendScope, open: Opener): Senders {
  return {
    open,
    tell: (low, high, payload) => scope.send(low, open(low, high, payload)),
    request: (low, high, payload, ticket, replySlot) =>
      scope.sendRequest(low, open(low, high, payload), ticket, replySlot),
  };
}

/** A late reply is ignored (TURN-2). */
function replyMethod({ references }: ProgramScope): string {
  const guard = references.isChecked ? `if (this.at !== ${EXPIRED})` : '';
  return `reply(result) { ${guard} reply(this.at, result); }`;
}

function checkResult(owner: string, result: ResultKind): void {
  if (isValue(result)) return;
  layoutFields(`reply of ${owner}`, { result: result as FieldKind }, INLINE_BYTES);
}
