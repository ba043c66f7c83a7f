/** Each operation on a cluster is tried without a majority, and then with one. */
import { joinCluster, requiresConsensus, seeds } from '@ganglion/distribution';
import type { Cluster } from '@ganglion/distribution';
import type { ClusterOperation } from '@ganglion/distribution/contract';
import { seededRandom } from '@ganglion/runtime';
import { SimulatedHost, SimulatedNetwork, virtualTime } from '@ganglion/runtime/testing';
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { value } from '../kinds.js';
import { child, supervisor } from '../supervisor-spec.js';
import { wokenSystem } from '../testing/simulation/woken-system.js';
import type { SteppedSystem } from '../testing/stepped.js';
import { seatIn } from './seat.js';

const VOTERS = ['a', 'b', 'c', 'd', 'e'];
/** Without these there is no majority anywhere, and `a` and `b` still reach each other. */
const CUT_OFF = ['c', 'd', 'e'];
const PATIENCE_MS = 40_000;

let notes: string[] = [];

export const Witness = actor(import.meta.url, 'Witness', {
  init: (_self, note: string) => void notes.push(note),
  messages: { note: value<string>() },
  receive: { note: (_self, message) => void notes.push(message.value) },
});

interface Node {
  readonly host: SimulatedHost;
  readonly member: Cluster;
  readonly system: SteppedSystem;
}

class Scene {
  readonly time = virtualTime();
  readonly network = new SimulatedNetwork({ timers: this.time.timers, random: seededRandom(1) });
  readonly #nodes = new Map<string, Node>();
  cpuUsage = 0;

  node(id: string): Node {
    return this.#nodes.get(id) ?? expect.unreachable(`${id} has not joined`);
  }

  async join(id: string): Promise<void> {
    const { time: { clock, timers }, network } = this;
    const random = seededRandom(1).fork(id);
    const host = new SimulatedHost({ name: id, clock, timers, network, random });
    const parts = host.start();
    const sample = async () =>
      ({ cpuUsage: this.cpuUsage, memoryUsage: 0, gpuUsage: [], networkBandwidth: 0 });
    const member = await joinCluster({
      ...parts, id, cluster: 'c', address: id, discovery: seeds(['a']), bootstrap: id === 'a',
      probe: { sample },
    });
    const seat = await seatIn(member, { ...parts, data: id, emit: () => undefined });
    const place = { seat, root: new URL('.', import.meta.url).href };
    const { system } = wokenSystem(parts, { behaviours: [Witness], workers: 1, place });
    this.#nodes.set(id, { host, member, system });
  }

  /** As `a` sees it. */
  report(id: string): ReturnType<Cluster['nodes']>[number] | undefined {
    return this.node('a').member.nodes().find((node) => node.id === id);
  }

  async happens(isDone: () => boolean): Promise<boolean> {
    for (let ms = 0; ms < PATIENCE_MS && !isDone(); ms += 10) await this.time.run(10);
    return isDone();
  }
}

/** Calls again for as long as nobody can decide. */
function insist(call: () => Promise<void>): void {
  call().catch((error: { readonly code?: string }) => {
    if (error.code === 'DISTRIBUTION_NO_QUORUM') insist(call);
  });
}

/** Each begins its operation, and returns whether that has taken effect. */
const OPERATIONS: Record<ClusterOperation, (scene: Scene) => () => boolean> = {
  node_join: (scene) => {
    void scene.join('f');
    return () => scene.report('f') !== undefined;
  },
  node_leave: (scene) => {
    insist(() => scene.node('b').member.leave());
    return () => scene.report('b') === undefined;
  },
  supervisor_failover: (scene) => {
    void scene.node('c').host.crash();
    return () => notes.includes('tree on a');
  },
  cluster_reconfiguration: (scene) => {
    const { consensus } = scene.node('a').member;
    insist(() => consensus.changeMembers({ remove: 'b' }));
    return () => !consensus.members().includes('b');
  },
  heartbeat: (scene) => {
    const beganMs = scene.time.clock.monotonicMs();
    return () => (scene.report('b')?.lastHeartbeatMs ?? 0) > beganMs + PATIENCE_MS / 2;
  },
  load_report: (scene) => {
    scene.cpuUsage = 0.5;
    return () => scene.report('b')?.load?.cpuUsage === 0.5;
  },
  message: (scene) => {
    scene.node('a').system.spawnOn('b', Witness, 'spawned').tell.note('told');
    return () => notes.includes('told');
  },
};

test.each(Object.keys(OPERATIONS) as ClusterOperation[])(
  'CLUSTER-C7: %s waits for a majority if it requires consensus, and only then',
  { timeout: 30_000 },
  async (operation) => {
    notes = [];
    const scene = new Scene();
    for (const id of VOTERS) void scene.join(id);
    await scene.time.run(10_000);
    for (const id of ['c', 'a']) {
      const children = [child('witness', Witness, `tree on ${id}`)];
      scene.node(id).system.singleton('tree', supervisor({ children }));
      await scene.time.run(1_000);
    }
    expect(notes).toEqual(['tree on c']);
    for (const id of CUT_OFF) {
      for (const other of [...VOTERS, 'f']) {
        scene.network.cut(id, other);
        scene.network.cut(other, id);
      }
    }
    await scene.time.run(3_000);

    const isDone = OPERATIONS[operation](scene);
    expect(await scene.happens(isDone)).toBe(!requiresConsensus(operation));
    scene.network.heal();
    expect(await scene.happens(isDone)).toBe(true);
  },
);
