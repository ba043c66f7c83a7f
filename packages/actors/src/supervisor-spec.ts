/** Makes and checks specifications of supervisors; control/ interprets them. */
import type { AnyBehaviour } from './contract/behaviour.js';
import type {
  ActorChildSpec,
  AutoShutdown,
  Backoff,
  ChildArguments,
  ChildOptions,
  ChildPolicy,
  ChildSpec,
  ChildTemplate,
  GroupOptions,
  GroupSpec,
  RestartType,
  SimpleOptions,
  SimpleSpec,
  Strategy,
  SupervisorChildOptions,
  SupervisorChildSpec,
  SupervisorOptions,
  SupervisorPolicy,
  SupervisorSpec,
} from './contract/supervision.js';
import { ActorsError, requireOptions } from './errors.js';
import { MAX_RESTARTS, MAX_SYSTEM_ACTORS, RESTART_WINDOW_MS } from './limits.js';

/** Defaults of ChildOptions that do not depend on the system. */
export const childDefaults: ChildPolicy = Object.freeze({
  restart: 'permanent',
  shutdownMs: 5_000,
  startTimeoutMs: 60_000,
  significant: false,
});

/** Children of one supervisor that lists them. */
export const CHILDREN_MAX: number = MAX_SYSTEM_ACTORS;

/** OTP: a supervisor is given all the time that its subtree needs. */
const NESTED_TIMES = Object.freeze({ shutdownMs: Infinity, startTimeoutMs: Infinity });
const STRATEGIES: readonly Strategy[] = ['oneForOne', 'oneForAll', 'restForOne', 'simpleOneForOne'];
const RESTART_TYPES: readonly RestartType[] = ['permanent', 'transient', 'temporary'];
const AUTO_SHUTDOWNS: readonly AutoShutdown[] = ['never', 'anySignificant', 'allSignificant'];
const JITTER = 0.2;
const DELAY_MAX_MS = 3_600_000;
const SHUTDOWN_MAX_MS = 24 * 3_600_000;
/** Half of a surrogate pair is no character: another node would be told of another name. */
const ID = /^[^/\s\p{Surrogate}]{1,64}$/u;

/** Doubling delays. @throws ActorsError ACTORS_OPTION_INVALID */
export function exponential(options: {
  readonly fromMs: number;
  readonly toMs: number;
  readonly jitter?: number;
}): Backoff {
  requireOptions('exponential', options);
  const { fromMs, toMs, jitter = JITTER, ...rest } = options;
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined) throw invalid(`backoff has no option ${unknown}`);
  for (const [name, given] of Object.entries({ fromMs, toMs, jitter })) checkNumber(name, given);
  if (!(fromMs > 0 && fromMs <= toMs && toMs <= DELAY_MAX_MS)) {
    throw invalid(
      `backoff is from ${fromMs} to ${toMs} ms; ` +
        `it must rise from above 0 to at most ${DELAY_MAX_MS}`,
    );
  }
  if (!(jitter >= 0 && jitter < 1))
    throw invalid(`jitter is ${jitter}; it must be from 0 to below 1`);
  return Object.freeze({ fromMs, toMs, jitter });
}

/** Defaults of SupervisorOptions. */
export const supervisorDefaults: Required<SupervisorPolicy> & { readonly strategy: 'oneForOne' } =
  Object.freeze({
    strategy: 'oneForOne',
    maxRestarts: MAX_RESTARTS,
    withinMs: RESTART_WINDOW_MS,
    backoff: exponential({ fromMs: 10, toMs: 1_000 }),
    autoShutdown: 'never',
  });

/**
 * A supervisor's specification.
 * @throws ActorsError ACTORS_OPTION_INVALID
 */
export function supervisor<B extends AnyBehaviour>(options: SimpleOptions<B>): SimpleSpec<B>;
export function supervisor<const C extends readonly ChildSpec[]>(
  options: GroupOptions<C>,
): GroupSpec<C>;
export function supervisor(options: SupervisorOptions): SupervisorSpec {
  return resolveSupervisor(options);
}

/** `supervisor` for any strategy. @throws ActorsError ACTORS_OPTION_INVALID */
export function resolveSupervisor(options: SupervisorOptions): SupervisorSpec {
  requireOptions('supervisor', options);
  for (const key of Object.keys(options)) {
    if (key !== 'children' && !Object.hasOwn(supervisorDefaults, key))
      throw invalid(`supervisor has no option ${key}`);
  }
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  const { backoff, ...rest } = { ...supervisorDefaults, ...Object.fromEntries(given) };
  const spec = Object.freeze({ ...rest, backoff: checkedBackoff(backoff) }) as SupervisorSpec;
  oneOf('strategy', spec.strategy, STRATEGIES);
  oneOf('autoShutdown', spec.autoShutdown, AUTO_SHUTDOWNS);
  if (!Number.isInteger(spec.maxRestarts) || spec.maxRestarts < 0 || spec.maxRestarts > 1_000_000) {
    throw invalid(`maxRestarts is ${spec.maxRestarts}; it must be an integer from 0 to 1000000`);
  }
  checkNumber('withinMs', spec.withinMs);
  if (!(spec.withinMs > 0 && spec.withinMs <= SHUTDOWN_MAX_MS)) {
    throw invalid(
      `withinMs is ${spec.withinMs}; it must be above 0 and at most ${SHUTDOWN_MAX_MS}`,
    );
  }
  const slowestMs = slowestExhaustionMs(spec);
  if (slowestMs >= spec.withinMs) {
    throw invalid(
      `backoff takes up to ${slowestMs} ms for ${spec.maxRestarts + 1} failures, ` +
        `withinMs is ${spec.withinMs}: ` +
        'the supervisor would never give up',
    );
  }
  checkChildren(spec);
  return spec;
}

function checkedBackoff(backoff: SupervisorPolicy['backoff']): SupervisorPolicy['backoff'] {
  if (backoff === 'none') return backoff;
  if (typeof backoff === 'object' && backoff !== null) return exponential(backoff);
  throw invalid(`backoff is ${String(backoff)}; it must be 'none' or made by exponential`);
}

function checkChildren(spec: SupervisorSpec): void {
  const listed = Array.isArray(spec.children);
  if (listed === (spec.strategy === 'simpleOneForOne')) {
    throw invalid(
      `children of strategy ${spec.strategy} are ` +
        (listed ? 'a list; they must be a template' : 'a template; they must be a list'),
    );
  }
  if (spec.strategy === 'simpleOneForOne') {
    if (spec.children?.behaviour === undefined)
      throw invalid(`children of ${spec.strategy} must be a template; template(…) makes one`);
    checkSignificance(`template ${spec.children.behaviour.name}`, spec.children, spec.autoShutdown);
    return;
  }
  const { children, autoShutdown } = spec;
  if (children.length > CHILDREN_MAX)
    throw invalid(`${children.length} children; at most ${CHILDREN_MAX}`);
  const ids = new Set<string>();
  for (const one of children) {
    if (one?.subject?.kind === undefined)
      throw invalid(`a child is ${described(one)}; child(…) makes one`);
    if (ids.has(one.id)) throw invalid(`two children are named ${one.id}`);
    ids.add(one.id);
    checkSignificance(`child ${one.id}`, one, autoShutdown);
  }
}

/** @throws ActorsError ACTORS_OPTION_INVALID for what cannot be a part of a path */
export function checkName(name: string, what: 'a child' | 'a tree'): void {
  if (typeof name !== 'string') throw invalid(`${String(name)} cannot name ${what}; it is no text`);
  if (ID.test(name)) return;
  throw invalid(`"${name}" cannot name ${what}; 1 to 64 characters without / and white space`);
}

/** @throws ActorsError ACTORS_OPTION_INVALID for a significant child without automatic shutdown */
export function checkSignificance(
  subject: string,
  policy: Pick<ChildPolicy, 'significant'>,
  autoShutdown: AutoShutdown,
): void {
  if (!policy.significant || autoShutdown !== 'never') return;
  throw invalid(
    `${subject} is significant; autoShutdown of its supervisor is never, ` +
      'and must be anySignificant or allSignificant',
  );
}

function oneOf(name: string, given: string, known: readonly string[]): void {
  if (!known.includes(given))
    throw invalid(`${name} is ${given}; it must be one of ${known.join(', ')}`);
}

/** The longest that maxRestarts + 1 failures without pause can take because of the back-off. */
function slowestExhaustionMs({ backoff, maxRestarts }: SupervisorSpec): number {
  if (backoff === 'none') return 0;
  let sumMs = 0;
  let delayMs = backoff.fromMs;
  for (let restart = 2; restart <= maxRestarts; restart++) {
    if (delayMs >= backoff.toMs) {
      sumMs += (maxRestarts - restart + 1) * backoff.toMs;
      break;
    }
    sumMs += delayMs;
    delayMs = Math.min(backoff.toMs, delayMs * 2);
  }
  return Math.ceil(sumMs * (1 + backoff.jitter));
}

/**
 * A child of a supervisor. `id` is unique among its siblings. @throws ActorsError
 * ACTORS_OPTION_INVALID
 */
export function child<const I extends string, S extends SupervisorSpec>(
  id: I,
  spec: S,
  options?: SupervisorChildOptions,
): SupervisorChildSpec<I, S>;
export function child<const I extends string, B extends AnyBehaviour>(
  id: I,
  behaviour: B,
  ...rest: ChildArguments<B>
): ActorChildSpec<I, B>;
export function child(
  id: string,
  first: SupervisorSpec | AnyBehaviour,
  second?: unknown,
  third?: ChildOptions,
): ChildSpec {
  checkName(id, 'a child');
  if (typeof first !== 'object' || first === null)
    throw invalid(`child ${id} is of ${described(first)}, must be of a behaviour or a supervisor`);
  if ('children' in first) {
    const { restart, significant, ...rest } = (second ?? {}) as ChildOptions;
    const policy = policyOf(`child ${id}`, { restart, significant, ...NESTED_TIMES }, rest);
    const subject = { kind: 'supervisor' as const, spec: first };
    return Object.freeze({ id, subject, ...policy });
  }
  const subject = { kind: 'actor' as const, behaviour: first, args: second };
  const { worker, ...given } = third ?? {};
  return Object.freeze({ id, subject, ...policyOf(`child ${id}`, given), worker });
}

/**
 * What all children of a simpleOneForOne supervisor have in common; each is started by a call with
 * its own arguments. @throws ActorsError ACTORS_OPTION_INVALID
 */
export function template<B extends AnyBehaviour>(
  behaviour: B,
  options: ChildOptions = {},
): ChildTemplate<B> {
  if (typeof behaviour !== 'object' || behaviour === null)
    throw invalid(`a template is of ${described(behaviour)}, must be of a behaviour`);
  requireOptions('template', options);
  const { worker, ...given } = options;
  return Object.freeze({ behaviour, ...policyOf(`template ${behaviour.name}`, given), worker });
}

/**
 * The policy of a child or a template, which may be a changed copy of one that was checked.
 * @throws ActorsError ACTORS_OPTION_INVALID
 */
export function checkedPolicy(subject: string, policy: ChildPolicy): ChildPolicy {
  const { restart, shutdownMs, startTimeoutMs, significant } = policy;
  return policyOf(subject, { restart, shutdownMs, startTimeoutMs, significant });
}

function policyOf(
  subject: string,
  options: Omit<ChildOptions, 'worker'>,
  unknownOptions: object = {},
): ChildPolicy {
  const {
    restart = childDefaults.restart,
    shutdownMs = childDefaults.shutdownMs,
    startTimeoutMs = childDefaults.startTimeoutMs,
    significant = childDefaults.significant,
    ...rest
  } = options;
  const [unknown] = Object.keys({ ...rest, ...unknownOptions });
  if (unknown !== undefined) throw invalid(`${subject} has no option ${unknown}`);
  oneOf(`${subject}: restart`, restart, RESTART_TYPES);
  checkTime(`${subject}: shutdownMs`, shutdownMs, 'from 0');
  checkTime(`${subject}: startTimeoutMs`, startTimeoutMs, 'above 0');
  if (significant && restart === 'permanent') {
    throw invalid(
      `${subject} is significant and permanent; a significant child must be transient or temporary`,
    );
  }
  return { restart, shutdownMs, startTimeoutMs, significant };
}

function checkTime(name: string, ms: number, from: 'from 0' | 'above 0'): void {
  checkNumber(name, ms);
  const known = ms === Infinity || ms <= SHUTDOWN_MAX_MS;
  if ((from === 'from 0' ? ms >= 0 : ms > 0) && known) return;
  throw invalid(`${name} is ${ms}; it must be ${from} and at most ${SHUTDOWN_MAX_MS}, or Infinity`);
}

/** A comparison lets a text of digits through, and a sum then appends it. */
function checkNumber(name: string, given: unknown): void {
  if (typeof given !== 'number')
    throw invalid(`${name} is of type ${typeof given}; it must be a number`);
}

function described(given: unknown): string {
  if (typeof given === 'function') return 'a function';
  return typeof given === 'object' && given !== null ? 'an object' : String(given);
}

function invalid(text: string): ActorsError {
  return new ActorsError('ACTORS_OPTION_INVALID', text);
}
