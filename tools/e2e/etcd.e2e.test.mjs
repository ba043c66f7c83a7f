/** `etcd()` on real etcd members: the kit of every `Consensus`, and what only they can do. */
import { etcd } from '@ganglion/distribution';
import { consensusConformance } from '@ganglion/distribution/testing';
import { nodeRuntime, seededRandom } from '@ganglion/runtime';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { capabilities } from '../test/capabilities.mjs';
import { inRoot } from '../bootstrap/paths.mjs';
import { quickElections, startEtcd } from './etcd-servers.mjs';
import { faultyLink } from './faulty-link.mjs';
import { startProcess } from './started.mjs';

const isAbsent = !capabilities(inRoot()).includes('etcd');
const flags = quickElections;
const { clock, timers } = nodeRuntime();
const bytes = (text) => new TextEncoder().encode(text);
const cleanups = [];
let servers;
let groups = 0;

beforeAll(async () => {
  if (!isAbsent) servers = await startEtcd(1, { flags });
});
afterAll(() => servers?.stop());
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

/** A prefix that no other test has. */
function newPrefix() {
  groups += 1;
  return `/test/${groups}`;
}

/** A node that is stopped after the test. */
async function node(id, options) {
  const { endpoints } = servers;
  const consensus = await etcd({ id, endpoints, founders: ['a'], clock, timers, ...options });
  cleanups.push(() => consensus.stop());
  return consensus;
}

async function link(endpoint, ...faults) {
  const made = await faultyLink(endpoint, ...faults);
  cleanups.push(made.stop);
  return made;
}

async function commandsOf(consensus, count, from = 1) {
  const commands = [];
  for await (const { index, command } of consensus.committed(from)) {
    expect(index).toBe(from + commands.length);
    commands.push(new TextDecoder().decode(command));
    if (commands.length === count) break;
  }
  return commands;
}

const call = async (path, body, endpoint = servers.endpoints[0]) => {
  const response = await fetch(endpoint + path, { method: 'POST', body: JSON.stringify(body) });
  return response.json();
};

describe.skipIf(isAbsent)('etcd()', () => {
  const subject = {
    joins: true,
    aborts: true,
    create: () => etcd({
      id: 'a', endpoints: servers.endpoints, founders: ['a'], prefix: newPrefix(), clock, timers,
    }),
    createGroup: () => {
      const options = { founders: ['a', 'b', 'c'], prefix: newPrefix() };
      return Promise.all(options.founders.map((id) => node(id, options)));
    },
  };
  it.for(consensusConformance)('$name', async ({ requires, run }, { skip }) => {
    skip(requires?.(subject) === false, 'members can join');
    await expect(run(subject)).resolves.toBeUndefined();
  });

  it('CONSENSUS-1: three nodes whose answers are often lost propose everything once', async () => {
    const prefix = newPrefix();
    const founders = ['a', 'b', 'c'];
    const random = seededRandom(7);
    let lost = 0;
    const losesAnswer = (request) => {
      const isLost = request.startsWith('POST /v3/kv/txn') && random.below(3) === 0;
      lost += isLost ? 1 : 0;
      return isLost;
    };
    const proposed = new Map();
    const nodes = await Promise.all(founders.map(async (id) => {
      const { url } = await link(servers.endpoints[0], losesAnswer);
      return node(id, { endpoints: [url], founders, prefix, retryMs: 5 });
    }));
    await Promise.all(nodes.map(async (consensus, n) => {
      for (let round = 0; round < 20; round += 1) {
        const names = [0, 1, 2].map((each) => `${founders[n]} ${round} ${each}`);
        const indices = await Promise.all(names.map((name) => consensus.propose(bytes(name))));
        for (const [each, index] of indices.entries()) proposed.set(index, names[each]);
      }
    }));
    const expected = Array.from({ length: 180 }, (_, n) => proposed.get(n + 1));
    expect(new Set(expected).size).toBe(180);
    for (const consensus of nodes) {
      expect(await commandsOf(consensus, 180)).toEqual(expected);
      await consensus.read();
      expect(consensus.status().committedIndex).toBe(180);
    }
    expect(lost).toBeGreaterThan(20);
  });

  it('CLUSTER-C7: etcd is killed amid proposals, and each is committed once', async () => {
    const own = await startEtcd(1, { flags });
    cleanups.push(own.stop);
    const consensus = await node('a', { endpoints: own.endpoints, retryMs: 20 });
    const names = Array.from({ length: 1_200 }, (_, n) => `${n}`);
    const proposed = names.map((name) => consensus.propose(bytes(name)));
    for (const n of [150, 550]) {
      await proposed[n];
      await own.kill(0);
      await own.start(0);
    }
    const indices = await Promise.all(proposed);
    expect(indices).toEqual(names.map((_, n) => n + 1));
    expect(await commandsOf(consensus, 1_200)).toEqual(names);
    const later = await node('b', { endpoints: own.endpoints }); // more keys than one answer has
    expect(await commandsOf(later, 1_200)).toEqual(names);
  });

  it('CONSENSUS-2: without gaps when etcd has compacted what was missed', async () => {
    const prefix = newPrefix();
    const { url, cut, heal } = await link(servers.endpoints[0]);
    const founders = ['a', 'b'];
    const away = await node('a', { endpoints: [url], founders, prefix, retryMs: 20 });
    const present = await node('b', { founders, prefix });
    const reading = commandsOf(away, 7);
    await present.propose(bytes('0'));
    await away.read();
    cut();
    for (const name of ['1', '2', '3', '4', '5']) await present.propose(bytes(name));
    const { header } = await call('/v3/kv/range', { key: 'YQ==' });
    await call('/v3/kv/compaction', { revision: header.revision, physical: true });
    const late = away.propose(bytes('6'));
    heal();
    expect(await late).toBe(7);
    expect(await reading).toEqual(['0', '1', '2', '3', '4', '5', '6']);
  });

  it('FEED-1: goes on when what was missed is too large for one message', async () => {
    // With so long a lease no connection counts as silent.
    const times = { leaseMs: 600_000, requestMs: 20_000 };
    const group = { prefix: newPrefix(), founders: ['a', 'b'], ...times };
    const { url, cut, heal } = await link(servers.endpoints[0]);
    const away = await node('a', { endpoints: [url], retryMs: 20, ...group });
    const present = await node('b', group);
    await away.read();
    cut();
    for (let count = 0; count < 110; count++) await present.propose(new Uint8Array(500_000));
    heal();
    await away.read();
    expect(away.status().committedIndex).toBe(110);
  });

  it('hears of the end of a lease that was the very revision of a compaction', async () => {
    const group = { prefix: newPrefix(), founders: ['a', 'b'] };
    const { url, cut, heal } = await link(servers.endpoints[0]);
    const holder = await node('a', group);
    const away = await node('b', { endpoints: [url], retryMs: 20, ...group });
    await holder.lease('trainer');
    const next = away.lease('trainer');
    await away.propose(bytes('after the claim'));
    cut();
    const key = btoa(`${group.prefix}/claims/${'1'.padStart(16, '0')}`);
    const { kvs: [{ lease: ID }] } = await call('/v3/kv/range', { key });
    await holder.stop();
    await call('/v3/lease/revoke', { ID });
    const { header } = await call('/v3/kv/range', { key: 'YQ==' });
    await call('/v3/kv/compaction', { revision: header.revision, physical: true });
    heal();
    expect((await next).isHeld()).toBe(true);
    expect(away.status().leader).toBe('b');
  });

  it('DISTRIBUTION_COMPACTED: who missed more than is retained is told', async () => {
    const limits = { prefix: newPrefix(), founders: ['a', 'b'], retainedMax: 3 };
    const { url, cut, heal } = await link(servers.endpoints[0]);
    const away = await node('a', { endpoints: [url], retryMs: 20, ...limits });
    const present = await node('b', limits);
    await present.propose(bytes('0'));
    await away.read();
    const reading = away.committed(1)[Symbol.asyncIterator]();
    expect((await reading.next()).value.index).toBe(1);
    const next = reading.next();
    cut();
    for (const name of ['1', '2', '3', '4', '5', '6']) await present.propose(bytes(name));
    const { header } = await call('/v3/kv/range', { key: 'YQ==' });
    await call('/v3/kv/compaction', { revision: header.revision });
    heal();
    await expect(next).rejects.toMatchObject({ code: 'DISTRIBUTION_COMPACTED' });
    await away.read();
    expect(await commandsOf(away, 3, 5)).toEqual(['4', '5', '6']);
    const later = await node('b', limits);
    expect(await commandsOf(later, 3, 5)).toEqual(['4', '5', '6']);
    expect(later.status().committedIndex).toBe(7);
  });

  it.each(['range', 'txn'])('starts at the next endpoint if one loses a %s', async (method) => {
    const [sound] = servers.endpoints;
    const { url } = await link(sound, (request) => request.startsWith(`POST /v3/kv/${method}`));
    await expect(node('a', { endpoints: [url], prefix: newPrefix() }))
      .rejects.toMatchObject({ code: 'DISTRIBUTION_ETCD_UNREACHABLE' });
    const consensus = await node('a', { endpoints: [url, sound], prefix: newPrefix() });
    expect(await consensus.propose(bytes('0'))).toBe(1);
  });

  it('goes on with another member of etcd when the one it uses is killed', async () => {
    const own = await startEtcd(3, { flags });
    cleanups.push(own.stop);
    const { endpoints } = own;
    const consensus = await node('a', { endpoints, retryMs: 20, requestMs: 500 });
    const lease = await consensus.lease('trainer');
    expect(await consensus.propose(bytes('0'))).toBe(1);
    await own.kill(0);
    expect(await consensus.propose(bytes('1'))).toBe(2);
    await own.start(0);
    await own.kill(1);
    expect(await consensus.propose(bytes('2'))).toBe(3);
    expect(await commandsOf(consensus, 3)).toEqual(['0', '1', '2']);
    expect(lease.isHeld()).toBe(true);
  });

  it('CLUSTER-C6: a holder that was frozen past its lease knows that it has lost it', async () => {
    const prefix = newPrefix();
    const program = inRoot('tools', 'e2e', 'etcd-holder.mjs');
    const holder = startProcess([process.execPath, program, servers.endpoints[0], prefix], {});
    cleanups.push(() => {
      holder.child.kill('SIGKILL');
      return holder.ended;
    });
    await holder.waitForOutput('stdout', 'epoch 2\n'); // the leader's was the first
    holder.child.stdin.write('?\n');
    await holder.waitForOutput('stdout', 'true\n');
    const heir = await node('b', { prefix });
    const waiting = heir.lease('trainer');
    holder.child.kill('SIGSTOP');
    const { epoch } = await waiting;
    holder.child.kill('SIGCONT');
    holder.child.stdin.end('?\n');
    await holder.waitForOutput('stdout', 'false\n');
    expect(epoch).toBeGreaterThan(2);
  });

  it('CLUSTER-C7: members come and go; one that was removed has no lease, and waits', async () => {
    const prefix = newPrefix();
    const a = await node('a', { prefix });
    const b = await node('b', { prefix, founders: [], leaseMs: 2_000 });
    expect(b.status().role).toBe('observer');
    const proposed = b.propose(bytes('of b'));
    await a.propose(bytes('of a'));
    await a.changeMembers({ add: 'b' });
    expect(await proposed).toBe(2);
    expect(a.members()).toEqual(['a', 'b']);
    expect(b.status()).toMatchObject({ leader: 'a', role: 'follower' });

    const lost = await b.lease('trainer');
    const passedOn = a.lease('trainer');
    await a.changeMembers({ remove: 'b' });
    expect((await passedOn).epoch).toBeGreaterThan(lost.epoch);
    expect(lost.isHeld()).toBe(false);
    await lost.release();
    const waiting = b.propose(bytes('of b again'));
    expect(await a.propose(bytes('of a again'))).toBe(3);
    await a.changeMembers({ add: 'b' });
    expect(await waiting).toBe(4);
  });

  it('CLUSTER-C7: the removal of the last member waits for another one', async () => {
    const prefix = newPrefix();
    const a = await node('a', { prefix });
    const removal = a.changeMembers({ remove: 'a' });
    expect(await a.propose(bytes('still a member'))).toBe(1);
    await a.changeMembers({ add: 'b' });
    await removal;
    expect(a.members()).toEqual(['b']);
    const b = await node('b', { prefix });
    const stopped = b.changeMembers({ remove: 'b' }).catch(({ code }) => code);
    expect(await b.propose(bytes('the last'))).toBe(2);
    await b.stop();
    expect(await stopped).toBe('DISTRIBUTION_STOPPED');
  });

  it('a member that is removed while it starts begins as an observer', async () => {
    const group = { prefix: newPrefix(), founders: ['a', 'b'] };
    const a = await node('a', group);
    let removal;
    const { url } = await link(servers.endpoints[0], (request) => {
      if (!request.startsWith('POST /v3/lease/grant')) return false;
      removal ??= a.changeMembers({ remove: 'b' });
      return true;
    });
    const b = await node('b', { endpoints: [url], retryMs: 20, ...group });
    await removal;
    expect(b.status().role).toBe('observer');
  });

  it('DISTRIBUTION_LEASE_QUEUE_FULL: bounds what waits', async () => {
    const queue = await node('a', { prefix: newPrefix(), leaseWaitersMax: 1 });
    const held = await queue.lease('trainer');
    const waiting = queue.lease('trainer');
    await expect(queue.lease('trainer')).rejects.toMatchObject({
      code: 'DISTRIBUTION_LEASE_QUEUE_FULL',
    });
    await held.release();
    expect((await waiting).isHeld()).toBe(true);

    const one = await node('a', { prefix: newPrefix(), pendingMax: 1 });
    const calls = await Promise.allSettled([
      one.propose(bytes('x')), one.propose(bytes('y')), one.read(), one.read(),
    ]);
    expect(calls.map(({ value, reason }) => reason?.code ?? value)).toEqual([
      1, 'DISTRIBUTION_PENDING_FULL', undefined, 'DISTRIBUTION_READS_FULL',
    ]);
    expect(await one.propose(bytes('z'))).toBe(2);
  });

  it('ends when another process has started with its id', async () => {
    const prefix = newPrefix();
    const first = await node('a', { prefix });
    const lease = await first.lease('trainer');
    const second = await node('a', { prefix });
    expect(await second.propose(bytes('x'))).toBe(1);
    await expect(first.propose(bytes('y'))).rejects.toMatchObject({
      code: 'DISTRIBUTION_STOPPED',
      message: expect.stringMatching(/^another process has started as a(;.* unknown)?$/),
    });
    expect(lease.isHeld()).toBe(false);
  });
});

it.skipIf(isAbsent)('a name that is too long for a lease costs no other call', async () => {
  const a = await node('a', { prefix: newPrefix() });
  const calls = [a.propose(bytes('x')), a.lease('x'.repeat(2 ** 21)), a.propose(bytes('y'))];
  expect(await Promise.allSettled(calls)).toMatchObject([
    { value: 1 }, { reason: { code: 'DISTRIBUTION_OPTION_INVALID' } }, { value: 2 },
  ]);
});

describe.skipIf(isAbsent)('etcd() between two nodes', () => {
  const founders = ['a', 'b'];

  it('TURNS-1: the one that is farther away gets its turn', async () => {
    const group = { prefix: newPrefix(), founders };
    const { url } = await link(servers.endpoints[0], undefined, 30);
    const near = await node('a', group);
    const far = await node('b', { ...group, endpoints: [url] });
    const proposed = far.propose(bytes('far'));
    let count = 1;
    while (count < 1_000 && await near.propose(bytes('near')) === count) count += 1;
    expect(await proposed).toBeLessThan(1_000);
  });

  it.each(['removal', 'stop'])('CLUSTER-C6: a %s cuts no lease short', async (how) => {
    const group = { prefix: newPrefix(), founders };
    const a = await node('a', { ...group, leaseMs: 2_000 });
    const b = await node('b', group);
    const held = await a.lease('trainer');
    const certainMs = clock.monotonicMs() + held.validForMs();
    if (how === 'removal') await b.changeMembers({ remove: 'a' });
    else await a.stop();
    await expect.poll(() => b.status().leader, { timeout: 2_000 }).toBe('b');
    await b.lease('trainer');
    expect(clock.monotonicMs()).toBeGreaterThan(certainMs);
  });

  it('a holder that stops leaves no claim that was under way', async () => {
    const group = { prefix: newPrefix(), founders, leaseMs: 600_000 };
    const [a, b] = [await node('a', group), await node('b', group)];
    await a.lease('trainer');
    await a.read();
    await Promise.allSettled([a.lease('other'), a.stop()]);
    expect((await b.lease('other')).isHeld()).toBe(true);
  });

  it('a holder that was removed can still release', async () => {
    const group = { prefix: newPrefix(), founders, leaseMs: 600_000 };
    const [a, b] = [await node('a', group), await node('b', group)];
    const held = await a.lease('trainer');
    await a.changeMembers({ remove: 'a' });
    await held.release();
    expect((await b.lease('trainer')).isHeld()).toBe(true);
  });

  it('a lease is not given while the session is in doubt', async () => {
    const group = { prefix: newPrefix(), founders };
    let isMute = true;
    const { url } = await link(servers.endpoints[0], (text) => isMute && /keepalive/.test(text));
    const held = await (await node('a', group)).lease('trainer');
    const b = await node('b', { ...group, endpoints: [url], leaseMs: 1_500 });
    const wasHeld = b.lease('trainer').then((lease) => lease.isHeld());
    await expect.poll(() => b.status().leader, { timeout: 5_000 }).toBe(undefined);
    await held.release();
    await b.read();
    isMute = false;
    expect(await wasHeld).toBe(true);
  });
});
