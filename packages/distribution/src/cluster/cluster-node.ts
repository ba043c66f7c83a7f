/**
 * A node of a cluster: it drives the membership's gossip and the leader's duties, and makes one
 * picture of what the log says and what is heard.
 *
 * CLUSTER-NODE-1 (CLUSTER-C5): silence makes a member suspect. It is removed when the log says so;
 *   a node that hears it of itself stops.
 */
import type { Timer } from '@ganglion/runtime/contract';
import type { Consensus } from '../contract.js';
import { DistributionError } from '../errors.js';
import type { Port } from '../links/port.js';
import type { SwimEvent } from '../membership/roster.js';
import { retransmitLimit } from '../membership/scales.js';
import type { SwimNode } from '../membership/swim-node.js';
import { voterCount } from '../raft/members.js';
import { ADDRESSES_MAX } from './address-book.js';
import { Admission } from './admission.js';
import { Caretaker } from './caretaker.js';
import type { Cluster } from './cluster.js';
import { Comeback } from './comeback.js';
import { Departure } from './departure.js';
import { ASK_MS } from './entrance.js';
import { Farewell } from './farewell.js';
import { Leavers } from './leavers.js';
import { LoadBoard } from './load-board.js';
import { LoadReporter } from './load-reporter.js';
import { firstMeeting } from './meeting.js';
import type { ClusterMessage, RegistryDigest, RegistrySnapshot } from './messages.js';
import type { ClusterNodeParts } from './node-parts.js';
import type { RegisteredNode, RegistryChange } from './registry.js';
import { RegistryCheck } from './registry-check.js';
import { encodeCommand, RegistryLog } from './registry-log.js';
import { isMet, removedStart, Roll, startOf } from './roll.js';
import type { ClusterEvent, ClusterMember } from './roll.js';
import { Search } from './search.js';

/** See the file's header. */
export class ClusterNode implements Cluster {
  readonly #parts: ClusterNodeParts;
  readonly #log: RegistryLog;
  readonly #roll: Roll;
  readonly #admission: Admission;
  readonly #comeback: Comeback;
  readonly #search: Search;
  readonly #caretaker: Caretaker;
  readonly #leavers: Leavers;
  readonly #farewell: Farewell;
  readonly #departure: Departure;
  readonly #board = new LoadBoard();
  readonly #reporter: LoadReporter;
  readonly #check: RegistryCheck;
  readonly #listeners = new Set<(event: ClusterEvent) => void>();
  /** By id, the start whose silence has lasted long enough for its removal. */
  readonly #due = new Map<string, number>();
  readonly #heardMs = new Map<string, number>();
  #self: RegisteredNode | undefined;
  #stopping: Promise<void> | undefined;
  readonly #end = Promise.withResolvers<Error | undefined>();
  readonly ended: Promise<Error | undefined> = this.#end.promise;
  #timer: Timer | undefined;
  #nextAskMs = 0;

  constructor(parts: ClusterNodeParts) {
    const { options, consensus, start, cluster, send, swim } = parts;
    const log = new RegistryLog(options.storage, (...news) => this.#follow(...news));
    this.#parts = parts;
    this.#log = log;
    this.#roll = new Roll(swim, (event) => {
      const known = this.#roll.first(ADDRESSES_MAX + 1); // one may be this node
      parts.addressBook.note(known.filter(({ node }) => node.id !== options.id));
      const earlier = [...this.#listeners];
      for (const listener of earlier) if (this.#listeners.has(listener)) listener(event);
    });
    const hasRaft = options.consensus === undefined;
    this.#admission = new Admission({
      ...parts, hasRaft, log,
      clock: options.clock,
      removedStart: (id) => removedStart(swim.member(id)),
    });
    this.#comeback = new Comeback(parts);
    this.#search = new Search(parts);
    this.#leavers = new Leavers(consensus);
    this.#farewell = new Farewell(parts, log.registry);
    this.#departure = new Departure({
      ...parts,
      farewell: this.#farewell,
      onOver: (kind) => this.#self && this.#roll.end(kind, this.#self),
      close: () => this.#stop(undefined),
      fail: (reason) => this.#fail(reason),
    });
    this.#reporter = new LoadReporter({
      ...options,
      boot: start.boot,
      board: this.#board,
      others: () => this.#others(),
      sentMax: () => retransmitLimit(options.timings.retransmitFactor, swim.activeCount),
      spread: (to, reports) => parts.sendAll(to, { kind: 'loads', cluster, reports }),
    });
    this.#check = new RegistryCheck({
      ...options, cluster, consensus, log, send,
      addressOf: (id) => swim.member(id)?.address,
      fail: (reason) => this.#fail(reason),
    });
    this.#caretaker = new Caretaker({
      ...options, cluster, consensus, send,
      registry: log.registry,
      others: () => this.#others(),
      isCurrent: () => log.index >= consensus.status().committedIndex,
      propose: (command) => consensus.propose(encodeCommand(command)),
      isAlive: (id) => this.#roll.isUndisputed(id),
      due: this.#due,
      forget: (id) => this.#forget(id),
      isMet: (node) => isMet(node, swim.member(node.id)),
    });
  }

  get id(): string {
    return this.#parts.cluster;
  }

  get node(): string {
    return this.#parts.start.id;
  }

  get start(): number {
    return this.#parts.start.start;
  }

  get number(): number {
    return this.#self?.number ?? 0;
  }

  get consensus(): Consensus {
    return this.#parts.shared;
  }

  get port(): Port {
    return this.#parts.port;
  }

  get registry(): RegistryDigest {
    return this.#log.digest;
  }

  get lossesMax(): number {
    const { consensus, options } = this.#parts;
    const members = consensus.members();
    if (options.votersMax !== Infinity) return Math.max(0, (voterCount(members.length) - 1) / 2);
    return Math.max(0, members.filter((id) => this.#log.registry.node(id)).length - 1);
  }

  /**
   * Before it receives anything: it must know who is superseded.
   * @param snapshot of another member, if one gave it
   */
  async load(snapshot: RegistrySnapshot | undefined): Promise<void> {
    await this.#log.load();
    if (snapshot !== undefined) this.#log.restore(snapshot);
  }

  /** See REGISTRY-4. */
  isSuperseded(id: string, joinedIndex: number): boolean {
    return this.#log.registry.isSuperseded(id, joinedIndex);
  }

  /** Resolves when the node is a member. @param endMs until when it may take */
  async enter(endMs: number): Promise<void> {
    const { consensus, options } = this.#parts;
    this.#tick();
    const entered = this.#comeback.wait(endMs);
    if (this.#self !== undefined) this.#comeback.resolve();
    // Once the log has ended, a read says why.
    this.#log.follow(consensus).then(() => consensus.read())
      .catch((error: unknown) => this.#fail(error as Error));
    await entered.catch((error: unknown) => {
      this.#timer?.cancel(); // who waits for another's registry does not hear of the log's end
      throw error;
    });
    await firstMeeting(this, this.#log.registry, options, endMs);
    if (this.#stopping !== undefined) throw await this.ended; // by itself, so with a reason
  }

  /** No connection could be made. */
  failed(address: string, error: unknown): void {
    const cause = error instanceof Error ? error.cause : undefined;
    if (cause instanceof DistributionError && cause.code === 'DISTRIBUTION_JOIN_REFUSED') {
      if (this.#self === undefined) this.#comeback.reject(cause);
      else this.#letGo();
    } else this.#comeback.failed(address, error);
  }

  nodes(): readonly ClusterMember[] {
    const { swim, options } = this.#parts;
    const nowMs = options.clock.monotonicMs();
    return this.#roll.list.map(({ node, state, address }) => {
      const { id, number, start } = node;
      const known = this.#board.of(node);
      const heardMs = id === options.id ? nowMs : this.#heardMs.get(id) ?? 0;
      return {
        id, address, number, start, state,
        gpus: known?.report.gpus ?? [],
        lastHeartbeatMs: Math.max(heardMs, known?.measuredMs ?? 0),
        phiScore: swim.phi(id, nowMs),
        load: known?.report.load,
        loadAgeMs: known === undefined ? undefined : nowMs - known.measuredMs,
      };
    });
  }

  onChange(listener: (event: ClusterEvent) => void): () => void {
    const own = (event: ClusterEvent): void => listener(event); // it may be given twice
    this.#listeners.add(own);
    return () => void this.#listeners.delete(own);
  }

  leave(): Promise<void> {
    return this.#departure.leave();
  }

  /** Resolves when its registry is on disk. */
  saved(): Promise<void> {
    return this.#log.saved();
  }

  stop(): Promise<void> {
    return this.#departure.stop();
  }

  receive(message: ClusterMessage): void {
    const { cluster, start, options } = this.#parts;
    if (this.#stopping !== undefined) return;
    if (message.kind === 'join') void this.#admission.join(message);
    else if (message.kind === 'earlierStarts' && message.boot === start.boot) this.#departure.end();
    else if (message.kind === 'refused' && message.boot === start.boot) {
      this.#refuse(message.reason);
    } else if (!('cluster' in message) || message.cluster !== cluster) return;
    else if (message.kind === 'memberCheck') this.#admission.check(message);
    else if (message.kind === 'digest') this.#check.receive(message);
    else if (message.kind === 'dueCheck' || message.kind === 'dueToo')
      this.#caretaker.opinions.receive(message);
    else if (message.kind === 'joined') this.#log.restore(message.snapshot);
    else if (message.kind === 'noMember' && message.boot === start.boot) this.#letGo();
    else if (message.kind === 'swim') {
      const { from } = message.message;
      const nowMs = options.clock.monotonicMs();
      if (this.#roll.isAlive(from.id)) this.#heardMs.set(from.id, nowMs);
      this.#act((swim) => swim.receive(message.message, nowMs));
    } else if (message.kind === 'loads') {
      const ofMembers = message.reports.filter((report) => this.#log.registry.has(report));
      for (const report of ofMembers) this.#board.put(report, options.clock.monotonicMs());
    }
  }

  #tick(): void {
    const { options, swim } = this.#parts;
    const { timers, clock, timings } = options;
    const nowMs = clock.monotonicMs();
    this.#timer = timers.after(timings.gossipIntervalMs, () => this.#tick());
    this.#act(() => swim.tick(nowMs));
    this.#roll.tick();
    const seeds = this.#search.due(nowMs, this.#roll.list.length >= this.#log.registry.size);
    if (seeds !== undefined) this.#act(() => swim.join(seeds));
    if (nowMs >= this.#nextAskMs) {
      this.#nextAskMs = nowMs + ASK_MS;
      this.#ask();
    }
    for (const node of this.#leavers.takeGone()) this.#forgetStart(node);
    this.#caretaker.tick(nowMs);
    this.#reporter.tick(nowMs);
    this.#check.tick(nowMs);
    this.#farewell.tick(nowMs);
  }

  /**
   * Asks for what this node waits for: to be a member, or what it has missed. One that leaves, or
   * hears of no leader, asks whether it still is a member: who remembers its removal may be gone.
   */
  #ask(): void {
    const { start, options, cluster, consensus, send } = this.#parts;
    const { address } = options;
    const isWaiting = this.#self === undefined;
    const { isBehind, index } = this.#log;
    const isLed = consensus.status().leader !== undefined;
    if (isWaiting && !isBehind && isLed) {
      void this.#admission.admit(start, { isOwn: true }).then((reason) => {
        if (reason !== undefined) this.#refuse(reason);
      });
      return;
    }
    const asked = this.#anybody();
    if (asked === undefined) return;
    if (isWaiting || (isBehind && !this.#farewell.hasBegun)) {
      const own = { node: start, address, hasRaft: options.consensus === undefined };
      send(asked, { kind: 'join', ...own, asked, reuseId: false, seekers: [] });
    } else if (this.#farewell.hasBegun || !isLed) {
      // Most addresses of discovery may be those of nodes that are gone.
      for (const to of new Set([asked, this.#others()[0]?.address ?? asked]))
        send(to, { kind: 'memberCheck', cluster, node: start, address, index });
    }
  }

  /** An address of another member, or one that discovery gave. */
  #anybody(): string | undefined {
    const { options, seedList } = this.#parts;
    const known = [...this.#others().map(({ address }) => address), ...seedList.addresses];
    return known.length === 0 ? undefined : known[options.random.below(known.length)];
  }

  #others(): readonly { readonly address: string }[] {
    const { id } = this.#parts.options;
    return this.#roll.list.filter(({ node, state }) => node.id !== id && state === 'alive');
  }

  /** Another member says that the cluster goes on without this node. */
  #letGo(): void {
    if (this.#farewell.hasBegun) this.#farewell.end();
    else this.#departure.end();
  }

  #refuse(reason: string): void {
    this.#comeback.reject(new DistributionError('DISTRIBUTION_JOIN_REFUSED', reason));
  }

  /** Calls a method of the membership and carries out what comes of it. */
  #act(action: (swim: SwimNode, nowMs: number) => void): void {
    const { swim, cluster, send, options } = this.#parts;
    action(swim, options.clock.monotonicMs());
    const { messages, events } = swim.take();
    for (const { to, message } of messages) send(to, { kind: 'swim', cluster, message });
    for (const event of events) this.#hearOf(event);
  }

  #hearOf({ kind, id, incarnation }: SwimEvent): void {
    const node = this.#log.registry.node(id);
    if (id === this.#parts.options.id && kind === 'removed') this.#departure.end();
    // It is told once, perhaps before this node has read of that start's join.
    else if (kind === 'removalDue') this.#due.set(id, startOf(incarnation));
    else {
      this.#due.delete(id);
      if (node === undefined) return;
      if (kind === 'alive') this.#heardMs.set(id, this.#parts.options.clock.monotonicMs());
      this.#roll.refresh(node);
    }
  }

  /** The log has changed who is a member. */
  #follow({ kind, node }: RegistryChange, isRestored: boolean): void {
    const { start, seedList } = this.#parts;
    const isSelf = node.boot === start.boot;
    if (kind === 'joined') {
      if (isSelf) this.#self = node;
      this.#roll.refresh(node);
      if (!isSelf) return;
      seedList.remember([]);
      this.#comeback.resolve();
      return;
    }
    if (this.#due.get(node.id) === node.start) this.#due.delete(node.id);
    this.#heardMs.delete(node.id);
    this.#board.forget(node.id);
    if (isSelf) {
      this.#departure.end(kind);
      return;
    }
    this.#roll.end(kind, node);
    const mayHaveLeft = isRestored && this.#log.registry.node(node.id) === undefined; // LEAVERS-2
    if (kind === 'left' || mayHaveLeft) this.#leavers.add(node, this.#log.index);
    else this.#forgetStart(node);
  }

  #forgetStart({ id, start }: RegisteredNode): void {
    const known = this.#parts.swim.member(id);
    if (known !== undefined && startOf(known.incarnation) <= start) this.#forget(id);
  }

  #forget(id: string): void {
    this.#act((swim, nowMs) => swim.remove(id, nowMs));
  }

  /** Stops by itself; whoever calls `stop` hears of what goes wrong with that. */
  #fail(reason: Error): void {
    this.#comeback.reject(reason);
    this.#stop(reason).catch(() => undefined);
  }

  async #stop(reason: Error | undefined): Promise<void> {
    this.#timer?.cancel();
    this.#farewell.end();
    this.#stopping ??= this.#parts.close().finally(() => this.#end.resolve(reason));
    await this.#stopping;
  }
}
