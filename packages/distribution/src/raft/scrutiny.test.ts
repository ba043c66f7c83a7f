import { memoryStorage, memoryTransport } from '@ganglion/runtime';
import { virtualTime } from '@ganglion/runtime/testing';
import { afterEach, describe, expect, it } from 'vitest';
import { bytes, encode } from '../binary.js';
import { RaftMembers } from '../fixtures/raft-members.js';
import { encodeGroup } from './forms.js';
import type { GroupMessage } from './group-message.js';
import { encodeMessage } from './group-message.js';

let running: RaftMembers | undefined;
afterEach(() => running?.stopAll());

/** The member `a`, and a peer that has passed the handshake. */
async function visited(founders: readonly string[]) {
  const { clock, timers, run } = virtualTime();
  const transport = memoryTransport();
  running = new RaftMembers({ founders, clock, timers, transport, storage: memoryStorage() });
  const member = await running.start('a');
  /** Whether the connection stays open. */
  const say = async (message: object): Promise<boolean> => {
    const seen = { isOpen: true };
    const peer = await transport.connect('a', {
      onFrame: () => undefined, onClose: () => void (seen.isOpen = false),
    });
    peer.send(encodeMessage({ to: 'a', from: 'b', term: 2, ...message } as GroupMessage));
    await run(10);
    return seen.isOpen;
  };
  return { member, say, run };
}

const empty = (index: number, term: number) => ({ kind: 'empty', index, term });
const append = (previousIndex: number, previousTerm: number, ...entries: object[]) =>
  ({ kind: 'append', previousIndex, previousTerm, entries, committed: 2 });
const fetched = (...entries: object[]) => ({ kind: 'fetched', entries, committed: 3 });
const heartbeat = (committed: number) => ({ kind: 'heartbeat', committed, round: 0 });
const NOISE = Uint8Array.of(99);
const state = { sessions: [], leases: [], epoch: 0 };
/** Retains one command of none. */
const OVERFULL =
  encodeGroup({ state, length: 0, retained: [{ count: 1, bytes: encode(bytes, NOISE) }] });
const snapshot = {
  index: 9,
  term: 2,
  configuration: { voters: ['a', 'b'], outgoing: [], learners: [] },
  data: encodeGroup({ state, length: 0, retained: [] }),
};

describe('SCRUTINY-1: a follower with two committed entries', () => {
  async function following() {
    const scene = await visited(['a', 'b']);
    expect(await scene.say(append(0, 0, empty(1, 2), empty(2, 2)))).toBe(true);
    return scene;
  }

  it.each<[string, object]>([
    ['a gap between entries', append(2, 2, empty(4, 2))],
    ['terms that fall', append(2, 2, empty(3, 1))],
    ['an entry of a term to come', append(2, 2, empty(3, 3))],
    ['another entry than is committed', { ...append(1, 2, empty(2, 3)), term: 3 }],
    ['a command that is none', append(2, 2, { ...empty(3, 2), kind: 'command', data: NOISE })],
    ['a fetched entry 0', fetched(empty(0, 0))],
    ['a fetched entry of an earlier term', fetched(empty(3, 1))],
    ['a fetched entry unlike the committed', fetched(empty(1, 1))],
    ['a snapshot of noise', { kind: 'snapshot', snapshot: { ...snapshot, data: NOISE } }],
    ['an overfull snapshot', { kind: 'snapshot', snapshot: { ...snapshot, data: OVERFULL } }],
    ['a snapshot of a term to come', { kind: 'snapshot', snapshot: { ...snapshot, term: 3 } }],
    ['a fetched snapshot of noise', { ...fetched(), snapshot: { ...snapshot, data: NOISE } }],
    ['a fetched snapshot of a term to come', { ...fetched(), snapshot: { ...snapshot, term: 3 } }],
    ['a commit beyond the log in its own name', { ...heartbeat(3), from: 'a' }],
    ['a snapshot with entries', { ...fetched(empty(10, 1)), snapshot }],
    ['a stranger\'s commit beyond the log', { ...heartbeat(3), from: 'x' }],
    ['the last term that there is', { ...heartbeat(2), term: Number.MAX_SAFE_INTEGER }],
  ])('closes a connection that brings %s, and goes on', async (_name, message) => {
    const { member, say } = await following();
    expect(await say(message)).toBe(false);
    expect(await say({ ...append(2, 2, empty(3, 2)), committed: 3 })).toBe(true);
    expect(member.status()).toMatchObject({ leader: 'b', committedEntry: 3 });
  });

  it.each([{ term: 1 }, { to: 'z' }, { to: 'z', from: 'x' }])(
    'takes no notice of a commit beyond its log with %j', async (stray) => {
      const { member, say } = await following();
      expect(await say({ ...heartbeat(3), ...stray })).toBe(true);
      await say({ ...append(2, 2, empty(3, 2), empty(4, 2)), committed: 4 });
      expect(member.status()).toMatchObject({ leader: 'b', committedEntry: 4 });
    });

  it('takes a snapshot that is one', async () => {
    const { member, say } = await following();
    expect(await say({ kind: 'snapshot', snapshot })).toBe(true);
    expect(member.status().committedEntry).toBe(9);
  });

  it('SCRUTINY-2: stops if it has lost entries that it had acknowledged', async () => {
    const { member, say } = await following();
    await say(heartbeat(3));
    await expect(member.read()).rejects.toMatchObject({
      code: 'DISTRIBUTION_LOG_CORRUPT',
      message: expect.stringContaining('the log of a ends at entry 2, and b says that it had 3'),
    });
  });
});

it.each<[string, object]>([
  ['another leader of its term', heartbeat(0)],
  ['an acknowledgement of entries that it has not', { kind: 'appended', index: 99 }],
])('SCRUTINY-1: a leader closes a connection that brings %s', async (_name, message) => {
  const { member, say, run } = await visited(['a']);
  await run(5_000);
  expect(await say({ ...message, term: 1 })).toBe(false);
  expect(await member.propose(Uint8Array.of(1))).toBe(1);
});
