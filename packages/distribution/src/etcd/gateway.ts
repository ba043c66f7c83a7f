/**
 * etcd's v3 API as JSON over HTTP, which every etcd member serves beside gRPC (decision 0009).
 *
 * All calls go to one endpoint. When one is lost there, the next endpoint takes its place; nothing
 * is repeated here but what etcd refused for an outdated login, so whoever calls knows what may
 * have been done.
 *
 * GATEWAY-1: slow is not silent. An answer is late `requestMs` after the last part that has come.
 * GATEWAY-2: a call that was given more time than `requestMs` is lost as soon as its endpoint is
 *   left, as for the loss of another call.
 * GATEWAY-3: a thread that stood still has not read what came meanwhile. If it is late for the end
 *   of a call's time, the call gets as much more, once, and `requestMs` at most.
 */
import type { Clock, Timer, Timers } from '@ganglion/runtime/contract';
import type { Http, HttpExchange, HttpResponse } from './http.js';

/** How a call ended. */
export type Answer<Body> =
  | { readonly kind: 'done'; readonly body: Body }
  /** Nothing was done, but see `RESOURCE_EXHAUSTED`. `code` is one of gRPC's. */
  | { readonly kind: 'refused'; readonly code: number; readonly reason: string }
  /** Whether anything was done is unknown. */
  | { readonly kind: 'lost'; readonly reason: string };

/** Codes of gRPC. */
const INVALID_ARGUMENT = 3;
export const NOT_FOUND = 5;
/** etcd carries out the transaction that fills its space, and then says that it has none. */
export const RESOURCE_EXHAUSTED = 8;
const PERMISSION_DENIED = 7;
const FAILED_PRECONDITION = 9;
/** The revision is not there any more. */
export const OUT_OF_RANGE = 11;
export const UNIMPLEMENTED = 12;
const UNAUTHENTICATED = 16;

/** With these nothing was done; with others, such as a time-out inside of etcd, that is unknown. */
const REFUSALS: ReadonlySet<number> = new Set([
  INVALID_ARGUMENT, NOT_FOUND, PERMISSION_DENIED, RESOURCE_EXHAUSTED, FAILED_PRECONDITION,
  OUT_OF_RANGE, UNIMPLEMENTED, UNAUTHENTICATED,
]);

/** Characters of one message: a page of keys, or the changes of one moment. */
const MESSAGE_LENGTH_MAX = 64 * 1_024 * 1_024;

/** Of a lease, which outlasts a login that is refused once. */
const REFUSAL_KEPT = 1 / 6;

export interface GatewayOptions {
  readonly endpoints: readonly string[];
  /** Is closed with the gateway. */
  readonly http: Http;
  readonly user?: string;
  readonly password?: string;
  readonly requestMs: number;
  readonly leaseMs: number;
  readonly clock: Clock;
  readonly timers: Timers;
}

interface Failure {
  readonly code?: unknown;
  readonly message?: unknown;
}

/** What calls etcd. */
export type Caller = Pick<Gateway, 'call'>;

/** An answer that goes on. */
export interface Stream {
  readonly endpoint: string;
  /** Ends when the answer does, for whatever reason. */
  readonly messages: AsyncIterable<unknown>;
  close(): void;
}

/** The messages of an answer, one a line. */
async function* linesOf(response: HttpResponse, heard?: () => void): AsyncGenerator<string, void> {
  let parts: string[] = [];
  let length = 0;
  for await (const text of response.parts) {
    heard?.();
    const [first = '', ...others] = text.split('\n');
    parts.push(first);
    length += first.length;
    for (const other of others) {
      if (length > 0) yield parts.join('');
      parts = [other];
      length = other.length;
    }
    if (length > MESSAGE_LENGTH_MAX) throw new RangeError(`a message over ${MESSAGE_LENGTH_MAX}`);
  }
  if (length > 0) yield parts.join('');
}

/** What Node says of a failure; it has no message for several addresses of one name. */
function reasonOf(error: unknown): string {
  const { message, code } = error as NodeJS.ErrnoException;
  return message === '' ? String(code) : message;
}

/** What the first line of an answer says. */
function answerOf<Body>(line: string, status: number | undefined): Answer<Body> {
  const json = line.startsWith('{') ? JSON.parse(line) as Record<string, unknown> : undefined;
  const { error } = json ?? {};
  // The failure of a renewal has its `code` within its `error`, and that of a proxy has neither.
  const { code, message } = (error instanceof Object ? error : json ?? {}) as Failure;
  const isDone = json !== undefined && status === 200 && error === undefined;
  if (isDone) return { kind: 'done', body: json as Body }; // as etcd documents it
  if (code === undefined) {
    const reason = `it answers ${status} ${line.slice(0, 200)}`;
    return status === 404
      ? { kind: 'refused', code: UNIMPLEMENTED, reason }
      : { kind: 'lost', reason };
  }
  const reason = String(message ?? error).replace(/^etcdserver: /, '');
  return REFUSALS.has(Number(code))
    ? { kind: 'refused', code: Number(code), reason }
    : { kind: 'lost', reason };
}

/** The token has expired, or is from before a change of any user or role, or of none to some. */
function isOutdated(answer: Answer<unknown>): answer is Answer<unknown> & { kind: 'refused' } {
  return answer.kind === 'refused' &&
    (answer.code === UNAUTHENTICATED || /auth store is old|user name is empty/.test(answer.reason));
}

/** See the file's header. */
export class Gateway {
  readonly #options: GatewayOptions;
  /** Those that have more time than `requestMs`, and their endpoints. */
  readonly #patient = new Map<HttpExchange, string>();
  #at = 0;
  /** Shared by all calls, and kept a while if refused: each costs etcd the hash of a password. */
  #login: Promise<Answer<string>> | undefined;
  #loginEndMs = 0;

  constructor(options: GatewayOptions) {
    this.#options = options;
  }

  get endpoint(): string {
    return this.#options.endpoints[this.#at] as string; // there is one at least
  }

  /** One request to the endpoint of now, without a login. */
  async ask<Body>(
    method: 'GET' | 'POST',
    path: string,
    body?: object,
    token = '',
    limitMs: number = this.#options.requestMs,
  ): Promise<Answer<Body>> {
    const { http, requestMs } = this.#options;
    const { endpoint } = this;
    const request = http.send({ method, endpoint, path, body, token });
    if (limitMs > requestMs) this.#patient.set(request, endpoint);
    let lateness: string | undefined;
    const giveUpAfter = (ms: number): Timer => this.#limit(ms, () => {
      lateness = `no answer within ${ms} ms`;
      request.destroy();
    });
    let timer = giveUpAfter(limitMs);
    let isFirst = true;
    const heard = (): void => {
      if (!isFirst) return; // what is no etcd may go on for ever
      timer.cancel();
      timer = giveUpAfter(requestMs);
    };
    let answer: Answer<Body> = { kind: 'lost', reason: 'it answers nothing' };
    try {
      const response = await request.response;
      for await (const line of linesOf(response, heard)) {
        if (isFirst) answer = answerOf(line, response.status);
        isFirst = false;
      }
    } catch (error) {
      answer = { kind: 'lost', reason: lateness ?? reasonOf(error) };
    } finally {
      timer.cancel();
      this.#patient.delete(request);
    }
    if (answer.kind === 'lost') this.leave(endpoint);
    return answer;
  }

  /**
   * Calls a method of etcd, which takes effect once at most.
   * @param limitMs for the answer to begin, if not `requestMs`
   */
  async call<Body>(path: string, body: object, limitMs?: number): Promise<Answer<Body>> {
    for (let isLast = false; ; isLast = true) {
      const login = this.login();
      const token = await login;
      if (token.kind !== 'done') return token;
      const answer = await this.ask<Body>('POST', path, body, token.body, limitMs);
      if (this.#options.user === undefined || !isOutdated(answer)) return answer;
      if (this.#login === login) this.#login = undefined;
      if (isLast) return { kind: 'lost', reason: answer.reason };
    }
  }

  /** Begins a call whose answer goes on. `heard` is called at each part of a message. */
  async stream(path: string, body: object, heard?: () => void): Promise<Stream | undefined> {
    const login = await this.login();
    if (login.kind !== 'done') return undefined;
    const { endpoint } = this;
    const token = login.body;
    const request = this.#options.http.send({ method: 'POST', endpoint, path, body, token });
    let isClosed = false;
    const close = (): void => {
      isClosed = true;
      request.destroy();
    };
    const leave = (): void => {
      if (!isClosed) this.leave(endpoint);
    };
    async function* messages(): AsyncGenerator<unknown, void> {
      try {
        for await (const line of linesOf(await request.response, heard)) yield JSON.parse(line);
      } catch (error) {
        // As gRPC tells of a message that is too large.
        if (error instanceof RangeError) yield { error: { code: RESOURCE_EXHAUSTED } };
        else leave();
      }
    }
    return { endpoint, messages: messages(), close };
  }

  /** The token for calls; empty where etcd wants none. */
  login(): Promise<Answer<string>> {
    const { clock, leaseMs } = this.#options;
    if (this.#login !== undefined && clock.monotonicMs() < this.#loginEndMs) return this.#login;
    const login = this.#authenticate().then((answer) => {
      const keptMs = { done: Infinity, refused: leaseMs * REFUSAL_KEPT, lost: 0 }[answer.kind];
      if (this.#login === login) this.#loginEndMs = clock.monotonicMs() + keptMs;
      return answer;
    });
    this.#login = login;
    this.#loginEndMs = Infinity;
    return login;
  }

  /** Ends every call. */
  close(): void {
    this.#options.http.close();
  }

  /** Goes on to the next endpoint, and logs in anew: a login may be what was wrong. */
  leave(endpoint: string): void {
    if (endpoint === this.endpoint && this.#options.user !== undefined) this.#login = undefined;
    for (const [request, at] of this.#patient) if (at === endpoint) request.destroy();
    this.pass(endpoint);
  }

  /** Goes on to the next endpoint with the same login: more of them would keep a slow etcd slow. */
  pass(endpoint: string): void {
    // What has silenced one connection may have silenced those that wait, and each would be tried.
    this.#options.http.dropIdle();
    if (endpoint === this.endpoint) this.#at = (this.#at + 1) % this.#options.endpoints.length;
  }

  /** Goes back to an endpoint that was passed. */
  prefer(endpoint: string): void {
    this.#at = this.#options.endpoints.indexOf(endpoint);
  }

  /** GATEWAY-3 */
  #limit(ms: number, expire: () => void): Timer {
    const { clock, timers, requestMs } = this.#options;
    const dueMs = clock.monotonicMs() + ms;
    let timer = timers.after(ms, () => {
      const lateMs = clock.monotonicMs() - dueMs;
      if (lateMs < 1) expire();
      else timer = timers.after(Math.min(lateMs, requestMs), expire);
    });
    return { cancel: () => timer.cancel() };
  }

  async #authenticate(): Promise<Answer<string>> {
    const { user: name = '', password = '' } = this.#options;
    const answer =
      await this.ask<{ token: string }>('POST', '/v3/auth/authenticate', { name, password });
    if (answer.kind === 'done') return { kind: 'done', body: answer.body.token };
    const isOpen = answer.kind === 'refused' && answer.code === FAILED_PRECONDITION;
    return isOpen ? { kind: 'done', body: '' } : answer;
  }
}
