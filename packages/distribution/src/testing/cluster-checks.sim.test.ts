/** Whole clusters whose nodes are broken on purpose, and the faults that sound ones meet. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { KeepAlive } from '../keep-alive.js';
import { Visitor } from '../links/visitor.js';
import { RaftLog } from '../raft/raft-log.js';
import { RaftNode } from '../raft/raft-node.js';
import { RaftStore } from '../raft/raft-store.js';
import type { ProgramMaker } from './cluster-program.js';
import { simulateCluster } from './cluster-simulation.js';
import { leaseProgram } from './lease-program.js';
import { Replica } from './replica.js';
import { storeProgram } from './store-program.js';

/** Seeds until a mistake shows. One in twenty shows the rarest: 40 would miss it once in eight. */
const TRIES = 200;

afterEach(() => void vi.restoreAllMocks());

function winWithoutVotes(): void {
  const { tick } = RaftNode.prototype;
  vi.spyOn(RaftNode.prototype, 'tick').mockImplementation(function (this: RaftNode) {
    tick.call(this);
    for (const pre of [true, false]) for (const from of this.log.latest.configuration.voters) {
      const term = this.status.term + (pre ? 1 : 0);
      this.step({ kind: 'voteReply', from, to: this.id, term, pre, granted: true });
    }
  });
}

function emptyCommands(): void {
  const { merge } = RaftLog.prototype;
  vi.spyOn(RaftLog.prototype, 'merge').mockImplementation(function (this: RaftLog, after, all) {
    return merge.call(this, after, all.map((entry) =>
      (entry.kind === 'command' ? { ...entry, kind: 'empty' } : entry)));
  });
}

function commitAlone(): void {
  const { storedTo } = RaftLog.prototype;
  vi.spyOn(RaftLog.prototype, 'storedTo').mockImplementation(function (this: RaftLog, place) {
    storedTo.call(this, place);
    this.commitTo(this.stored);
  });
}

function storeNoVotes(): void {
  const { ready } = RaftNode.prototype;
  vi.spyOn(RaftNode.prototype, 'ready').mockImplementation(function (this: RaftNode) {
    const work = ready.call(this);
    return work?.hardState ? { ...work, hardState: { ...work.hardState, vote: undefined } } : work;
  });
}

function loseWrites(): void {
  vi.spyOn(Replica.prototype, 'do').mockImplementation(async ({ kind }) =>
    ({ output: kind === 'compareAndSet' ? false : undefined }));
}

function throwAtMessages(): void {
  vi.spyOn(RaftNode.prototype, 'step').mockImplementation(() => expect.fail('on purpose'));
}

async function silenced(seed: number): Promise<readonly string[]> {
  return (await simulateCluster({ seed, nodes: 3, windows: 1, faults: ['silence'] })).violations;
}

describe('CLUSTER-C9: the simulation of clusters', { tags: 'long' }, () => {
  it.each([
    ['election safety', winWithoutVotes],
    ['log matching', emptyCommands],
    ['leader completeness', commitAlone],
    ['state machine safety', commitAlone],
    ['stored promises', storeNoVotes],
    ['linearizability: window 1', loseWrites],
    ['linearizability: window 2', loseWrites],
    ['an uncaught error', throwAtMessages],
  ])('reports %s', async (property, breakNodes) => {
    breakNodes();
    let found: string | undefined;
    for (let seed = 1; seed <= TRIES && found === undefined; seed += 1) {
      const { violations } = await simulateCluster({
        seed, nodes: 3, windows: 2, faults: ['isolate'], programs: [storeProgram],
      });
      found = violations.find((violation) => violation.startsWith(`${property}: `));
    }
    expect(found).toBeDefined();
  });

  it('finds nodes that keep their silent connections, and passes those that do not', async () => {
    const seeds = [1, 2, 3, 4, 5];
    for (const seed of seeds) expect(await silenced(seed)).toEqual([]);
    vi.spyOn(KeepAlive.prototype, 'watch').mockReturnValue({ ticks: 0 });
    const found: string[] = [];
    for (const seed of seeds) found.push(...await silenced(seed));
    expect(found).toContainEqual(expect.stringMatching(/^window 1: /));
  });

  it('has freezes that outlast a lease', async () => {
    let longestMs = 0;
    const sleeper: ProgramMaker = ({ clock }) => ({
      run: async ({ parts: { timers } }) => {
        for (;;) {
          const sinceMs = clock.monotonicMs();
          await timers.sleep(1_000);
          longestMs = Math.max(longestMs, clock.monotonicMs() - sinceMs);
        }
      },
      crashed: () => undefined,
      missing: () => undefined,
      finish: () => ({}),
    });
    const isMet = (): boolean => longestMs > 20_000;
    for (let seed = 1; seed <= TRIES && !isMet(); seed += 1) {
      const { violations } = await simulateCluster({
        seed, nodes: 3, windows: 2, faults: ['freeze'], programs: [sleeper, leaseProgram],
      });
      expect(violations).toEqual([]);
    }
    expect(longestMs).toBeGreaterThan(20_000);
  });

  it('finds nodes that take a write for done that a full disk has refused', async () => {
    const { save } = RaftStore.prototype;
    vi.spyOn(RaftStore.prototype, 'save').mockImplementation(async function (this: RaftStore, of) {
      await save.call(this, of).catch(() => undefined);
    });
    const found: string[] = [];
    // It takes a crash after such a write: so one seed in thirty finds it, else one in 150.
    const options = { nodes: 3, windows: 2, faults: ['crash'], programs: [storeProgram] } as const;
    for (let seed = 1; seed <= TRIES && found.length === 0; seed += 1)
      found.push(...(await simulateCluster({ seed, ...options })).violations);
    expect(found).not.toEqual([]);
  });

  it('has frames that come in parts', async () => {
    const coming = vi.spyOn(Visitor.prototype, 'onProgress');
    for (let seed = 1; seed <= TRIES && coming.mock.calls.length < 100; seed += 1) {
      const { violations } = await simulateCluster({
        seed, nodes: 3, windows: 2, faults: ['heal'], programs: [storeProgram],
      });
      expect(violations).toEqual([]);
    }
    expect(coming.mock.calls.length).toBeGreaterThanOrEqual(100);
  });

  it('has slow disks, late frames and duplicates', async () => {
    const longestMs = { disk: 0, hello: 0 };
    const timing: ProgramMaker = ({ clock }) => ({
      run: async ({ parts: { storage, timers }, cluster: { port } }) => {
        const handler = { onFrame: () => undefined, onClose: () => undefined };
        for (;;) {
          await timers.sleep(1_000);
          const startMs = clock.monotonicMs();
          await storage.replace('timing', new Uint8Array());
          const writtenMs = clock.monotonicMs();
          await port.service('none').connect(port.address, handler).catch(() => undefined);
          longestMs.disk = Math.max(longestMs.disk, writtenMs - startMs);
          longestMs.hello = Math.max(longestMs.hello, clock.monotonicMs() - writtenMs);
        }
      },
      crashed: () => undefined,
      missing: () => undefined,
      finish: () => ({}),
    });
    let duplicates = 0;
    const isMet = (): boolean =>
      longestMs.disk > 500 && longestMs.hello > 1_100 && duplicates > 100;
    for (let seed = 1; seed <= TRIES && !isMet(); seed += 1) {
      const { violations, counts } = await simulateCluster({
        seed, nodes: 5, windows: 4, faults: ['heal'], programs: [timing],
      });
      expect(violations).toEqual([]);
      duplicates = Math.max(duplicates, counts['duplicates'] ?? 0);
    }
    expect(longestMs.disk).toBeGreaterThan(500);
    expect(longestMs.hello).toBeGreaterThan(1_100); // more than a refusal takes
    expect(duplicates).toBeGreaterThan(100);
  });
});
