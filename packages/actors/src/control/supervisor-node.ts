/**
 * A supervisor: starts, stops and restarts its children by its strategy. The root of a tree has no
 * parent. What callers ask of it is in child-commands.ts.
 */
import type { Timer } from '@ganglion/runtime/contract';
import { because, textOf } from '../errors.js';
import type { PlannedChild, SupervisorPlan } from '../protocol.js';
import type { IdWords } from '../spawn.js';
import { ActorNode } from './actor-node.js';
import { ChildCommands } from './child-commands.js';
import { LoneRestarts } from './lone-restarts.js';
import { callsForRestart, decideRestart, RecentTimes } from './restart-policy.js';
import { NOBODY, notStarted } from './supervision.js';
import type {
  Ending, Node, Parent, StartOutcome, StopWatcher, SupervisedActors,
} from './supervision.js';

/** A restart of several children. */
interface GroupRestart {
  readonly members: ReadonlySet<Node>;
  /** The start may not begin before: the longest of the back-offs that led to it. */
  readonly dueMs: number;
  phase: 'stopping' | 'waiting' | 'starting';
  timer: Timer | undefined;
}

/** See the file's header. */
export class SupervisorNode implements Node, Parent {
  readonly path: string;
  readonly plan: PlannedChild;
  readonly spec: SupervisorPlan;
  readonly commands: ChildCommands;
  readonly failures: RecentTimes = new RecentTimes();
  restarts = 0;
  readonly #actors: SupervisedActors;
  readonly #parent: Parent | undefined;
  readonly #onReleased: () => void;
  /** The children of the specification, whatever became of them. */
  readonly #listed: readonly Node[];
  /** In start order. */
  readonly #children = new Map<string, Node>();
  readonly #lone: LoneRestarts;
  readonly #onSettled: (() => void)[] = [];
  #id: IdWords = NOBODY;
  #state: 'down' | 'starting' | 'running' | 'stopping' = 'down';
  #restartTimes = new RecentTimes();
  /** The last event that was counted as a failure. */
  #lastEvent = 0;
  #group: GroupRestart | undefined;
  #onStart: ((outcome: StartOutcome) => void) | undefined;
  /** The child that is being started in its order. */
  #current: Node | undefined;
  /** Why the supervisor ends when its children have started, if it has done by then. */
  #done: string | undefined;
  #stopped: Promise<void> = Promise.resolve();
  /** Changes when what is under way with the children is dropped (SUPERVISION-5). */
  #era = 0;
  /** True if its parent, and not it alone, wants it down. */
  #stopAsked = false;
  /** Of the stop under way. */
  #watcher: StopWatcher | undefined;

  constructor(
    actors: SupervisedActors,
    parent: Parent | undefined,
    plan: PlannedChild,
    spec: SupervisorPlan,
    onReleased: () => void = () => undefined,
  ) {
    this.#actors = actors;
    this.#parent = parent;
    this.#onReleased = onReleased;
    this.plan = plan;
    this.spec = spec;
    this.path = parent === undefined ? plan.id : `${parent.path}/${plan.id}`;
    this.commands = new ChildCommands(this, actors);
    this.#lone = new LoneRestarts(actors.timers, (child, why) => this.#startFailed(child, why));
    this.#listed = spec.children.map((child) => this.#makeNode(child));
  }

  get id(): IdWords {
    return this.#id;
  }

  get state(): Node['state'] {
    return this.#state;
  }

  get children(): ReadonlyMap<string, Node> {
    return this.#children;
  }

  start(): Promise<StartOutcome> {
    return new Promise((resolve) => {
      this.#era += 1;
      this.#stopAsked = false;
      this.#restartTimes = new RecentTimes();
      this.#done = undefined;
      try {
        this.#open();
      } catch (error) {
        const text = notStarted(this.path, { reason: 'startFailed', text: textOf(error) });
        resolve({ state: 'failed', text });
        return;
      }
      this.#onStart = resolve;
      this.#setState('starting');
      this.#children.clear();
      for (const child of this.#listed) this.#children.set(child.plan.id, child);
      void this.#startAll(this.#listed, this.#era);
    });
  }

  stop(watcher?: StopWatcher): Promise<void> {
    this.#stopAsked = true;
    return this.#halt(watcher);
  }

  kill(): Promise<void> {
    for (const child of this.#children.values()) void child.kill();
    return this.stop();
  }

  release(): readonly IdWords[] {
    const children = this.#id === NOBODY ? [] : [...this.#children.values()];
    const ids = children.toReversed().flatMap((child) => child.release());
    if (this.#id !== NOBODY) this.#actors.close(this.#id);
    this.#id = NOBODY;
    this.#onReleased();
    return ids;
  }

  childExited(child: Node, ending: Ending): void {
    if (this.#state === 'stopping') this.#watcher?.down(child);
    if (this.#state !== 'running' && this.#state !== 'starting') return;
    if (this.#group?.phase === 'stopping' && this.#group.members.has(child)) return;
    if (!callsForRestart(child.plan.restart, ending.reason)) {
      this.#childEnded(child, ending);
      return;
    }
    const { event } = ending;
    const charged = event !== undefined && event <= this.#lastEvent;
    this.#lastEvent = Math.max(event ?? 0, this.#lastEvent);
    const history = {
      restarts: charged ? undefined : this.#restartTimes,
      failures: child.failures,
    };
    const { clock, random } = this.#actors;
    const decision = decideRestart(this.spec, history, clock.monotonicMs(), random.float());
    if (decision.kind === 'giveUp') {
      this.#giveUp(child, ending);
      return;
    }
    child.restarts += 1;
    const { delayMs } = decision;
    const { restarts } = child;
    const { reason, text } = ending;
    this.#actors.emit({ kind: 'restart', child: child.path, reason, text, delayMs, restarts });
    const { strategy } = this.spec;
    if (strategy === 'oneForOne' || strategy === 'simpleOneForOne')
      return this.#lone.begin(child, delayMs);
    const all = [...this.#children.values()];
    void this.#restartGroup(all.slice(strategy === 'oneForAll' ? 0 : all.indexOf(child)), delayMs);
  }

  /**
   * Resolves when no group is being started or restarted, or the supervisor does not run; undefined
   * if that is so.
   */
  unsettled(): Promise<void> | undefined {
    const busy = this.#state === 'starting' || this.#group !== undefined;
    return busy ? new Promise((resolve) => this.#onSettled.push(resolve)) : undefined;
  }

  /** True for a child that is down and will be started without being asked for. */
  isRestarting(child: Node): boolean {
    if (child.state !== 'down') return false;
    return this.#lone.has(child) || (this.#group?.members.has(child) ?? false);
  }

  /** Adds a child behind the others. */
  add(plan: PlannedChild): Node {
    const child = this.#makeNode(plan);
    this.#children.set(plan.id, child);
    return child;
  }

  /** Ends a child that is down for good; it is no child any more. */
  forget(child: Node): readonly IdWords[] {
    const ids = child.release();
    const { id } = child.plan;
    if (this.#children.get(id) !== child) return ids;
    this.#children.delete(id);
    this.#actors.changed({ kind: 'forgotten', parent: this.#id, id });
    return ids;
  }

  /** Stops a child and does not start it again. */
  terminate(child: Node): Promise<void> {
    this.#lone.cancel(child);
    return child.stop();
  }

  /** Ends the supervisor if its significant children have ended, and that is known by now. */
  reconsider(): void {
    // Of children that are being started it is not known yet which will run.
    const isKnown = this.#group === undefined || this.spec.autoShutdown !== 'allSignificant';
    if (this.#state === 'running' && isKnown) this.#endIfDone();
  }

  #makeNode(plan: PlannedChild): Node {
    const { subject } = plan;
    return subject.kind === 'actor'
      ? new ActorNode(this.#actors, this, plan, subject)
      : new SupervisorNode(this.#actors, this, plan, subject.plan);
  }

  #open(): void {
    if (this.#id !== NOBODY) return;
    const parent = this.#parent?.id ?? NOBODY;
    this.#id = this.#actors.open(parent, this.plan.epoch);
    const { id } = this.plan;
    this.#actors.changed({ kind: 'placed', parent, id, subject: 'supervisor', words: this.#id });
  }

  /** Starts children in order, unless the era changes. Each is down, or forgotten. */
  async #startAll(children: readonly Node[], era: number): Promise<void> {
    for (const child of children) {
      if (this.#children.get(child.plan.id) !== child) continue;
      this.#current = child;
      const outcome = await child.start();
      if (era !== this.#era) return;
      if (outcome.state === 'running' || this.commands.takesFailure(child, outcome.text)) continue;
      if (this.#state === 'starting') await this.#failStart(outcome.text);
      else this.#startFailed(child, outcome);
      return;
    }
    this.#current = undefined;
    this.#group = undefined;
    if (this.#state === 'starting') this.#setState('running');
    this.#settleStart({ state: 'running' });
    this.#tellSettled();
    this.#endIfDone();
  }

  async #failStart(text: string): Promise<void> {
    const onStart = this.#onStart;
    this.#onStart = undefined;
    await this.#halt();
    onStart?.({ state: 'failed', text });
  }

  #startFailed(child: Node, { text, event }: Omit<Ending, 'reason'>): void {
    this.childExited(child, { reason: 'startFailed', text, event });
  }

  /** Stops children in reverse order and, when the back-off is over, starts them in order. */
  async #restartGroup(members: readonly Node[], delayMs: number): Promise<void> {
    const { clock, timers } = this.#actors;
    const era = (this.#era += 1);
    this.#group?.timer?.cancel();
    const dueMs = Math.max(clock.monotonicMs() + delayMs, this.#group?.dueMs ?? 0);
    const group: GroupRestart = {
      members: new Set(members),
      dueMs,
      phase: 'stopping',
      timer: undefined,
    };
    this.#group = group;
    for (const member of members.toReversed()) {
      await member.stop();
      if (era !== this.#era) return;
    }
    group.phase = 'waiting';
    const text = 'its group is restarted';
    const gone = members.filter(({ plan }) => plan.restart === 'temporary');
    const ids = gone.flatMap((member) => this.forget(member));
    for (const { path } of gone)
      this.#actors.emit({ kind: 'exit', actor: path, reason: 'shutdown', text });
    if (ids.length > 0) await this.#actors.ended(ids);
    if (era !== this.#era) return;
    const start = (): void => {
      group.phase = 'starting';
      void this.#startAll(members, era);
    };
    const waitMs = dueMs - clock.monotonicMs();
    if (waitMs <= 0) start();
    else group.timer = timers.after(waitMs, start);
  }

  /** A child ended that is not started again. */
  #childEnded(child: Node, ending: Ending): void {
    const { reason, text } = ending;
    this.#actors.emit({ kind: 'exit', actor: child.path, reason, text });
    if (child.plan.restart === 'temporary' || this.spec.strategy === 'simpleOneForOne')
      this.forget(child);
    else child.release();
    if (!child.plan.significant) return;
    this.#done = `its significant child ${child.plan.id} has ended (${ending.reason})`;
    this.reconsider();
  }

  #endIfDone(): void {
    const { autoShutdown } = this.spec;
    if (this.#done === undefined) return;
    let isAnyLeft = false;
    for (const child of autoShutdown === 'allSignificant' ? this.#children.values() : []) {
      if (!child.plan.significant || (child.state === 'down' && !this.isRestarting(child)))
        continue;
      isAnyLeft = true;
      if (this.commands.concerns(child)) continue;
      this.#done = undefined;
      return;
    }
    if (autoShutdown === 'never') this.#done = undefined;
    else if (!isAnyLeft) void this.#end(this.#done);
  }

  #giveUp(child: Node, ending: Ending): void {
    const text =
      `${child.path} exited (${because(ending.reason, ending.text)}) more than ` +
      `${this.spec.maxRestarts} times within ${this.spec.withinMs} ms`;
    this.#actors.emit({ kind: 'escalation', supervisor: this.path, text });
    // The start that this ends fails, and tells whoever began it: one death is one exit.
    if (this.#state === 'starting')
      void this.#failStart(notStarted(this.path, { reason: 'startFailed', text }));
    else void this.#end(text);
  }

  /** Ends by its own decision. */
  async #end(text: string): Promise<void> {
    const ending: Ending = { reason: 'shutdown', text };
    const halted = this.#halt();
    const era = this.#era;
    await halted;
    if (this.#stopAsked || era !== this.#era) return;
    if (this.#parent !== undefined) {
      this.#parent.childExited(this, ending);
      return;
    }
    if (this.#done === text) this.#actors.emit({ kind: 'exit', actor: this.path, ...ending });
    this.release();
  }

  #halt(watcher?: StopWatcher): Promise<void> {
    if (this.#state === 'down') return Promise.resolve();
    if (this.#state !== 'stopping') this.#stopped = this.#stopChildren(watcher);
    else watcher?.down(this);
    return this.#stopped;
  }

  async #stopChildren(watcher: StopWatcher | undefined): Promise<void> {
    this.#era += 1;
    this.#setState('stopping');
    this.#lone.cancelAll();
    this.#group?.timer?.cancel();
    this.#group = undefined;
    const { path } = this.#current ?? this;
    this.#current = undefined;
    const children = [...this.#children.values()];
    this.#watcher = watcher;
    for (const child of children)
      if (child.state === 'down' || child.state === 'stopping') watcher?.down(child);
    if (this.spec.strategy === 'simpleOneForOne')
      await Promise.all(children.map((child) => child.stop()));
    else for (const child of children.toReversed()) await child.stop(watcher);
    const added = children.filter((child) => !this.#listed.includes(child));
    const ids = added.flatMap((child) => this.forget(child));
    if (ids.length > 0) await this.#actors.ended(ids);
    this.#setState('down');
    const text = notStarted(path, { reason: 'shutdown', text: '' });
    this.#settleStart({ state: 'stopped', text });
    this.#tellSettled();
  }

  #settleStart(outcome: StartOutcome): void {
    this.#onStart?.(outcome);
    this.#onStart = undefined;
  }

  #tellSettled(): void {
    for (const resolve of this.#onSettled.splice(0)) resolve();
  }

  #setState(state: 'starting' | 'running' | 'stopping' | 'down'): void {
    this.#state = state;
    if (state !== 'stopping') this.#actors.show(this.#id, state);
  }
}
