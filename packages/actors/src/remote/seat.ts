/** A node of `joinCluster` as the seat of an actor system. */
import type { Cluster, ClusterEvent, DistributionError, Lease } from '@ganglion/distribution';
import { links } from '@ganglion/distribution/links';
import type { Links } from '@ganglion/distribution/links';
import type { Timer } from '@ganglion/runtime/contract';
import type {
  ClusterSeat, Neighbour, NodeReport, SeatComponents, SeatHandler, SeatStatus,
} from '../contract/cluster.js';
import { ActorsError } from '../errors.js';
import { refusalsOf, reportRefusals } from './refusal-reports.js';

const SERVICE = 'actors';
const TUNNELS = 'actors/tunnels';
/** The largest message, and as much for its references. */
const FRAME_BYTES_MIN = 2 ** 21;

/** Who may pass mail on to a node. One that is suspect is silent to the others too. */
export function guidesAmong(neighbours: readonly Neighbour[], to: string): readonly string[] {
  const alive = neighbours.filter(({ state }) => state === 'alive').map(({ id }) => id);
  return alive.includes(to) ? alive.filter((id) => id !== to) : [];
}

function detourText(id: string, guide: string | undefined): string {
  return guide === undefined
    ? `this node reaches ${id} directly again`
    : `this node cannot connect to ${id}; its mail takes a detour through ${guide}`;
}

class MemberSeat implements ClusterSeat {
  readonly id: string;
  readonly number: number;
  readonly root: string | undefined;
  readonly #cluster: Cluster;
  #handler: SeatHandler | undefined;
  #links: Links | undefined;
  #reports: Timer | undefined;
  #ignore: () => void = () => undefined;
  /** Why a lease was not given, until there is a leader. */
  #refusal: unknown;

  constructor(cluster: Cluster, root: string | undefined) {
    this.root = root;
    this.id = cluster.node;
    this.number = cluster.number;
    this.#cluster = cluster;
  }

  async open({ clock, timers, random, emit }: SeatComponents): Promise<this> {
    const { port, node, start } = this.#cluster;
    const addresses = (): ReadonlyMap<string, string> =>
      new Map(this.#cluster.nodes().map(({ id, address }) => [id, address]));
    const transport = port.service(SERVICE);
    if (transport.frameBytesMax < FRAME_BYTES_MIN) {
      const text = `frameBytesMax is ${transport.frameBytesMax}; actors need ${FRAME_BYTES_MIN}`;
      throw new ActorsError('ACTORS_OPTION_INVALID', text);
    }
    const opened = await links({
      id: node,
      boot: start,
      address: port.address,
      transport,
      clock,
      timers,
      random,
      addressOf: (id) => addresses().get(id),
      detours: {
        transport: port.service(TUNNELS),
        guidesTo: (id) => guidesAmong(this.neighbours(), id),
        changed: (id, guide) => emit({ kind: 'warning', text: detourText(id, guide) }),
      },
      // A node may hear of this one before this one hears of it: its frames wait until then,
      // and until there is somebody who takes them.
      admits: (id, boot) => this.#handler !== undefined && this.#cluster.nodes()
        .some((member) => member.id === id && member.start === boot),
      // Exits, links and names are frames too: none may be lost between two members (EXCHANGE-1).
      awaits: (id) => addresses().has(id),
      isFull: (id) => this.#handler?.isFull?.(id) ?? false,
      receive: (...frame) => this.#handler?.receive(...frame),
      returned: (...frame) => this.#handler?.returned(...frame),
      attachments: {
        allocate: (length) => this.#handler?.attachments.allocate(length),
        free: (attachment) => this.#handler?.attachments.free(attachment),
      },
    });
    this.#links = opened;
    this.#reports = reportRefusals(timers, () => refusalsOf(port, opened),
      (reason, connections, peer) => emit({ kind: 'refused', reason, connections, peer }));
    return this;
  }

  take(handler: SeatHandler): void {
    this.#handler = handler;
    this.#ignore = this.#cluster.onChange((event) => this.#changed(event));
    void this.#cluster.ended.then((reason) => reason && handler.ended(reason.message));
  }

  neighbours(): readonly Neighbour[] {
    return this.#cluster.nodes().filter(({ id }) => id !== this.id);
  }

  reports(): readonly NodeReport[] {
    return this.#cluster.nodes();
  }

  status(): SeatStatus {
    const { consensus, lossesMax } = this.#cluster;
    const { role, leader } = consensus.status();
    // In an etcd, one that was removed leads until its session has ended.
    const isMember = this.#cluster.nodes().some(({ id }) => id === leader);
    return { role, leader: isMember ? leader : undefined, lossesMax };
  }

  send(to: string, frame: Uint8Array, attachment?: Uint8Array): void {
    this.#links?.send(to, frame, attachment);
  }

  flush(): void {
    this.#links?.flush();
  }

  bufferedBytes(to: string): number {
    return this.#links?.bufferedBytes(to) ?? 0;
  }

  refuse(from: string): void {
    this.#links?.refuse(from);
  }

  async lease(name: string, signal?: AbortSignal): Promise<Lease> {
    const { consensus } = this.#cluster;
    // A call that has failed stays in line until there is a leader; each further name would too.
    if (consensus.status().leader !== undefined) this.#refusal = undefined;
    if (this.#refusal !== undefined) throw this.#refusal;
    try {
      return await consensus.lease(`${SERVICE}/${name}`, signal);
    } catch (error) {
      if (signal?.aborted !== true) this.#refusal = error;
      throw error;
    }
  }

  confirm(): Promise<void> {
    return this.#cluster.consensus.read().catch((cause: DistributionError) => {
      // Its own sentence is of calls that may yet take effect.
      if (cause.code !== 'DISTRIBUTION_NO_QUORUM') throw cause;
      throw new ActorsError('ACTORS_UNREACHABLE', 'no majority has answered', { cause });
    });
  }

  stopReceiving(): void {
    this.#links?.stopReceiving();
  }

  leave(): Promise<void> {
    return this.#cluster.leave();
  }

  async close(): Promise<void> {
    this.#ignore();
    this.#reports?.cancel();
    await this.#links?.stop();
    await this.#cluster.stop();
  }

  #changed({ kind, id, number }: ClusterEvent): void {
    if (id === this.id) return;
    const state = kind === 'left' || kind === 'removed' ? 'gone' : kind;
    this.#handler?.changed({ id, number, state });
    if (state === 'gone') this.#links?.forget(id);
  }
}

/**
 * The seat of a system in a cluster, which stops with the system, or if it has no seat.
 * @param root as in `ClusterSeat`
 * @throws DistributionError as `links` does; ActorsError ACTORS_OPTION_INVALID for a transport
 *   whose frames have less than 2 MiB
 */
export async function seatIn(
  cluster: Cluster,
  components: SeatComponents,
  root?: string,
): Promise<ClusterSeat> {
  try {
    return await new MemberSeat(cluster, root).open(components);
  } catch (error) {
    await cluster.stop();
    throw error;
  }
}
