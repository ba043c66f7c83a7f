/**
 * Senders: functions that check a message's fields, take a slot and write the message into it.
 *
 * SENDER-1: nothing is taken before every field has been read and checked; after that nothing of a
 *   user runs.
 * SENDER-3 (ACTORS-O7): a value for an isolate-state actor is kept by reference (references.ts).
 *   Its teller is that of SENDER-2; with development checks it goes through References.open.
 */
import { ActorsError } from '../errors.js';
import { formOf } from '../form.js';
import { Handoff } from '../handoffs.js';
import { MessageSlot } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import type { FieldsLayout } from '../message-layout.js';
import { OUT_OF_LINE } from '../out-of-line.js';
import { BY_REFERENCE } from '../phases.js';
import { ActorRefObject } from '../ref-object.js';
import { REFERENCE_WORDS } from '../references.js';
import type { References } from '../references.js';
import { strideOf } from '../series.js';
import { compileIn } from './compile.js';
import type { GeneratedMemory } from './compile.js';
import { COERCED, isAndMustBe, isWrong } from './field-checks.js';
import { HANDOFF_WORDS, handOffOf } from './handoffs.js';
import { actor, blockOf, own, slotIn, slotWord } from './places.js';
import { finishPost, Posted } from './posts.js';
import { joinOf } from './series.js';
import { GPU_REF_NAMES, WRITE } from './views.js';

/** What openers need of their thread. */
export interface OpenScope extends GeneratedMemory {
  /** Tells one system's refs from another's. */
  readonly system: object;
  /** Opens a slot and returns it. */
  open(low: number, high: number, message: number, payloadBytes: number): number;
  /** Word of a slot's payload. */
  payloadWord(slot: number): number;
}

/** What tellers need. */
export interface SendScope extends OpenScope {
  readonly mail: Mailboxes;
  /** Queues an opened slot. */
  send(low: number, slot: number): void;
  /** Queues it as the request of an ask. */
  sendRequest(low: number, slot: number, ticket: number, replySlot: number): void;
  /** Gives back a slot whose actor has ended, and returns the error for that. */
  takeBack(low: number, slot: number): Error;
}

/** Opens a slot for one message and writes its fields; nothing is taken if a field is wrong. */
export type Opener = (low: number, high: number, payload: unknown) => number;

/** Sends one message; nothing is taken if a field is wrong. */
export type Teller = (low: number, high: number, payload: unknown) => void;

/** The same for the request of an ask. */
export type Requester =
  (low: number, high: number, payload: unknown, ticket: number, replySlot: number) => void;

/** The object behind `ref.tell` and `ref.ask`: methods by message name. */
export interface TargetObject {
  readonly low: number;
  readonly high: number;
}

/** Makes one. A function, because `new` of a class that V8 does not know is three calls. */
export type TargetMaker = (low: number, high: number) => TargetObject;

const PAYLOAD = MessageSlot.offset.inline / 4;

/** The statements that read the fields of `fields` into `v0`, `v1` … and check them. */
function readsOf({ fields }: FieldsLayout): string {
  const given = fields.length === 0 ? '' : 'if (fields == null) refusePayload(fields);\n';
  return given + fields
    .map(({ name, kind }, n) => {
      if (kind === 'gpuRef') {
        return `const v${n} = checkedGpuRef(fields.${name}, system);
          if (v${n} === undefined) refuse${n}(fields.${name});`;
      }
      return `const v${n} = fields.${name}; if (${isWrong(kind, `v${n}`)}) refuse${n}(v${n});`;
    })
    .join('\n');
}

/** The statements that write them to the payload at word `at`. */
function writesOf({ fields }: FieldsLayout): string {
  // Without `| 0` V8 takes an integer through a double.
  return fields
    .map(({ kind, offset }, n) =>
      WRITE[kind]('at', offset, kind in COERCED ? `v${n} | 0` : `v${n}`))
    .join(' ');
}

/** The statements that open `slot` step by step, and write them there. */
function openOf(layout: FieldsLayout, message: number): string {
  return `const slot = scope.open(low, high, ${message}, ${layout.bytes});
    const at = scope.payloadWord(slot);
    ${writesOf(layout)}`;
}

/** The names that `readsOf` uses. */
function checkNames(
  scope: OpenScope,
  { fields }: FieldsLayout,
  owner: string,
): Readonly<Record<string, unknown>> {
  const refuser = (name: string, kind: string) => (given: unknown): never => {
    throw new ActorsError('ACTORS_FIELD_INVALID', `${owner}: ${name} ${isAndMustBe(given, kind)}`);
  };
  return {
    scope, system: scope.system, ActorRefObject, ...GPU_REF_NAMES,
    refusePayload: refuser('its payload', 'fields'),
    ...Object.fromEntries(fields.map(({ name, kind }, n) => [`refuse${n}`, refuser(name, kind)])),
  };
}

/** Checks the fields of a message and sends nothing; compiled at its first call. */
export function fieldsChecker(
  scope: SendScope,
  layout: FieldsLayout,
  owner: string,
): (payload: unknown) => void {
  let check: ((payload: unknown) => void) | undefined;
  return (payload) => {
    check ??= compileIn<(payload: unknown) => void>(
      scope, checkNames(scope, layout, owner), `return function (fields) { ${readsOf(layout)} };`,
    );
    check(payload);
  };
}

/** The opener of a message with fields. @param owner names the message in errors */
export function fieldsOpener(
  scope: OpenScope,
  layout: FieldsLayout,
  message: number,
  owner: string,
): Opener {
  return compileIn(
    scope,
    checkNames(scope, layout, owner),
    `return function (low, high, fields) {
      ${readsOf(layout)}
      ${openOf(layout, message)}
      return slot;
    };`,
  );
}

/** The names that the statements around a post use. */
function postNames(scope: SendScope): Readonly<Record<string, unknown>> {
  const { mail } = scope;
  const { tell: postTell, tellWords: postWords, request: postRequest } = mail.posts;
  return { scope, mail, own: mail.own, postTell, postWords, postRequest, finishPost };
}

/** The statement that goes on after `posted`, which is not done (SENDER-2). */
function restOf(byStep: string): string {
  return `if (posted === ${Posted.notBegun}) { ${byStep} }
    else if (!finishPost(mail, low, posted)) throw scope.takeBack(low, posted);`;
}

/** The statements that write the fields to the slot which a post will take, if there is one. */
function placeOf(mail: Mailboxes, layout: FieldsLayout): string {
  return `const free = ${own.freeSlots};
    if (free !== 0) {
      const at = ${slotWord(mail, slotIn(mail, 'free'))} + ${PAYLOAD};
      ${writesOf(layout)}
    }`;
}

/** The words of a payload that is a ref, or one or two whole integers. */
function wordsOf({ fields, bytes }: FieldsLayout): string | undefined {
  if (bytes > 8) return undefined;
  if (fields[0].kind === 'ref') return 'v0.low, v0.high';
  if (fields.some(({ kind }) => kind !== 'i32' && kind !== 'u32')) return undefined;
  const words = ['0', '0'];
  for (const [n, { offset }] of fields.entries()) words[offset / 4] = `v${n} | 0`;
  return words.join(', ');
}

/**
 * The teller of a message with fields.
 * @param owner names the message in errors
 * @param isReply whether it can be answered: its view then needs a header of its own
 */
export function fieldsTeller(
  scope: SendScope,
  layout: FieldsLayout,
  message: number,
  owner: string,
  isReply: boolean,
): Teller {
  const values = layout.fields.map((_, n) => `v${n}`).join(', ');
  const form = formOf(message, layout.bytes);
  const to = `low, high, ${form}`;
  let post = `postTell(${to})`;
  if (layout.bytes > 0) {
    const words = wordsOf(layout);
    post = words === undefined ? `(place(${values}), ${post})` : `postWords(${to}, ${words})`;
  }
  const join = `if (${own.seriesLow} === low && join(low, high, ${values}) === true) return;`;
  const isShort = !isReply && strideOf(layout) <= HANDOFF_WORDS;
  const unlessHandedOff =
    `if (${own.handoff} !== ${Handoff.open} || handOff(low, high, ${values}) !== true)`;
  // `tell` is small, so that V8 puts it into the handler, where the fields' object is never made.
  // Of the rest it takes in what is frequent.
  return compileIn(
    scope,
    { ...postNames(scope), ...checkNames(scope, layout, owner) },
    `function place(${values}) { ${placeOf(scope.mail, layout)} }
    function join(low, high, ${values}) {
      ${joinOf(scope.mail, message, strideOf(layout), writesOf(layout))}
    }
    function handOff(low, high, ${values}) {
      ${isShort ? handOffOf(scope.mail, form, writesOf(layout)) : ''}
    }
    function rest(posted, low, high, ${values}) {
      ${OUT_OF_LINE}
      if (${own.handoff} === ${Handoff.made}) {
        mail.handoffs.close();
        ${isReply ? '' : join}
        posted = ${post};
        if (posted === ${Posted.done}) return;
      }
      ${restOf(`${openOf(layout, message)} scope.send(low, slot);`)}
    }
    function post(low, high, ${values}) {
      const posted = ${post};
      if (posted !== ${Posted.done}) rest(posted, low, high, ${values});
    }
    function send(low, high, ${values}) {
      ${isReply ? '' : join}
      post(low, high, ${values});
    }
    return function tell(low, high, fields) {
      ${readsOf(layout)}
      ${isShort ? unlessHandedOff : ''} send(low, high, ${values});
    };`,
  );
}

/** The requester of a message with fields. @param owner names the message in errors */
export function fieldsRequester(
  scope: SendScope,
  layout: FieldsLayout,
  message: number,
  owner: string,
): Requester {
  return compileIn(
    scope,
    { ...postNames(scope), ...checkNames(scope, layout, owner) },
    `return function request(low, high, fields, ticket, replySlot) {
      ${readsOf(layout)}
      ${placeOf(scope.mail, layout)}
      const posted = postRequest(low, high, ${formOf(message, layout.bytes)}, ticket, replySlot);
      if (posted === ${Posted.done}) return;
      ${restOf(`${openOf(layout, message)} scope.sendRequest(low, slot, ticket, replySlot);`)}
    };`,
  );
}

/** The teller of an untyped value to an isolate-state actor, without checks (SENDER-3). */
export function referenceTeller(
  scope: SendScope,
  references: References,
  message: number,
  isReply: boolean,
): Teller {
  const { mail } = scope;
  const { values, series, lent } = references;
  const form = formOf(message | BY_REFERENCE, 0);
  const follow = `words[at] = position;
    if (position === 1) references.beginSeries(slot);
    series[slot][position] = value;`;
  const unlessJoined =
    `if (${own.seriesLow} !== low || lent.isLending || join(low, high, value) !== true)`;
  return compileIn(
    scope,
    { ...postNames(scope), references, values, series, lent },
    `function join(low, high, value) {
      ${joinOf(mail, message | BY_REFERENCE, REFERENCE_WORDS, follow)}
    }
    function post(low, high, value) {
      const block = ${blockOf(mail, 'low')};
      const slot = ${slotIn(mail, own.freeSlots)};
      const isKept = !lent.isLending && ${actor.owner} === ${mail.thread};
      const posted = isKept ? postWords(low, high, ${form}, 0, 0) : ${Posted.notBegun};
      if (posted !== ${Posted.notBegun}) {
        if (slot < values.length) values[slot] = value;
        else references.keep(slot, value);
      }
      if (posted === ${Posted.done}) return;
      ${restOf(`scope.send(low, references.open(low, high, ${message}, value));`)}
    }
    return function tell(low, high, value) {
      ${isReply ? '' : unlessJoined} post(low, high, value);
    };`,
  );
}

function makerOf(methods: readonly string[]): string {
  return `class Target {
      constructor(low, high) { this.low = low; this.high = high; }
      ${methods.join('\n')}
    }
    return (low, high) => new Target(low, high);`;
}

/** Of `ref.tell`: a method for each message. */
export function tellMaker(
  scope: GeneratedMemory,
  tellers: Readonly<Record<string, Teller>>,
): TargetMaker {
  const names = Object.keys(tellers);
  const methods = names.map(
    (name, n) => `'${name}'(payload) { tell${n}(this.low, this.high, payload); }`,
  );
  return compileIn(
    scope,
    Object.fromEntries(Object.values(tellers).map((teller, n) => [`tell${n}`, teller])),
    makerOf(methods),
  );
}

/** What `ref.ask` needs of its thread. */
export interface AskScope<M> extends GeneratedMemory {
  ask(low: number, high: number, message: M, payload: unknown, options: unknown): Promise<unknown>;
}

/** Of `ref.ask`: a method for each message, with its payload, if it has one, and options. */
export function askMaker<M extends { readonly name: string; readonly bare: boolean }>(
  scope: AskScope<M>,
  messages: readonly M[],
): TargetMaker {
  const methods = messages.map(({ name, bare }, n) => bare
    ? `'${name}'(options) { return scope.ask(this.low, this.high, m${n}, undefined, options); }`
    : `'${name}'(payload, options) {
      return scope.ask(this.low, this.high, m${n}, payload, options);
    }`);
  return compileIn(
    scope,
    { scope, ...Object.fromEntries(messages.map((message, n) => [`m${n}`, message])) },
    makerOf(methods),
  );
}
