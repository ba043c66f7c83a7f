/** What the nodes of one group must agree on, whichever of them is asked. */
import assert from 'node:assert/strict';

import type { ConformanceCase } from '@ganglion/runtime/testing';

import type { Consensus } from '../contract.js';
import { bytes, isSettled, proposeAll, take } from './consensus-scene.js';
import type { ConsensusSubject } from './consensus-scene.js';

/** A case with nodes that are stopped at its end. */
function withGroup(
  name: string,
  run: (nodes: readonly Consensus[]) => Promise<void>,
  requires: (subject: ConsensusSubject) => boolean = () => true,
): ConformanceCase<ConsensusSubject> {
  return {
    name,
    requires: (subject) => subject.createGroup !== undefined && requires(subject),
    run: async (subject) => {
      const nodes = await subject.createGroup?.() ?? [];
      try {
        assert.ok(nodes.length >= 3, `a group of ${nodes.length} nodes, the kit needs three`);
        await run(nodes);
      } finally {
        await Promise.all(nodes.map((node) => node.stop()));
      }
    },
  };
}

/** Each with each other, both ways: the kit does not know who leads. */
function pairsOf(nodes: readonly Consensus[]): (readonly [Consensus, Consensus])[] {
  return nodes.flatMap((one) =>
    nodes.filter((other) => other !== one).map((other) => [one, other] as const));
}

export const groupCases: readonly ConformanceCase<ConsensusSubject>[] = [
  withGroup('CONSENSUS-1, -2: what all nodes propose at once is one sequence to all', async (
    nodes,
  ) => {
    const commands = nodes.map((_, node) => [0, 1, 2].map((each) => `${node}.${each}`));
    const all = commands.flat();
    const readers = nodes.map((node) => take(node, 1, all.length));
    const answers = nodes.map((node, at) => proposeAll(node, commands[at] ?? []));
    const indices = (await Promise.all(answers)).flat();
    assert.deepEqual(indices.toSorted((a, b) => a - b), all.map((_, at) => at + 1));
    const sequence = all.map((_, at) => `${at + 1}:${all[indices.indexOf(at + 1)]}`);
    for (const read of await Promise.all(readers)) assert.deepEqual(read, sequence);
  }),
  withGroup('CONSENSUS-3: a read covers what another node has committed', async (nodes) => {
    for (const [writer, reader] of pairsOf(nodes)) {
      const index = await writer.propose(bytes('a'));
      await reader.read();
      assert.equal(reader.status().committedIndex, index);
    }
  }),
  withGroup('CONSENSUS-4: a lease passes to another node by its release, and not before', async (
    nodes,
  ) => {
    for (const [one, other] of pairsOf(nodes)) {
      const first = await one.lease('singleton');
      const waiting = other.lease('singleton');
      assert.equal(await isSettled(other, waiting), false, 'two nodes hold one lease');
      await first.release();
      const second = await waiting;
      assert.ok(second.epoch > first.epoch, `epoch ${second.epoch} after ${first.epoch}`);
      assert.deepEqual([first.isHeld(), second.isHeld()], [false, true]);
      await second.release();
    }
  }),
  withGroup('CONSENSUS-7: one of the members knows that it leads', async (nodes) => {
    for (const node of nodes) await node.read();
    const roles = nodes.map((node) => node.status().role);
    assert.equal(roles.filter((role) => role === 'leader').length, 1, `the roles are ${roles}`);
  }),
  withGroup('CLUSTER-C7: a change of the members is known to all that read', async (nodes) => {
    for (const [change, isMember] of [[{ add: 'x' }, true], [{ remove: 'x' }, false]] as const) {
      await nodes.at(-1)?.changeMembers(change);
      for (const node of nodes) {
        await node.read();
        assert.equal(node.members().includes('x'), isMember, `the members are ${node.members()}`);
      }
    }
  }, ({ joins }) => joins),
  ...[0, 1, 2].map((stopped) =>
    withGroup(`CONSENSUS-1, -5: when node ${stopped} stops, its commands stay and others follow`,
      async (nodes) => {
        await nodes[stopped]?.propose(bytes('before'));
        await nodes[stopped]?.stop();
        const others = nodes.filter((_, at) => at !== stopped);
        assert.equal(await others[0]?.propose(bytes('after')), 2);
        for (const node of others) {
          assert.deepEqual(await take(node, 1, 2), ['1:before', '2:after']);
        }
      })),
];
