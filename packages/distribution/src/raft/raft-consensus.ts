/**
 * `Consensus` by Raft: a `RaftNode` with its disk, its links and its clock, and on top what the
 * group's log means (group-state.ts).
 */
import assert from 'node:assert/strict';
import { textOf } from '@ganglion/runtime';
import type { Timer } from '@ganglion/runtime/contract';
import { abortable } from '../abortable.js';
import { decode, encode } from '../binary.js';
import type { Committed, Consensus, ConsensusStatus, Lease, MemberChange } from '../contract.js';
import { DistributionError } from '../errors.js';
import { History } from '../history.js';
import { inDoubt } from '../in-doubt.js';
import { MessageLinks } from '../message-links.js';
import { requireChange } from '../options.js';
import { Announcements } from './announcements.js';
import { attempt } from './attempt.js';
import { Changes } from './changes.js';
import { isMajorityWithout, isVoter, membersOf } from './configuration.js';
import type { Configuration, Entry, RaftMessage, Snapshot } from './contract.js';
import { Electorate } from './electorate.js';
import { commandForm, encodeGroup, savedGroupForm } from './forms.js';
import type { GroupMessage } from './group-message.js';
import { isNotice, submitsOf } from './group-message.js';
import type { Effect } from './group-state.js';
import { GroupState } from './group-state.js';
import { HeldLeases } from './held-leases.js';
import { LeaseWatch } from './lease-watch.js';
import type { MemberDisk } from './member-disk.js';
import { nextBoot } from './member-disk.js';
import { satisfies } from './members.js';
import { Origin } from './origin.js';
import { RaftDriver } from './raft-driver.js';
import { RaftNode } from './raft-node.js';
import type { ResolvedRaftOptions } from './raft-options.js';
import { nodeOptionsOf } from './raft-options.js';
import { Reads } from './reads.js';
import { Route } from './route.js';
import { lossBy } from './scrutiny.js';
import type { Content } from './submissions.js';
import { Submissions } from './submissions.js';
import { Trickle } from './trickle.js';

/** Leases are renewed so often in the time that they last. */
const RENEWALS = 3;

/** See the file's header; `raft()` makes one. */
export class RaftConsensus implements Consensus {
  readonly name = 'raft';
  readonly #options: ResolvedRaftOptions;
  readonly #closeDisk: () => Promise<void>;
  readonly #node: RaftNode;
  readonly #driver: RaftDriver;
  readonly #links: MessageLinks<GroupMessage>;
  readonly #state = new GroupState();
  readonly #history: History;
  readonly #submissions: Submissions;
  readonly #leaseWatch = new LeaseWatch();
  #boot: number;
  /** There is something to do at the end of this turn. */
  #isDue = false;
  #configuration: Configuration;
  #applied = 0;
  readonly #reads: Reads;
  readonly #route: Route;
  readonly #trickle: Trickle;
  readonly #changes = new Changes();
  readonly #electorate: Electorate;
  readonly #held: HeldLeases;
  /** Of the last renewal; Infinity while one is under way. */
  #renewalMs = 0;
  #timer: Timer | undefined;
  /** When the next tick is due. */
  #tickAtMs = 0;
  readonly #announcements: Announcements;
  #withdrawn: DistributionError | undefined;
  #stopped: DistributionError | undefined;

  constructor(options: ResolvedRaftOptions, disk: MemberDisk) {
    const { id, random, transport, clock, timers, silenceMs, addressOf } = options;
    const { store, store: { stored }, boot, close } = disk;
    this.#options = options;
    this.#closeDisk = close;
    this.#boot = boot;
    // A leader may yet answer reads of earlier starts: their numbers are far from these.
    const lastRead = random.fork(`reads of boot ${boot}`).u32() * 2 ** 20;
    this.#reads = new Reads(lastRead, options.pendingMax);
    this.#trickle = new Trickle(options);
    this.#electorate = new Electorate(id, options.isAlive);
    this.#held = new HeldLeases(clock, (ticket, epoch) => this.#submissions.grant(ticket, epoch));
    this.#history = new History(options);
    this.#submissions = new Submissions(options);
    this.#submissions.begin({ node: id, boot });
    this.#configuration = stored.snapshot.configuration;
    this.#node = new RaftNode(nodeOptionsOf(options), stored);
    this.#announcements = new Announcements(this.#node, timers, () => this.#work());
    const origin = new Origin(options, this.#node, disk);
    this.#links = new MessageLinks<GroupMessage>({
      transport, clock, timers, silenceMs, addressOf,
      encode: (message, to) => origin.encode(message, to),
      decode: (frame) => origin.decode(frame),
      receive: (message) => this.#receive(message),
      notices: { pauseMs: options.tickMs, to: (peer) => this.#route.noticeTo(peer), is: isNotice },
    });
    this.#route = new Route(options, this.#node, this.#links);
    this.#driver = new RaftDriver({
      node: this.#node,
      store,
      witness: options.witness,
      snapshotBytes: options.snapshotBytes,
      snapshotEntries: options.snapshotEntries,
      send: (message) => this.#route.send(message),
      apply: (entries) => this.#applyAll(entries),
      restore: (snapshot) => this.#restore(snapshot),
      confirmed: ({ read, index }) => this.#reads.confirm(read, index, this.#applied),
      save: () => encodeGroup({
        state: this.#state.save(), length: this.#history.length, retained: this.#history.retained(),
      }),
      failed: (cause) => this.#end(new DistributionError(
        'DISTRIBUTION_STOPPED', `the log of ${id} cannot be written: ${textOf(cause)}`, { cause })),
    });
    if (stored.snapshot.index > 0) this.#restore(stored.snapshot);
  }

  async start(): Promise<void> {
    await this.#links.listen(this.#options.address);
    this.#tick();
  }

  propose(command: Uint8Array): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#requireRunning();
      this.#submissions.propose(command, { resolve, reject });
      this.#work();
    });
  }

  async read(): Promise<void> {
    this.#requireRunning();
    this.#work();
    return new Promise((resolve, reject) => this.#reads.add({ resolve, reject }));
  }

  committed(from: number): AsyncIterable<Committed> {
    assert(Number.isInteger(from) && from >= 1, `from is ${from}, indices count from 1`);
    return this.#history.readFrom(from);
  }

  async lease(name: string, signal?: AbortSignal): Promise<Lease> {
    if (this.#withdrawn !== undefined) throw this.#withdrawn;
    const { leaseMs, leaseWaitersMax: waitersMax } = this.#options;
    const epoch = await this.#submit({ kind: 'acquire', name, leaseMs, waitersMax }, signal);
    return this.#held.lease(name, epoch, () => this.#submit({ kind: 'release', name, epoch }));
  }

  /** Before a stop: rejects calls of `lease`. If it had any, resolves when the group knows. */
  withdraw(): Promise<unknown> | undefined {
    this.#withdrawn = new DistributionError('DISTRIBUTION_STOPPED', 'this node leaves or stops');
    if (this.#held.size === 0 && !this.#submissions.concernsLeases) return undefined;
    this.#submissions.endClaims(this.#withdrawn);
    return this.#submit({ kind: 'withdraw', kept: this.#held.epochs }).catch(() => undefined);
  }

  /** Whether this member votes, and the others that it takes for alive are no majority. */
  get isNeeded(): boolean {
    const now = this.#configuration;
    const { id, isAlive } = this.#options;
    const absent = membersOf(now).filter((member) => member === id || !isAlive(member));
    return isVoter(now, id) && !isMajorityWithout(now, absent);
  }

  members(): readonly string[] {
    return membersOf(this.#configuration);
  }

  async changeMembers(given: MemberChange): Promise<void> {
    const change = requireChange(given);
    await this.read(); // or a configuration of the past might be taken for the decision
    this.#requireRunning();
    if (satisfies(this.#configuration, change)) return;
    await new Promise<void>((resolve, reject) => {
      this.#changes.add(change, resolve, reject);
      this.#requestChange(change);
    });
  }

  status(): ConsensusStatus {
    const { leader } = this.#route;
    const own = this.#node.status.role;
    // On a detour, or in doubt, it asks for votes while it follows.
    const role = own === 'candidate' && leader !== undefined ? 'follower' : own;
    return { role, leader, committedIndex: this.#history.length, committedEntry: this.#applied };
  }

  async stop(): Promise<void> {
    if (this.#stopped === undefined) for (const call of this.#node.resign()) this.#route.send(call);
    this.#end(new DistributionError('DISTRIBUTION_STOPPED', 'the consensus was stopped'));
    await this.#driver.stop();
    await this.#links.close();
    await this.#closeDisk();
  }

  #tick(): void {
    const { id, tickMs, timers, leaseMs, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    // From when this one was due, so that lateness does not add up; from now after a long pause.
    this.#tickAtMs = (nowMs - this.#tickAtMs < tickMs ? this.#tickAtMs : nowMs) + tickMs;
    this.#timer = timers.after(this.#tickAtMs - nowMs, () => this.#tick());
    this.#node.tick();
    this.#submissions.tick(this.#route.tick(this.#isWaiting));
    const hasClaims = this.#held.size > 0 || this.#submissions.hasClaims;
    // The leases of an earlier start pass on with the first command of this one.
    const isHeir = this.#renewalMs === 0 && this.#state.hasClaims(id, this.#boot - 1);
    if (isHeir || (hasClaims && nowMs >= this.#renewalMs + leaseMs / RENEWALS)) this.#renew(nowMs);
    const { role } = this.#node.status;
    if (role !== 'leader') this.#leaseWatch.clear();
    else for (const expiry of this.#leaseWatch.expired(this.#state.claimants(), nowMs)) {
      attempt(() => this.#node.propose(encode(commandForm, expiry)));
    }
    this.#node.doubt(this.#trickle.tick(this.#node.status));
    this.#electorate.tick(this.#node.status);
    if (role === 'leader') this.#reconfigure(this.#electorate.promotion(this.#configuration));
    for (const change of this.#changes.waiting) this.#requestChange(change);
    const repeated = this.#reads.tick(this.#route.leader);
    if (repeated !== undefined) this.#route.read(repeated.read, repeated.isOverdue);
    this.#work();
  }

  #renew(nowMs: number): void {
    this.#renewalMs = Infinity;
    const end = (): void => void (this.#renewalMs = nowMs);
    this.#submissions.add({ kind: 'renew' }, { resolve: end, reject: end });
  }

  #submit(content: Content, signal?: AbortSignal): Promise<number> {
    return abortable(signal, (caller) => {
      this.#requireRunning();
      this.#submissions.add(content, caller);
      this.#work();
      return () => content.kind === 'acquire' && this.#submissions.cancel(content.name, caller);
    });
  }

  /** Has everything done that one turn brings, together and once the turn is over. */
  #work(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    // A reaction, since Node gives each call of queueMicrotask a context of its own.
    void Promise.resolve().then(() => {
      this.#isDue = false;
      const { leader } = this.#route;
      const { id, earlierBoots, joinedEntry } = this.#options;
      // Its first command would pass on the leases of another disk, whose node may still run.
      const isFree = this.#applied >= joinedEntry && !this.#state.hasClaims(id, earlierBoots);
      if (leader !== undefined && isFree) this.#pass(leader, this.#submissions.due(leader));
      const read = this.#reads.take();
      if (read !== undefined) this.#route.read(read, false);
      if (this.#route.isUnfed) this.#route.fetch(this.members(), this.#isWaiting,
        Math.max(this.#submissions.awaitedTicks, this.#reads.awaitedTicks));
      this.#driver.work();
    });
  }

  get #isWaiting(): boolean {
    return this.#submissions.isWaiting || this.#reads.size + this.#changes.waiting.length > 0;
  }

  #pass(leader: string, commands: readonly Uint8Array[]): void {
    if (commands.length === 0) return;
    const { id, transport } = this.#options;
    if (leader === id) for (const command of commands) attempt(() => this.#node.propose(command));
    else for (const each of submitsOf(leader, commands, transport)) this.#route.call(each);
  }

  /** One from before the last change may be done and undone: who still waits asks again. */
  #requestChange(change: MemberChange, index = this.#applied): void {
    const to = this.#route.leader;
    if (index < this.#node.log.latest.index || to === undefined) return;
    if (to !== this.#options.id) this.#route.call({ kind: 'change', to, change, index });
    else this.#reconfigure(this.#electorate.after(this.#configuration, change));
  }

  #reconfigure(next: Configuration | undefined): void {
    if (next !== undefined) attempt(() => this.#node.reconfigure(next.voters, next.learners));
    this.#work();
  }

  /** @param via who has passed it on */
  #receive(message: GroupMessage, via?: string): void {
    if (message.to !== this.#options.id || this.#stopped !== undefined) return;
    if (message.kind === 'relay') {
      if (message.message.to === message.to) this.#receive(message.message, message.via);
      else this.#route.passOn(message);
    } else if (message.kind === 'change') this.#requestChange(message.change, message.index);
    else if (message.kind === 'echo') this.#route.hearEcho(message, via);
    else if (message.kind !== 'submit') this.#step(message, via);
    else if (this.#node.status.role === 'leader') {
      this.#node.announce(); // its sender is not to be spared what it waits for
      this.#pass(this.#options.id, message.commands);
    }
    this.#work();
  }

  #step(message: RaftMessage, via: string | undefined): void {
    const loss = lossBy(message, this.#node);
    if (loss !== undefined) return this.#end(loss);
    this.#node.step(message);
    this.#trickle.hear(message);
    this.#electorate.hear(message);
    this.#route.hear(message, via);
  }

  #applyAll(entries: readonly Entry[]): void {
    for (const entry of entries) this.#apply(entry);
    if (entries.length === 0) return;
    this.#reads.settle(this.#applied);
    if (this.#submissions.isDue) this.#work();
    if (this.#node.status.role === 'leader') this.#announcements.applied();
  }

  #apply(entry: Entry): void {
    this.#applied = entry.index;
    if (entry.kind === 'configuration') {
      this.#configuration = entry.configuration;
      this.#announcements.isAwaited = true;
      this.#electorate.changed(this.#node.log.latest.configuration);
      this.#changes.settle(this.#configuration);
    } else if (entry.kind === 'command') {
      const command = decode(commandForm, entry.data);
      const isExpiry = command.kind === 'expire';
      this.#announcements.isAwaited ||= command.node !== this.#options.id;
      const effects = isExpiry ? this.#state.expire(command) : this.#state.apply(command);
      const isNew = effects.some(({ kind }) => kind === 'done');
      if (isNew && command.kind === 'commands') this.#history.appendAll(command.data);
      if (!isExpiry) this.#submissions.compare(command, entry.data, isNew);
      for (const effect of effects) this.#take(effect);
    }
  }

  /** What an entry means for this member. */
  #take(effect: Effect): void {
    this.#announcements.isAwaited ||= effect.node !== this.#options.id;
    if (effect.node !== this.#options.id || effect.boot !== this.#boot) return;
    if (effect.kind === 'over') {
      void this.#beginSession();
    } else if (effect.kind === 'held') {
      this.#held.grant(effect.ticket, effect.epoch);
    } else if (effect.kind === 'refused' || effect.kind === 'missed') {
      this.#submissions.fail(effect.ticket, effect.kind);
    } else {
      const sinceMs = this.#submissions.done(effect.ticket) ?? 0;
      this.#held.extend(sinceMs + this.#options.leaseMs);
      this.#submissions.settleDone(effect.ticket, this.#history.length);
    }
  }

  /** After the group has ended this member's session: its leases are lost, its calls go on. */
  async #beginSession(): Promise<void> {
    this.#boot = 0; // nobody's, until the next has begun
    this.#held.clear();
    this.#submissions.begin(undefined);
    const { id, storage } = this.#options;
    try {
      this.#boot = await nextBoot(storage, 0); // there is one on this disk
      this.#submissions.begin({ node: id, boot: this.#boot });
      this.#work();
    } catch (cause) {
      const message = `${id} cannot begin a session`;
      this.#end(new DistributionError('DISTRIBUTION_STOPPED', message, { cause }));
    }
  }

  #restore({ index, configuration, data }: Snapshot): void {
    const { state, length, retained } = decode(savedGroupForm, data);
    this.#applied = index;
    this.#configuration = configuration;
    this.#state.restore(state);
    this.#history.replace(length, retained);
    this.#reads.settle(index);
    const session = { node: this.#options.id, boot: this.#boot };
    this.#state.recall(session, this.#submissions.issued).forEach((effect) => this.#take(effect));
    this.#changes.settle(this.#configuration);
  }

  #end(error: DistributionError): void {
    if (this.#stopped !== undefined) return;
    this.#stopped = error;
    this.#timer?.cancel();
    this.#announcements.end();
    this.#held.clear();
    this.#submissions.end(inDoubt(error));
    this.#reads.end(error);
    this.#changes.end(inDoubt(error));
    this.#history.end();
  }

  #requireRunning(): void {
    if (this.#stopped !== undefined) throw this.#stopped;
  }
}
