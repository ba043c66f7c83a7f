import { nodeClock, nodeTimers } from '@ganglion/runtime';
import { describe, expect, it } from 'vitest';
import type { Consensus } from '../contract.js';
import { RaftMembers } from '../fixtures/raft-members.js';
import { single } from '../single/single.js';
import { groupCases } from '../testing/consensus-group.js';
import { consensusConformance } from '../testing/index.js';
import type { ConsensusSubject } from '../testing/index.js';

const clock = nodeClock();

async function start(
  founders: readonly string[],
  observers: readonly string[] = [],
): Promise<Consensus[]> {
  const parts = { founders, clock, timers: nodeTimers(clock), tickMs: 5, leaseMs: 60_000 };
  const members = new RaftMembers(parts);
  const nodes: Consensus[] = [];
  for (const id of founders) nodes.push(await members.start(id));
  const options = { founders: [], contacts: () => founders };
  for (const id of observers) nodes.push(await members.start(id, options));
  return nodes;
}

/** Alone it is the last of these who start, in a group that ends with it. */
function subjectOf(founders: readonly string[], observers: readonly string[]): ConsensusSubject {
  return {
    joins: true,
    aborts: true,
    ...(founders.length >= 3 && { createGroup: () => start(founders, observers) }),
    create: async () => {
      const others = await start(founders, observers);
      const last = others.pop();
      if (last === undefined) throw new Error('a group has founders');
      const { stop } = last;
      return Object.assign(last, {
        stop: async () => {
          await stop.call(last);
          for (const other of others) await other.stop();
        },
      });
    },
  };
}

describe.each([
  ['one member', ['a'], []],
  ['three members', ['a', 'b', 'c'], []],
  ['three members and an observer', ['a', 'b', 'c'], ['d']],
] as const)('raft() of %s', (_name, founders, observers) => {
  const subject = subjectOf(founders, observers);
  it.for(consensusConformance)('$name', async ({ requires, run }, { skip }) => {
    skip(requires?.(subject) === false, 'capability not declared');
    await expect(run(subject)).resolves.toBeUndefined();
  });
});

/** Stands in for a method of a node. */
type Fault = (node: Consensus) => Promise<Partial<Consensus>>;

const alone = async (): Promise<Consensus> => single({ id: 'a' });

it.each<readonly [string, string, Fault]>([
  ['a log for each node', 'CONSENSUS-1, -2', async () => {
    const own = await alone();
    return { propose: (command) => own.propose(command) };
  }],
  ['reads that ask nobody', 'CONSENSUS-3', async () => ({ read: async () => undefined })],
  ['leases for each node', 'CONSENSUS-4', async () => {
    const own = await alone();
    return { lease: (name) => own.lease(name) };
  }],
  ['epochs that each node counts', 'CONSENSUS-4', async (node) => {
    const lease = node.lease.bind(node);
    let epoch = 0;
    return {
      lease: async (name) => ({ ...await lease(name), epoch: name === 'later' ? 0 : ++epoch }),
    };
  }],
  ['members for each node', 'CLUSTER-C7', async () => {
    const members: string[] = [];
    return {
      members: () => members,
      changeMembers: async (change) => void members.push(...('add' in change ? [change.add] : [])),
    };
  }],
])('the kit finds %s by a case of %s', async (_what, rule, fault) => {
  const subject: ConsensusSubject = {
    joins: true,
    aborts: true,
    create: alone,
    createGroup: async () => Promise.all(
      (await start(['a', 'b', 'c'])).map(async (node) => Object.assign(node, await fault(node)))),
  };
  const found = groupCases.find(({ name }) => name.startsWith(rule));
  await expect(found?.run(subject)).rejects.toMatchObject({ code: 'ERR_ASSERTION' });
});
