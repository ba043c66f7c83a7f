/** The clients of store-clients.ts on the log that a cluster's nodes share. */
import { topic } from '../cluster/topic.js';
import type { ClusterProgram, SimulationScene } from './cluster-program.js';
import { StoreClients } from './store-clients.js';

const THINK_MS_MAX = 6_000;

/** See the file's header. */
export function storeProgram(scene: SimulationScene): ClusterProgram {
  const clients = new StoreClients(scene, THINK_MS_MAX);
  let nodes = 0;
  return {
    run: async ({ id, cluster, parts, nodes: count }) => {
      nodes = count;
      await clients.run(id, { ...parts, consensus: topic(cluster.consensus, 'store') });
    },
    crashed: (id) => clients.forget(id),
    missing: (sinceMs) => clients.missing(nodes, sinceMs),
    checkWindow: (window) => clients.checkWindow(window),
    finish: () => {
      clients.checkHistory();
      const { operations, committed } = clients;
      return { operations, commands: committed };
    },
  };
}
