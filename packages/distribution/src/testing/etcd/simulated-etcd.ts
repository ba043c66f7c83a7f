/**
 * An etcd cluster on a simulated network: three members that serve one model, and what goes wrong
 * with them. etcd's own agreement is not simulated; it is taken to work.
 *
 * SIMULATED-ETCD-1: a member that is stalled, as by an election or apart from the others, takes
 *   connections and does nothing, and its watches are silent. A call that has waited there fails
 *   after TIME_OUT_MS, and may take effect when the member goes on, also after it has failed.
 * SIMULATED-ETCD-2: while all are stalled no lease ends, and then each has its whole time again.
 */
import type { Connection, ConnectionHandler, Random } from '@ganglion/runtime/contract';
import type { HostParts, SimulatedNetwork, VirtualTime } from '@ganglion/runtime/testing';
import type { ClusterGroup } from '../../cluster/options.js';
import type { Consensus } from '../../contract.js';
import { etcdOver } from '../../etcd/etcd-consensus.js';
import { resolveEtcdOptions } from '../../etcd/options.js';
import { EtcdModel, TIMED_OUT } from './etcd-model.js';
import type { Reply, Watch } from './etcd-model.js';
import { lineOf, requestOf, simulatedHttp } from './simulated-http.js';

const MEMBERS = ['e0', 'e1', 'e2'] as const;
/** etcd's own times: for a request, and between its looks for leases that have ended. */
const TIME_OUT_MS = 7_000;
const EXPIRY_MS = 500;
/** A fault takes up to one of them: about an election's time, a request's, and two leases'. */
const FAULT_MS_MAX = [2_000, 8_000, 30_000] as const;
const END = new Uint8Array();

const endpointOf = (host: string): string => `http://${host}`;

interface Member {
  readonly host: string;
  isUp: boolean;
  isStalled: boolean;
  /** What it does when it goes on. */
  waiting: (() => void)[];
  /** Each sends what is new. */
  readonly watches: Set<() => void>;
}

/** See the file's header. */
export class SimulatedEtcd {
  readonly hosts: readonly string[] = MEMBERS;
  readonly counts = { etcdCalls: 0, etcdFaults: 0, lateCalls: 0, compactedWatches: 0 };
  readonly #time: VirtualTime;
  readonly #random: Random;
  readonly #network: SimulatedNetwork;
  readonly #model: EtcdModel;
  readonly #members: readonly Member[];

  constructor(time: VirtualTime, random: Random, network: SimulatedNetwork) {
    this.#time = time;
    this.#random = random;
    this.#network = network;
    this.#model = new EtcdModel(time.clock);
    this.#members = MEMBERS.map((host) =>
      ({ host, isUp: false, isStalled: false, waiting: [], watches: new Set() }));
    this.heal();
    this.#expire();
  }

  /** The real `etcd()` in a process of a simulated machine. */
  connect({ id, founders }: ClusterGroup, parts: HostParts): Promise<Consensus> {
    const { clock, timers, transport } = parts;
    const first = this.#random.below(MEMBERS.length);
    const endpoints = [...MEMBERS.slice(first), ...MEMBERS.slice(0, first)].map(endpointOf);
    const options = resolveEtcdOptions({ id, endpoints, founders, clock, timers });
    return etcdOver(options, simulatedHttp(transport));
  }

  /**
   * Compacts, or has a member crash or stall, or all stall.
   * @param isMinor whether only the first member may fail
   */
  fail(isMinor: boolean): void {
    const random = this.#random;
    const member = this.#members[isMinor ? 0 : random.below(MEMBERS.length)] as Member; // of them
    const kind = random.below(isMinor ? 3 : 4);
    this.counts.etcdFaults += 1;
    if (kind === 0) return this.#model.compact();
    const members = kind === 3 ? this.#members : [member];
    if (kind === 1) this.#crash(member);
    else for (const each of members) each.isStalled = true;
    const msMax = FAULT_MS_MAX[random.below(FAULT_MS_MAX.length)] as number; // within it
    this.#time.timers.after(random.below(msMax), () => this.heal(members));
  }

  heal(members: readonly Member[] = this.#members): void {
    if (!this.#isLed) this.#model.elect();
    // Whoever has lagged finds a gap.
    if (this.#random.below(3) === 0) this.#model.compact();
    for (const member of members) {
      if (!member.isUp) this.#listen(member);
      member.isStalled = false;
      for (const call of member.waiting.splice(0)) call();
    }
    this.#tellWatches();
  }

  get #isLed(): boolean {
    return this.#members.some(({ isUp, isStalled }) => isUp && !isStalled);
  }

  #expire(): void {
    this.#time.timers.after(EXPIRY_MS, () => this.#expire());
    if (this.#isLed) this.#model.expire();
    this.#tellWatches();
  }

  #listen(member: Member): void {
    member.isUp = true;
    void this.#network.transport(member.host)
      .listen(endpointOf(member.host), (connection) => this.#accept(member, connection));
  }

  #crash(member: Member): void {
    this.#network.crash(member.host);
    member.isUp = false;
    member.waiting = [];
    member.watches.clear();
  }

  #accept(member: Member, connection: Connection): ConnectionHandler {
    let isOpen = true;
    let watch: (() => void) | undefined;
    const send = (...frames: readonly Uint8Array[]): void => {
      if (isOpen) for (const frame of frames) connection.send(frame);
    };
    const answer = ({ status, body }: Reply): void => send(lineOf(status), lineOf(body), END);
    return {
      onFrame: (frame) => {
        const { path, body } = requestOf(frame);
        if (path !== '/v3/watch') return this.#call(member, path, body, answer);
        const { create_request: asked } = body as { create_request: Watch }; // as the feed makes it
        watch = this.#watch(asked, (line) => send(lineOf(line)));
        member.watches.add(watch);
        this.#tellWatches();
      },
      onClose: () => {
        isOpen = false;
        if (watch !== undefined) member.watches.delete(watch);
      },
    };
  }

  #call(member: Member, path: string, body: unknown, send: (reply: Reply) => void): void {
    const carryOut = (): Reply => {
      const reply = this.#model.call(path, body);
      this.counts.etcdCalls += 1;
      this.#tellWatches();
      return reply;
    };
    if (!member.isStalled) return send(carryOut());
    const { waiting } = member;
    let hasFailed = false;
    const timer = this.#time.timers.after(TIME_OUT_MS, () => {
      hasFailed = true;
      if (member.waiting === waiting) send(TIMED_OUT); // else it has crashed
    });
    if (this.#random.below(2) === 0) return;
    waiting.push(() => {
      timer.cancel();
      const reply = carryOut();
      if (hasFailed) this.counts.lateCalls += 1;
      else send(reply);
    });
  }

  #watch(asked: Watch, send: (line: unknown) => void): () => void {
    const model = this.#model;
    let next: number | undefined;
    return () => {
      if (next === undefined) for (const line of [200, model.created()]) send(line);
      next ??= Number(asked.start_revision);
      if (next > model.revision) return;
      const news = model.watch({ ...asked, start_revision: String(next) });
      next = news?.result.canceled ? Infinity : model.revision + 1;
      if (next === Infinity) this.counts.compactedWatches += 1;
      if (news !== undefined) send(news);
    };
  }

  #tellWatches(): void {
    for (const { isStalled, watches } of this.#members)
      if (!isStalled) for (const tell of watches) tell();
  }
}
