import { memoryStorage, memoryTransport, seededRandom } from '@ganglion/runtime';
import { SimulatedNetwork, virtualTime } from '@ganglion/runtime/testing';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { encode } from '../binary.js';
import type { Consensus } from '../contract.js';
import { FailingStorage } from '../fixtures/failing-storage.js';
import { RaftMembers } from '../fixtures/raft-members.js';
import { pack } from '../packed.js';
import { commandForm } from './forms.js';
import type { GroupMessage } from './group-message.js';
import { decodeFrame, encodeMessage } from './group-message.js';
import { Reads } from './reads.js';
import { Submissions } from './submissions.js';

const THREE = ['a', 'b', 'c'] as const;
const TICK_MS = 50;
const LEASE_MS = 4_000;
const submit = (command: Uint8Array): GroupMessage =>
  ({ kind: 'submit', to: 'a', commands: [command] });
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

let running: RaftMembers | undefined;
afterEach(() => running?.stopAll());

/** A group in virtual time, which passes only while something is waited for. */
async function founded(founders: readonly string[], options = {}) {
  const time = virtualTime();
  const { clock, timers } = time;
  const network = new SimulatedNetwork({ timers, random: seededRandom(1), delayMsMax: 1 });
  const members = new RaftMembers({
    founders, clock, timers, transport: network.transport('here'), tickMs: TICK_MS,
    leaseMs: LEASE_MS, ...options,
  });
  running = members;
  const group = new Map<string, Consensus>();
  for (const id of founders) group.set(id, await members.start(id));
  /** Lets time pass until that is settled. */
  const pass = async <T>(awaited: Promise<T>): Promise<T> => {
    const wait = { isOver: false };
    const end = (): void => {
      wait.isOver = true;
    };
    awaited.then(end, end);
    for (let steps = 0; steps < 2_000 && !wait.isOver; steps += 1) await time.run(TICK_MS / 5);
    if (!wait.isOver) throw new Error('it takes more than 20 s');
    return awaited;
  };
  const member = (id: string): Consensus => {
    const found = group.get(id);
    if (found === undefined) throw new Error(`${id} was not started`);
    return found;
  };
  const leader = async (): Promise<string> => {
    await pass(member(founders[0] ?? '').read());
    return member(founders[0] ?? '').status().leader ?? '';
  };
  return { members, group, member, leader, pass, time };
}

it('a leader that stops right after a commit leaves no timer', async () => {
  const { member, leader, time } = await founded(['a']);
  const only = member(await leader());
  await only.propose(bytes('last'));
  await only.stop();
  expect(time.pending).toBe(0);
});

it('commits while its snapshot waits for the disk', async () => {
  const storage = memoryStorage();
  const replace = storage.replace.bind(storage);
  const held: (() => void)[] = [];
  storage.replace = async (name, content) => {
    if (name === 'raft/snapshot') await new Promise<void>((resolve) => held.push(resolve));
    await replace(name, content);
  };
  const { member, pass } = await founded(['a'], { storage, snapshotBytes: 1 });
  for (const index of [1, 2, 3]) expect(await pass(member('a').propose(bytes('x')))).toBe(index);
  expect(held).toHaveLength(1);
  held[0]?.();
});

it('small entries lead to snapshots by their number', async () => {
  await expect(founded(['a'], { snapshotEntries: 0 })).rejects.toThrow('snapshotEntries is 0');
  const beforeSnapshot = vi.fn<() => Promise<void>>(async () => undefined);
  const { member, pass } = await founded(['a'], { snapshotEntries: 10, beforeSnapshot });
  for (let count = 0; count < 35; count += 1) await pass(member('a').propose(bytes('x')));
  expect(beforeSnapshot).toHaveBeenCalledTimes(3);
});

it('its thread is free for timers while it hashes a large snapshot', async () => {
  const storage = memoryStorage();
  const replace = storage.replace.bind(storage);
  const events: string[] = [];
  storage.replace = (name, content) => {
    if (name === 'raft/snapshot') events.push('snapshot');
    return replace(name, content);
  };
  const beforeSnapshot = async () => void time.timers.after(0, () => events.push('timer'));
  const snapshotBytes = 2 ** 19;
  const { member, pass, time } = await founded(['a'], { storage, snapshotBytes, beforeSnapshot });
  await pass(member('a').propose(new Uint8Array(snapshotBytes)));
  await time.run(TICK_MS);
  expect(events).toEqual(['timer', 'snapshot']);
});

async function commandsOf(consensus: Consensus, count: number): Promise<readonly string[]> {
  const found: string[] = [];
  for await (const { command } of consensus.committed(1)) {
    found.push(new TextDecoder().decode(command));
    if (found.length === count) break;
  }
  return found;
}

describe('CLUSTER-C7: raft()', () => {
  it('goes on without its leader, and the leader catches up when it is back', async () => {
    const { members, group, leader, member, pass } = await founded(THREE);
    await pass(member('a').propose(bytes('first')));
    const lost = await leader();
    await members.stop(lost);
    const [one, other] = THREE.filter((id) => id !== lost).map(member);
    await pass(Promise.all([one?.propose(bytes('second')), other?.propose(bytes('third'))]));
    group.set(lost, await members.start(lost));
    const found = await pass(commandsOf(member(lost), 3));
    expect(found.toSorted()).toEqual(['first', 'second', 'third']);
    expect(await pass(commandsOf(member(THREE[0] === lost ? 'b' : 'a'), 3))).toEqual(found);
  });

  it('has everything again after all have stopped', async () => {
    const { members, group, member, pass } = await founded(THREE, { snapshotBytes: 128 });
    const commands = Array.from({ length: 11 }, (_, n) => `command ${n}`);
    for (const command of commands) await pass(member('b').propose(bytes(command)));
    await members.stopAll();
    for (const id of THREE) group.set(id, await members.start(id));
    expect(await pass(member('c').propose(bytes('last')))).toBe(12);
    expect(await pass(commandsOf(member('a'), 12))).toEqual([...commands, 'last']);
  });

  it('CLUSTER-C2: grows from one; who joins gets the past, also from a snapshot', async () => {
    const { members, group, member, pass } = await founded(['a'], { snapshotBytes: 64 });
    for (const command of ['1', '2', '3', '4', '5']) {
      await pass(member('a').propose(bytes(command)));
    }
    for (const id of ['b', 'c']) {
      group.set(id, await members.start(id, { founders: [] }));
      await pass(member('a').changeMembers({ add: id }));
    }
    expect(await pass(commandsOf(member('c'), 5))).toEqual(['1', '2', '3', '4', '5']);
    expect(member('a').members().toSorted()).toEqual(['a', 'b', 'c']);
    await members.stop('a');
    expect(await pass(member('b').propose(bytes('6')))).toBe(6);
    await pass(member('b').changeMembers({ remove: 'a' }));
    expect(member('c').members().toSorted()).toEqual(['b', 'c']);
  });

  it('a follower that removes itself hears that it is done', async () => {
    const { member, pass, time } = await founded(THREE);
    await pass(member('a').propose(bytes('1')));
    const remove = THREE.find((id) => member(id).status().role === 'follower') ?? '';
    await pass(member(remove).changeMembers({ remove }));
    expect(member(remove).members().toSorted()).toEqual(THREE.filter((id) => id !== remove));
    await time.run(2_000);
    await pass(member(remove).changeMembers({ remove }));
  });

  it.each([
    [{ remove: 'd' }, THREE],
    [{ add: 'e' }, [...THREE, 'd', 'e']],
  ])('a restarted member does not take %o for done by an old list', async (change, ids) => {
    const { members, member, pass } = await founded(THREE);
    for (const each of [{ add: 'e' }, { remove: 'e' }, { add: 'd' }]) {
      await pass(member('a').changeMembers(each));
    }
    await members.stop('b');
    const b = await members.start('b');
    await pass(b.changeMembers(change));
    await pass(b.read());
    expect(b.members().toSorted()).toEqual(ids);
  });

  it('does not make a change again when a request for it comes late', async () => {
    const transport = memoryTransport();
    const connect = transport.connect.bind(transport);
    const repeats: (() => void)[] = [];
    transport.connect = async (address, handler) => {
      const connection = await connect(address, handler);
      const send = connection.send.bind(connection);
      connection.send = (frame) => {
        const copy = frame.slice();
        if (decodeFrame(copy).message.kind === 'change') repeats.push(() => send(copy));
        return send(frame);
      };
      return connection;
    };
    const { leader, member, pass } = await founded(THREE, { transport });
    const follower = member(await leader() === 'a' ? 'b' : 'a');
    await pass(follower.changeMembers({ add: 'd' }));
    await pass(follower.changeMembers({ remove: 'd' }));
    repeats[0]();
    await pass(follower.propose(bytes('x')));
    expect(follower.members().toSorted()).toEqual(THREE);
  });

  it('ELECTORATE-1: members that never ran stop nothing, and vote when they do run', async () => {
    const { members, group, member, pass, time } = await founded(['a']);
    for (const add of ['b', 'c']) await pass(member('a').changeMembers({ add }));
    expect(await pass(member('a').propose(bytes('1')))).toBe(1);
    for (const id of ['b', 'c']) group.set(id, await members.start(id, { founders: [] }));
    await time.run(2_000);
    await members.stop('a');
    expect(await pass(member('b').propose(bytes('2')))).toBe(2);
  });

  it('refuses the storage of another member', async () => {
    const storage = memoryStorage();
    const { members } = await founded(['a'], { storage });
    await members.stop('a');
    await expect(members.start('b')).rejects.toThrow('is that of the member a, not of b');
    await members.start('a');
  });

  it('commits what is proposed in one turn in order, in as many batches as it takes', async () => {
    const { member, pass } = await founded(THREE, { commandBytesMax: 16, retainedBytesMax: 1_024 });
    const commands = Array.from({ length: 20 }, (_, n) => 'x'.repeat(n % 17));
    const proposed = commands.map((command) => member('b').propose(bytes(command)));
    expect(await pass(Promise.all(proposed))).toEqual(commands.map((_, at) => at + 1));
    expect(await pass(commandsOf(member('b'), 20))).toEqual(commands);
  });

  it.each(['leader', 'follower'])('commits a burst of a %s that no frame holds', async (role) => {
    const { leader, member, pass } = await founded(THREE, {
      transport: memoryTransport({ frameBytesMax: 65_536 }),
      commandBytesMax: 8_192, retainedBytesMax: 32_768, retainedMax: 512,
    });
    await leader();
    const proposer = member(THREE.find((id) => member(id).status().role === role) ?? '');
    const proposed = Array.from({ length: 9 }, () => proposer.propose(new Uint8Array(8_192)));
    expect(await pass(Promise.all(proposed))).toEqual(proposed.map((_, at) => at + 1));
  });

  it('without a majority calls wait, and are done once there is one', async () => {
    const { members, group, member, pass, time } = await founded(THREE);
    await pass(member('a').read());
    await members.stop('b');
    await members.stop('c');
    const proposed = member('a').propose(bytes('late'));
    await time.run(3_000);
    expect(member('a').status()).toMatchObject({ leader: undefined, committedIndex: 0 });
    group.set('b', await members.start('b'));
    expect(await pass(proposed)).toBe(1);
  });

  it('CLUSTER-C2: has observers, who ask another member when theirs is gone', async () => {
    const { members, member, pass } = await founded(THREE, { snapshotBytes: 64 });
    for (const command of ['1', '2', '3']) await pass(member('a').propose(bytes(command)));
    const observer = await members.start('d', { founders: [], contacts: () => THREE });
    expect(await pass(commandsOf(observer, 3))).toEqual(['1', '2', '3']);
    for (const lost of THREE) {
      await members.stop(lost);
      await pass(observer.propose(bytes(`without ${lost}`)));
      expect(observer.status().role).toBe('observer');
      await members.start(lost);
    }
    expect(observer.members()).toEqual(THREE);
    expect(await pass(commandsOf(member('a'), 3))).toHaveLength(3);
  });

  it('says what has become of calls that only a snapshot tells of', async () => {
    const { members, member, pass, time } = await founded(['a'], { snapshotBytes: 4_096 });
    let contacts = ['a'];
    const late = await members.start('d', { founders: [], contacts: () => contacts });
    const held = await pass(late.lease('held'));
    contacts = ['nobody'];
    const [free, again] = [late.lease('free'), late.lease('held')];
    const calls = [late.propose(bytes('x')), free, again, held.release()];
    const settled = Promise.allSettled(calls);
    for (let n = 0; n < 1_100; n += 1) await pass(member('a').propose(bytes('y')));
    contacts = ['a'];
    expect(await pass(settled)).toMatchObject([
      { reason: { code: 'DISTRIBUTION_OUTCOME_UNKNOWN' } },
      { value: { name: 'free' } }, { value: { name: 'held' } }, { status: 'fulfilled' },
    ]);
    await time.run(3 * LEASE_MS);
    expect((await free).isHeld()).toBe(true); // it is renewed
    expect(await pass(late.propose(bytes('z')))).toBe(1_102);
  });

  const heartbeat = { kind: 'heartbeat', to: 'a', from: 'b', term: 9, committed: 0, round: 0 };
  const whole = encodeMessage(heartbeat as GroupMessage);
  const counted = (count: number): Uint8Array => encode(commandForm, {
    kind: 'commands', node: 'b', boot: 1, ticket: 1, data: { ...pack(bytes('x')), count },
  });
  it.each([
    ['only a kind', whole.subarray(0, 1)],
    ['no message', bytes('hello')],
    ['a message without its end', whole.subarray(0, -1)],
    ['a message and more', Uint8Array.of(...whole, 0)],
    ['a message of an unknown kind', Uint8Array.of(99, ...whole.subarray(1))],
    ['a term that is no count', encodeMessage({ ...heartbeat, term: -1 } as GroupMessage)],
    ['a command that nobody can apply', encodeMessage(submit(bytes('walk')))],
    ['fewer commands than it says', encodeMessage(submit(counted(2)))],
    ['more commands than it says', encodeMessage(submit(counted(0)))],
  ])('closes a connection that brings %s, and goes on', async (_name, frame) => {
    const transport = memoryTransport();
    const { member, pass } = await founded(['a'], { transport });
    await pass(member('a').read());
    const closed = new Promise<void>((onClose) => {
      const handler = { onFrame: () => undefined, onClose: () => onClose() };
      void transport.connect('a', handler).then((peer) => peer.send(frame));
    });
    await pass(closed);
    expect(await pass(member('a').propose(bytes('x')))).toBe(1);
  });

  it('takes no answer that was for a read of an earlier start', async () => {
    const transport = memoryTransport();
    const { members, group, member, time } = await founded(['a', 'b'], { transport });
    await members.stop('b');
    const asked: number[] = [];
    await transport.listen('b', () => ({
      onFrame: (frame) => {
        const message = decodeFrame(frame).message;
        if (message.kind === 'read') asked.push(message.read);
      },
      onClose: () => undefined,
    }));
    const say = async (message: object): Promise<void> => {
      const handler = { onFrame: () => undefined, onClose: () => undefined };
      const connection = await transport.connect('a', handler);
      connection.send(encodeMessage({ to: 'a', from: 'b', term: 99, ...message } as GroupMessage));
      await time.run(TICK_MS);
    };
    const read = async (): Promise<{ read: number; isOver: () => boolean }> => {
      await say({ kind: 'heartbeat', committed: 0, round: 0 });
      let isOver = false;
      member('a').read().then(() => (isOver = true), () => undefined);
      await time.run(TICK_MS);
      return { read: asked.at(-1) ?? NaN, isOver: () => isOver };
    };
    const earlier = await read();
    await members.stop('a');
    group.set('a', await members.start('a'));
    const later = await read();
    await say({ kind: 'readReply', read: earlier.read, index: 0 });
    expect([earlier.isOver(), later.isOver()]).toEqual([false, false]);
    await say({ kind: 'readReply', read: later.read, index: 0 });
    expect(later.isOver()).toBe(true);
  });

  it('says that frames are too small for its snapshots, and how large they must be', async () => {
    const transport = memoryTransport({ frameBytesMax: 2 ** 20 });
    await expect(founded(['a'], { transport })).rejects.toThrow(
      'the transport\'s frameBytesMax is 1048576, must be at least 11184811: a snapshot of 65536 ' +
      'commands (retainedMax) and 8388608 bytes (retainedBytesMax) goes in one frame');
  });

  it('refuses a silenceMs that would end connections between two beats', async () => {
    await expect(founded(['a'], { silenceMs: 1_999 }))
      .rejects.toThrow(/^silenceMs is 1999, .*2000/);
  });

  it('refuses a storage that another member has', async () => {
    const storage = memoryStorage();
    await founded(['a'], { storage });
    await expect(running?.start('b')).rejects.toMatchObject({
      code: 'DISTRIBUTION_STORAGE_IN_USE',
      message: 'another member of a group has the storage memory: this process',
    });
  });

  it('gives its storage back if it cannot begin', async () => {
    const { pass } = await founded([]);
    const founders = ['a'];
    const start = async (options = {}) => running?.start('a', { founders, ...options });
    const witness = { began: () => expect.fail('on purpose'), stepped: () => undefined };
    await expect(start({ witness })).rejects.toThrow('on purpose');
    expect(await pass(start().then((member) => member?.propose(bytes('x'))))).toBe(1);
  });

  it('refuses more calls than may wait, and a storage of something else', async () => {
    const { member } = await founded(['a'], { pendingMax: 1 });
    const first = member('a').propose(bytes('x'));
    await expect(member('a').propose(bytes('y'))).rejects.toMatchObject({
      code: 'DISTRIBUTION_PENDING_FULL',
    });
    await running?.stopAll();
    await expect(first).rejects.toMatchObject({ code: 'DISTRIBUTION_STOPPED' });
    const storage = memoryStorage();
    await (await storage.openLog('raft/log-0')).close();
    await storage.replace('raft/boot', bytes('a letter'));
    await expect(founded(['a'], { storage })).rejects.toMatchObject({
      code: 'DISTRIBUTION_LOG_CORRUPT',
    });
  });

  it('refuses more reads than may wait', async () => {
    const { member, pass } = await founded(['a'], { pendingMax: 1 });
    const reads = await pass(Promise.allSettled([member('a').read(), member('a').read()]));
    expect(reads).toMatchObject([
      { status: 'fulfilled' }, { reason: { code: 'DISTRIBUTION_READS_FULL' } },
    ]);
    await pass(member('a').read());
  });

  it('refuses a disk whose boot is empty, or missing beside a log', async () => {
    const storage = memoryStorage();
    await (await founded(['a'], { storage })).leader();
    await running?.stopAll();
    await storage.replace('raft/boot', bytes(''));
    await expect(founded(['a'], { storage })).rejects.toThrow('raft/boot holds no number');
    await storage.remove('raft/boot');
    await expect(founded(['a'], { storage })).rejects.toThrow('raft/boot is missing');
  });

  it('refuses a disk that has a boot and no log', async () => {
    const storage = memoryStorage();
    await founded(['a'], { storage });
    await running?.stopAll();
    await storage.remove('raft/log-0');
    await expect(founded(['a'], { storage }))
      .rejects.toThrow('in the storage memory, raft/log-* is missing');
  });

  it('refuses a command and a member that are none, and goes on', async () => {
    const { member, pass } = await founded(['a']);
    const invalid = { code: 'DISTRIBUTION_OPTION_INVALID' };
    for (const command of [bytes('x').buffer, 'x', { kind: 'renew' }])
      await expect(member('a').propose(command as never)).rejects.toMatchObject(invalid);
    for (const add of [undefined, 7, ''])
      await expect(member('a').changeMembers({ add } as never)).rejects.toMatchObject(invalid);
    expect(await pass(member('a').propose(bytes('y')))).toBe(1);
  });

  it('refuses a change that adds and removes, and founders that are no ids', async () => {
    const { member, members, pass } = await founded(['a']);
    await expect(pass(member('a').changeMembers({ add: 'b', remove: 'a' })))
      .rejects.toThrow('a change has both add and remove, must have one of them');
    await expect(members.start('b', { founders: ['b', ''] }).then(() => 'started'))
      .rejects.toThrow('a founder has 0 characters, must have 1 to 128');
  });
});

describe('CLUSTER-C6: leases', () => {
  it('pass on after one and a half times their length when their holder is silent', async () => {
    const { members, leader, member, pass, time } = await founded(THREE);
    const leading = await leader();
    const [holder, heir] = THREE.filter((id) => id !== leading) as [string, string];
    const lease = await pass(member(holder).lease('trainer'));
    const waiting = member(heir).lease('trainer');
    await time.run(3 * LEASE_MS);
    expect(lease.isHeld()).toBe(true); // it is renewed
    await members.stop(holder);
    const silentMs = time.clock.monotonicMs();
    const next = await pass(waiting);
    expect(time.clock.monotonicMs() - silentMs).toBeGreaterThan(LEASE_MS);
    expect(lease.isHeld()).toBe(false);
    expect(next.isHeld()).toBe(true);
    expect(next.epoch).toBeGreaterThan(lease.epoch);
  });

  it('are not held for certain once the group is out of reach for their length', async () => {
    const { members, member, pass, time } = await founded(THREE);
    await time.run(2 * LEASE_MS);
    const lease = await pass(member('a').lease('trainer'));
    await members.stop('b');
    await members.stop('c');
    expect(lease.isHeld()).toBe(true);
    await time.run(LEASE_MS);
    expect(lease.isHeld()).toBe(false);
  });

  it('are held when they are given, though the group took longer than they last', async () => {
    const { members, member, pass, time } = await founded(THREE);
    await members.stop('b');
    await members.stop('c');
    const isHeld = member('a').lease('trainer').then((lease) => lease.isHeld());
    await time.run(2 * LEASE_MS);
    await members.start('b');
    expect(await pass(isHeld)).toBe(true);
  });

  it('end with a restart of their holder, also if that asks for nothing', async () => {
    const { members, group, member, pass, time } = await founded(THREE);
    const lease = await pass(member('a').lease('trainer'));
    const waiting = member('b').lease('trainer');
    await members.stop('a');
    group.set('a', await members.start('a'));
    const startMs = time.clock.monotonicMs();
    const passedOn = waiting.then(({ epoch }) => [epoch, time.clock.monotonicMs()]);
    const [epoch, atMs] = await pass(passedOn);
    expect(epoch).toBeGreaterThan(lease.epoch);
    expect(atMs - startMs).toBeLessThan(2_000);
  });

  it('of an earlier start cost one command, also if that waits for a majority', async () => {
    const { members, group, member, pass, time } = await founded(THREE, { snapshotEntries: 1 });
    await pass(member('a').lease('trainer'));
    await time.run(1_000);
    for (const id of THREE) await members.stop(id);
    const add = vi.spyOn(Submissions.prototype, 'add');
    onTestFinished(() => add.mockRestore());
    group.set('a', await members.start('a'));
    await time.run(3_000);
    expect(add).toHaveBeenCalledOnce();
  });

  it('of a restarted member do not end for the silence of its earlier start', async () => {
    const { members, group, leader, member, pass, time } = await founded(THREE);
    const leading = await leader();
    const holder = THREE.find((id) => id !== leading) ?? '';
    // Each start writes as many entries as the last, at another moment between two ticks.
    for (let ms = 0; ms < TICK_MS; ms += TICK_MS / 5) {
      await members.stop(holder);
      await time.run(2 * LEASE_MS + ms);
      group.set(holder, await members.start(holder));
      const lease = await pass(member(holder).lease('trainer'));
      await time.run(4 * TICK_MS);
      expect(lease.isHeld(), `${ms} ms`).toBe(true);
      await pass(lease.release());
    }
  });

  it('GROUP-4: last as long as their holder thinks, where the leader has shorter', async () => {
    const { members, group, leader, member, pass, time } = await founded(THREE);
    const leading = await leader();
    const holder = THREE.find((id) => id !== leading) ?? '';
    await members.stop(holder);
    group.set(holder, await members.start(holder, { leaseMs: 3 * LEASE_MS }));
    const lease = await pass(member(holder).lease('trainer'));
    const certainUntilMs = time.clock.monotonicMs() + lease.validForMs();
    await members.stop(holder);
    await pass(member(leading).lease('trainer'));
    expect(time.clock.monotonicMs()).toBeGreaterThan(certainUntilMs);
  });

  it('GROUP-4: have one holder, where a member lets fewer wait than the others', async () => {
    const { members, group, member, pass } = await founded(THREE);
    await members.stop('c');
    group.set('c', await members.start('c', { leaseWaitersMax: 0 }));
    const first = await pass(member('a').lease('trainer'));
    const waiting = member('b').lease('trainer');
    await pass(member('b').propose(bytes('after its claim')));
    await pass(first.release());
    expect((await pass(waiting)).isHeld()).toBe(true);
    await expect(pass(member('c').lease('trainer')))
      .rejects.toMatchObject({ code: 'DISTRIBUTION_LEASE_QUEUE_FULL' });
  });

  it('are refused for a name that no frame holds, or that is none; the group goes on', async () => {
    const { leader, member, pass } = await founded(THREE);
    const leading = member(await leader());
    for (const name of ['x'.repeat(2 ** 24), undefined as never]) {
      await expect(pass(leading.lease(name))).rejects.toMatchObject({
        code: 'DISTRIBUTION_OPTION_INVALID',
      });
    }
    expect(await pass(leading.lease('x'.repeat(1_024)))).toMatchObject({ epoch: 1 });
  });

  it('are released though no more calls may wait', async () => {
    const { member, pass } = await founded(['a'], { pendingMax: 2 });
    const lease = await pass(member('a').lease('trainer'));
    const calls = [member('a').lease('trainer'), member('a').propose(bytes('x')), lease.release()];
    expect(await pass(Promise.all(calls))).toMatchObject([{ epoch: 2 }, 1, undefined]);
  });

  it('are renewed together: a member that holds many writes no more than for one', async () => {
    const disk = new FailingStorage(seededRandom(1));
    const { member, pass, time } = await founded(['a'], { storage: await disk.restart() });
    const writes = async (): Promise<number> => {
      const before = disk.calls;
      await time.run(12 * LEASE_MS);
      return disk.calls - before;
    };
    await pass(member('a').lease('trainer'));
    const ofOne = await writes();
    const names = Array.from({ length: 128 }, (_, n) => `shards/accounts/${n}`);
    const leases = await pass(Promise.all(names.map((name) => member('a').lease(name))));
    const ofMany = await writes();
    expect(leases.every((lease) => lease.isHeld())).toBe(true);
    expect(ofOne).toBeGreaterThan(12);
    expect(Math.abs(ofMany - ofOne)).toBeLessThanOrEqual(1); // one may be under way
  });
});

it('the answer to one read does not go through all that wait', async () => {
  const { member, pass } = await founded(THREE);
  await pass(member('a').propose(bytes('first')));
  const settle = vi.spyOn(Reads.prototype, 'settle');
  await pass(Promise.all(Array.from({ length: 200 }, () => member('a').read())));
  expect(settle.mock.calls.length).toBeLessThan(10);
  settle.mockRestore();
});

it.each([
  ['before', 0],
  ['after', 1_000],
])('a new disk without earlierBoots is refused a call %s it has the log', async (_, waitMs) => {
  const { member, members, pass, time } = await founded(THREE);
  await pass(member('c').propose(bytes('old')));
  await pass(member('a').changeMembers({ remove: 'c' }));
  await pass(members.stop('c'));
  const c = await members.start('c', { founders: [], storage: memoryStorage() });
  const added = member('a').changeMembers({ add: 'c' });
  await time.run(waitMs);
  await expect(pass(c.propose(bytes('new')))).rejects.toMatchObject({
    code: 'DISTRIBUTION_OPTION_INVALID',
    message: 'the group takes this start of c for one that had another disk: earlierBoots must ' +
      'count the starts and sessions of that one',
  });
  await pass(added);
});

it('a new disk passes no call on before it has applied the log up to its joining', async () => {
  const { member, members, pass, time } = await founded(THREE);
  const d = await members.start('d', { founders: [], joinedEntry: 50 });
  const early = d.propose(bytes('early'));
  await pass(member('a').changeMembers({ add: 'd' }));
  await time.run(1_000);
  for (let n = 0; n < 50; n += 1) await pass(member('a').propose(bytes('later')));
  expect(await pass(early)).toBeGreaterThanOrEqual(50);
});

/** A group whose leader proposes 200 commands, under way. No tick comes for a second. */
async function busy() {
  const scene = await founded(THREE, { tickMs: 1_000, leaseMs: 40_000 });
  const { member, time } = scene;
  await time.run(60_100);
  const id = await scene.leader();
  const commitsAtMs: number[] = [];
  const proposing = (async () => {
    while (commitsAtMs.length < 200) {
      await member(id).propose(bytes('x'));
      commitsAtMs.push(time.clock.monotonicMs());
    }
  })();
  await time.run(30);
  const indexOf = (each: string): number => member(each).status().committedIndex;
  const [ahead = '', spared = ''] =
    THREE.filter((each) => each !== id).toSorted((a, b) => indexOf(b) - indexOf(a));
  expect(indexOf(ahead)).toBeGreaterThan(indexOf(spared) + 10);
  return { ...scene, id, ahead, spared, indexOf, proposing, commitsAtMs };
}

describe('a leader that is kept busy', () => {
  it('brings all to the follower that it has spared when commits pause', async () => {
    const { pass, proposing, time, indexOf } = await busy();
    await pass(proposing);
    await time.run(12);
    expect(THREE.map(indexOf)).toEqual([200, 200, 200]);
  });

  it('loses 10 ms and a round trip by a follower that falls silent', async () => {
    const { pass, proposing, members, ahead, commitsAtMs } = await busy();
    await pass(Promise.all([members.stop(ahead), proposing]));
    const gaps = commitsAtMs.map((atMs, at) => atMs - (commitsAtMs[at - 1] ?? atMs));
    expect(gaps.filter((ms) => ms > 2)).toHaveLength(1);
    expect(Math.max(...gaps)).toBeLessThanOrEqual(12);
  });

  it('hands its lease to the spared one at once', async () => {
    const { pass, proposing, member, id, spared, time } = await busy();
    const lease = await pass(member(id).lease('l'));
    const held = member(spared).lease('l').then(() => time.clock.monotonicMs());
    await time.run(30);
    const sinceMs = time.clock.monotonicMs();
    await pass(lease.release());
    expect(await pass(held) - sinceMs).toBeLessThanOrEqual(4);
    await pass(proposing);
  });

  it.each(['read', 'propose'] as const)('lets no %s of the spared one wait', async (call) => {
    const { pass, proposing, member, spared, time } = await busy();
    const sinceMs = time.clock.monotonicMs();
    const ended = member(spared)[call](bytes('y')).then(() => time.clock.monotonicMs());
    expect(await pass(ended) - sinceMs).toBeLessThanOrEqual(4);
    await pass(proposing);
  });
});

it('CONSENSUS-1: a member that was just removed hears of its command', async () => {
  const { member, leader, pass } = await founded(THREE);
  const led = await leader();
  const [removed] = THREE.filter((id) => id !== led);
  await pass(member(led).changeMembers({ remove: removed }));
  expect(await pass(member(removed).propose(bytes('x')))).toBe(1);
});

it('WINDOW-1: a backlog goes on as room is made, without waiting for ticks', async () => {
  const { member, leader, time } = await founded(THREE);
  const follower = member(await leader() === 'a' ? 'b' : 'a');
  const epochs: number[] = [];
  for (let n = 0; n < 4_000; n += 1) {
    void follower.lease(`${n}`).then(({ epoch }) => epochs.push(epoch));
  }
  await time.run(TICK_MS / 2);
  expect(epochs).toEqual(Array.from({ length: 4_000 }, (_, n) => n + 1));
});

it('trailingBytesMax reaches the node, which refuses a negative one', async () => {
  await expect(founded(['a'], { trailingBytesMax: -1 })).rejects.toThrow(/^trailingBytesMax is -1/);
});
