import { transformSync } from '@swc/core';
import { describe, expect, it } from 'vitest';
import type { Mutation } from '../fixtures/mutated.js';
import { mutated } from '../fixtures/mutated.js';
import type { RaftGroupOptions } from '../fixtures/raft-group.js';
import { RaftGroup } from '../fixtures/raft-group.js';
import { earlierTermScene } from '../fixtures/raft-scenes.js';
import { RaftNode } from './raft-node.js';

const SEEDS = 200;
const OBSERVED_SEEDS = 60;
const WINDOWS = 4;

/** Runs the groups of these seeds, 60 s of virtual time each. @throws with the seed that failed */
function runSeeds(count: number, of: Omit<RaftGroupOptions, 'seed' | 'nodes'>): number {
  let applied = 0;
  for (let seed = 1; seed <= count; seed += 1) {
    const group = new RaftGroup({ seed, nodes: 3 + (seed % 3), ...of });
    try {
      for (let window = 0; window < WINDOWS; window += 1) group.runWindow();
    } catch (error) {
      throw new Error(`seed ${seed}: ${String(error)}`, { cause: error });
    }
    applied += group.applied;
  }
  return applied;
}

it(`CLUSTER-C9: ${SEEDS} groups of 3 to 5 keep what Raft promises, and agree when healed`, () => {
  expect(runSeeds(SEEDS, { Node: RaftNode })).toBeGreaterThan(50 * SEEDS);
});

it(`CLUSTER-C2: so do ${OBSERVED_SEEDS} whose nodes are observers at times`, () => {
  const applied = runSeeds(OBSERVED_SEEDS, { Node: RaftNode, observers: true });
  expect(applied).toBeGreaterThan(50 * OBSERVED_SEEDS);
});

it('CLUSTER-C9: a seed gives the same run again, another one another', () => {
  const [first, again, other] = [1, 1, 2].map((seed) => {
    const group = new RaftGroup({ seed, nodes: 5, Node: RaftNode });
    group.runWindow();
    return group.trace;
  });
  expect(again).toBe(first);
  expect(other).not.toBe(first);
});

const MISTAKES: readonly Mutation[] = [
  {
    name: 'votes twice in a term',
    file: 'raft-node.ts',
    right: 'const isFree = vote === from || (vote === undefined && this.#leaderId === undefined);',
    wrong: 'const isFree = true;',
  },
  {
    name: 'votes for an older log',
    file: 'raft-node.ts',
    right: 'const isRecent = lastTerm > this.#log.lastTerm ||',
    wrong: 'const isRecent = true ||',
  },
  {
    name: 'counts itself before its disk has the entry',
    file: 'leader.ts',
    right: 'id === options.id ? log.stored',
    wrong: 'id === options.id ? log.lastIndex',
  },
  {
    name: 'takes half for a majority',
    file: 'configuration.ts',
    right: 'Math.floor(voters.length / 2) + 1',
    wrong: 'Math.ceil(voters.length / 2)',
  },
  {
    name: 'takes entries after one that it does not have',
    file: 'raft-log.ts',
    right: 'if (this.termOf(previous.index) !== previous.term) return false;',
    wrong: 'if (previous.index > this.lastIndex) return false;',
  },
  {
    name: 'replaces what it has by an older message',
    file: 'raft-log.ts',
    right: 'entries.findIndex(({ index, term }) => this.termOf(index) !== term)',
    wrong: 'entries.length === 0 ? -1 : 0',
  },
  {
    name: 'says that what a follower does not have is committed there',
    file: 'leader.ts',
    right: 'const committed = Math.min(progress.match, this.#announced);',
    wrong: 'const committed = this.#announced;',
  },
  {
    name: 'answers a read without asking whether it still leads',
    file: 'leader.ts',
    right: 'this.#rounds[0] !== undefined && this.#isMajority(this.#rounds[0].answers)',
    wrong: 'this.#rounds[0] !== undefined',
  },
  {
    name: 'answers a read before it has committed in its term',
    file: 'leader.ts',
    right: 'this.#waitingReads.length === 0 || log.termOf(log.committed) !== term',
    wrong: 'this.#waitingReads.length === 0',
  },
];

const MISTAKES_WITH_OBSERVERS: readonly Mutation[] = [
  {
    name: 'skips the disk for a vote in a term that it has stored',
    file: 'raft-node.ts',
    right: 'this.#hardState.vote === this.#storedHardState.vote',
    wrong: 'true',
  },
  {
    name: 'skips the joint configuration if the voters stay as many',
    file: 'leader.ts',
    right: ' && voters.every((id) => outgoing.includes(id))',
    wrong: '',
  },
  {
    name: 'skips the commit of a joint configuration',
    file: 'raft-node.ts',
    right: 'this.#leader === undefined || index > this.#log.committed',
    wrong: 'this.#leader === undefined',
  },
  {
    name: 'skips the commit of one change before the next',
    file: 'leader.ts',
    right: 'index > log.committed || configuration.outgoing',
    wrong: 'configuration.outgoing',
  },
  {
    name: 'skips the disk for the term that it leads',
    file: 'messages.ts',
    right: 'isTermStored && mayPrecedeStorage(each)',
    wrong: 'mayPrecedeStorage(each)',
  },
  {
    name: 'changes all voters at once',
    file: 'leader.ts',
    right: 'outgoing: isSame ? [] : outgoing',
    wrong: 'outgoing: []',
  },
  {
    name: 'tells an observer what is not committed',
    file: 'fetches.ts',
    right: 'this.#log.slice(index + 1, committed,',
    wrong: 'this.#log.slice(index + 1, this.#log.lastIndex,',
  },
  {
    name: 'believes other members about the leader',
    file: 'raft-node.ts',
    right: 'if (isNews && !this.#isMember())',
    wrong: 'if (isNews)',
  },
];

const COUNTS_EARLIER_TERMS: Mutation = {
  name: 'commits by count what is of an earlier term',
  file: 'leader.ts',
  right: 'agreed <= log.committed || log.termOf(agreed) !== term',
  wrong: 'agreed <= log.committed',
};

async function mutatedRaftNode(mistake: Mutation): Promise<typeof RaftNode> {
  type Module = { readonly RaftNode: typeof RaftNode };
  return (await mutated<Module>('raft/raft-node.js', mistake, transformSync)).RaftNode;
}

describe('CLUSTER-C9: the checks notice a node that', { tags: 'long' }, () => {
  it.each(MISTAKES)('$name', async (mistake) => {
    const Node = await mutatedRaftNode(mistake);
    expect(() => runSeeds(SEEDS, { Node })).toThrow(/^seed \d+: AssertionError/);
  });

  it.each(MISTAKES_WITH_OBSERVERS)('$name', async (mistake) => {
    const Node = await mutatedRaftNode(mistake);
    expect(() => runSeeds(OBSERVED_SEEDS, { Node, observers: true }))
      .toThrow(/^seed \d+: AssertionError/);
  });

  // Too rare for chance: it takes three leaders in the order of the scene.
  it('commits by count what is of an earlier term', async () => {
    const Node = await mutatedRaftNode(COUNTS_EARLIER_TERMS);
    expect(() => earlierTermScene(Node)).toThrow(/early/);
  });

  it.each([
    ['sends before it has synced', 'sync'],
    ['forgets its vote in a crash', 'vote'],
  ] as const)('%s', (_name, broken) => {
    expect(() => runSeeds(SEEDS, { Node: RaftNode, broken })).toThrow(/^seed \d+: AssertionError/);
  });
});
