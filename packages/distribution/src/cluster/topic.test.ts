import { describe, expect, it } from 'vitest';
import type { Topic, TopicEntry } from '../contract.js';
import { ClusterMachines } from '../fixtures/cluster-machines.js';
import { single } from '../single/single.js';
import { topic } from './topic.js';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

async function entriesOf(own: Topic, from: number, to: number): Promise<TopicEntry[]> {
  const seen: TopicEntry[] = [];
  for await (const entry of own.entries(from)) {
    seen.push(entry);
    if (entry.index >= to) break;
  }
  return seen;
}

describe('topics of one log', () => {
  it('see their own commands, at the indices of the log', async () => {
    const shared = single({ id: 'a' });
    const [names, runs] = [topic(shared, 'names'), topic(shared, 'runs')];
    await names.propose(bytes('one'));
    await runs.propose(bytes('two'));
    await shared.propose(bytes('{"of":"nobody"}'));
    expect(await names.propose(bytes('three'))).toBe(4);
    for (const alike of ['nodes', 'namesakes']) await topic(shared, alike).propose(bytes('four'));
    await shared.stop();
    const seen: [number, string][] = [];
    for await (const { index, command } of names.committed(1)) {
      seen.push([index, new TextDecoder().decode(command)]);
    }
    expect(seen).toEqual([[1, 'one'], [4, 'three']]);
  });

  it('have leases of their own, and stop alone', async () => {
    const shared = single({ id: 'a' });
    const [names, runs] = [topic(shared, 'names'), topic(shared, 'runs')];
    const lease = await names.lease('keeper');
    expect(lease.name).toBe('keeper');
    await (await runs.lease('keeper')).release();
    const waiting = names.lease('keeper');
    await names.stop();
    await expect(waiting).rejects.toMatchObject({ code: 'DISTRIBUTION_STOPPED' });
    expect(lease.isHeld()).toBe(false);
    const late = await runs.propose(bytes('goes on'));
    expect(late).toBe(1);
    // What came for nobody was given back.
    await (await topic(shared, 'names').lease('keeper')).release();
    await shared.stop();
  });
});

describe('TOPIC-1: a reader of entries', () => {
  it('is current after a read on any node, though others have proposed last', async () => {
    const machines = new ClusterMachines();
    const a = await machines.pass(machines.join('a', { bootstrap: true }));
    const index = await machines.pass(topic(a.consensus, 'kv').propose(bytes('set')));
    const kv = topic((await machines.pass(machines.join('b'))).consensus, 'kv');
    await machines.pass(kv.read());
    const { committedIndex } = kv.status();
    const seen = await machines.pass(entriesOf(kv, 1, committedIndex));
    expect(committedIndex).toBeGreaterThan(index);
    expect(seen.map((entry) => entry.index)).toEqual(seen.map((_, n) => n + 1));
    expect(seen.filter(({ command }) => command)).toEqual([{ index, command: bytes('set') }]);
  });

  it('resumes where it was, but not before what the shared log retains', async () => {
    const shared = single({ id: 'a', retainedMax: 2 });
    const kv = topic(topic(shared, 'outer'), 'kv');
    await kv.propose(bytes('first'));
    for (let n = 0; n < 4; n += 1) await topic(shared, 'jobs').propose(bytes('job'));
    await kv.propose(new Uint8Array());
    expect(await entriesOf(kv, 5, 6))
      .toEqual([{ index: 5, command: undefined }, { index: 6, command: new Uint8Array() }]);
    await expect(entriesOf(kv, 2, 6)).rejects.toMatchObject({ code: 'DISTRIBUTION_COMPACTED' });
  });
});

describe('a topic that is stopped', () => {
  it('CONSENSUS-1: says that a proposal may yet be committed', async () => {
    const own = topic(single({ id: 'a' }), 't');
    await expect(Promise.all([own.propose(bytes('x')), own.stop()])).rejects.toThrow('unknown');
  });

  it('CONSENSUS-2: yields nothing that was committed later', async () => {
    const shared = single({ id: 'a' });
    const own = topic(shared, 't');
    await own.propose(bytes('before'));
    await own.stop();
    await topic(shared, 't').propose(bytes('after'));
    const indices: number[] = [];
    for await (const { index } of own.committed(1)) indices.push(index);
    expect(indices).toEqual([1]);
  });

  it('CONSENSUS-5: holds no lease, however far that had come', async () => {
    for (let reactions = 0; reactions < 20; reactions += 1) {
      const own = topic(single({ id: 'a' }), 't');
      const lease = own.lease('x').catch(() => undefined);
      for (let n = 0; n < reactions; n += 1) await Promise.resolve();
      await own.stop();
      expect((await lease)?.isHeld()).not.toBe(true);
    }
  });
});

it.each(['', '\ud800'])('%j is no name of a lease', async (name) => {
  await expect(topic(single({ id: 'a' }), 't').lease(name)).rejects
    .toMatchObject({ code: 'DISTRIBUTION_OPTION_INVALID' });
});

it('CONSENSUS-2: a topic within a topic ends its reader at its stop', async () => {
  const shared = single({ id: 'a' });
  const outer = topic(shared, 'outer');
  const inner = topic(outer, 'inner');
  await inner.propose(bytes('own'));
  await outer.propose(bytes('of the outer'));
  await topic(shared, 'inner').propose(bytes('of a namesake'));
  const reader = inner.committed(1)[Symbol.asyncIterator]();
  expect((await reader.next()).value).toEqual({ index: 1, command: bytes('own') });
  const next = reader.next();
  await inner.stop();
  await topic(outer, 'inner').propose(bytes('too late'));
  expect((await next).done).toBe(true);
});
