/** Each operation on a cluster is tried without a majority, and then with one. */
import { requiresConsensus } from '@ganglion/distribution';
import type { ClusterOperation } from '@ganglion/distribution/contract';
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { WholeNodes } from '../fixtures/whole-nodes.js';
import { value } from '../kinds.js';
import { child, supervisor } from '../supervisor-spec.js';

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

/** Calls again for as long as nobody can decide. */
function insist(call: () => Promise<void>): void {
  call().catch((error: { readonly code?: string }) => {
    if (error.code === 'DISTRIBUTION_NO_QUORUM') insist(call);
  });
}

/** Each begins its operation, and returns whether that has taken effect. */
const OPERATIONS: Record<ClusterOperation, (scene: WholeNodes) => () => boolean> = {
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
    const scene = new WholeNodes(Witness);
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
    expect(await scene.happens(isDone, PATIENCE_MS)).toBe(!requiresConsensus(operation));
    scene.network.heal();
    expect(await scene.happens(isDone, PATIENCE_MS)).toBe(true);
  },
);
