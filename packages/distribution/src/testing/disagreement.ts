import type { Cluster } from '../cluster/cluster.js';

/** What is still missing until all nodes see all others under the same numbers. */
export function disagreementOf(
  machines: readonly { readonly id: string; readonly cluster: Cluster | undefined }[],
  votersMax: number,
): string | undefined {
  const [views, groups] = [new Set<string>(), new Set<string>()];
  for (const { id, cluster } of machines) {
    if (cluster === undefined) return `${id} is no member`;
    const nodes = cluster.nodes();
    if (nodes.length < machines.length) return `${id} sees ${nodes.length} nodes`;
    views.add(nodes.map((node) => `${node.id} ${node.number} ${node.address} ${node.state}`)
      .join(', '));
    const members = cluster.consensus.members().toSorted();
    groups.add(members.join(' '));
    if (members.length !== Math.min(machines.length, votersMax)) {
      return `${id} has the group ${members.join(' ')}`;
    }
    const dead = nodes.find(({ state }) => state !== 'alive');
    if (dead !== undefined) return `${id} suspects ${dead.id}`;
  }
  if (groups.size > 1) return `there are the groups ${[...groups].join(' and ')}`;
  return views.size === 1 ? undefined : `there are views ${[...views].join(' and ')}`;
}
