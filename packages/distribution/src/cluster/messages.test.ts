import { describe, expect, it } from 'vitest';
import { MEASURED } from '../fixtures/cluster-machines.js';
import type { ClusterMessage } from './messages.js';
import { decodeMessage, encodeMessage, isRegistryCommand, isRegistrySnapshot } from './messages.js';

const node = { id: 'a', disk: 'd', start: 1, boot: 'b' };
const seeker = { id: 'a', disk: 'd', address: 'at a', follows: '', followsDisk: '' };
const from = { id: 'a', address: 'at a', incarnation: 4_096, state: 'alive' } as const;
const member = { ...node, number: 1, generation: 2 };
const registry = { nodes: [member], lastNumber: 1, gone: [{ ...member, id: 'z' }] };
const report = { id: 'a', boot: 'b', sequence: 1, ageMs: 0.5, gpus: [], load: MEASURED };
const ping = { kind: 'ping', target: 'b', sequence: 7, from, updates: [from] } as const;

const messages: readonly ClusterMessage[] = [
  {
    kind: 'join', node, address: 'at a', asked: 'at b', hasRaft: true, reuseId: false,
    seekers: [seeker],
  },
  { kind: 'seekers', asked: 'at b', seekers: [] },
  { kind: 'waiting', asked: 'at b' },
  { kind: 'earlierStarts', boot: 'b', starts: 3 },
  { kind: 'refused', boot: 'b', reason: 'no' },
  {
    kind: 'joined', cluster: 'c', boot: 'b', entry: 5,
    snapshot: { index: 3, changedIndex: 2, registry },
  },
  { kind: 'memberCheck', cluster: 'c', node, address: 'at a', index: 4 },
  { kind: 'digest', cluster: 'c', from: 'a', address: 'at a', digest: { index: 2, hash: 'h' } },
  { kind: 'noMember', cluster: 'c', boot: 'b' },
  { kind: 'dueCheck', cluster: 'c', address: 'at a', nodes: [node] },
  { kind: 'dueToo', cluster: 'c', boots: ['b'] },
  { kind: 'swim', cluster: 'c', message: ping },
  { kind: 'loads', cluster: 'c', reports: [report] },
];

const MALFORMED = expect.objectContaining({ code: 'RUNTIME_CODEC_MALFORMED' }) as Error;
const decoded = (value: unknown): ClusterMessage =>
  decodeMessage(encodeMessage(value as ClusterMessage));

/** The message with each of its numbers and texts, however deep, once beyond its limits. */
function* spoilt(value: unknown): Generator<unknown, void> {
  if (typeof value === 'number') yield* [-1, Number.NaN, Infinity];
  if (typeof value === 'string') yield 'x'.repeat(1_025);
  if (typeof value !== 'object' || value === null) return;
  for (const [key, part] of Object.entries(value)) {
    for (const other of spoilt(part)) {
      yield Array.isArray(value) ? value.with(Number(key), other) : { ...value, [key]: other };
    }
  }
}

describe('a message of the cluster', () => {
  it.each(messages)('$kind: is known, and is not with any other part', (each) => {
    expect(decoded(each)).toEqual(each);
    const others = [...spoilt(each)];
    expect(others.length).toBeGreaterThan(1);
    for (const other of others) expect(() => decoded(other)).toThrow(MALFORMED);
  });

  it.each(messages)('$kind: is neither shorter nor longer', (each) => {
    const frame = encodeMessage(each);
    for (let length = 0; length < frame.length; length += 1) {
      expect(() => decodeMessage(frame.subarray(0, length))).toThrow(MALFORMED);
    }
    expect(() => decodeMessage(Uint8Array.of(...frame, 0))).toThrow(MALFORMED);
  });

  it('keeps texts apart that have one hash, or one length in other units', () => {
    for (const asked of ['Aa', 'BB', 'Aa', 'é', 'Ã©', 'é']) {
      expect(decoded({ kind: 'waiting', asked })).toEqual({ kind: 'waiting', asked });
    }
  });

  it.each<[string, unknown]>([
    ['a kind that every object has', { kind: 'toString' }],
    ['an id without letters', { ...messages[0], node: { ...node, id: '' } }],
    ['too many reports', {
      kind: 'loads', cluster: 'c', reports: Array.from({ length: 33 }, () => report),
    }],
    ['an incarnation that is too high', {
      kind: 'swim', cluster: 'c', message: { ...ping, from: { ...from, incarnation: 2 ** 32 } },
    }],
    ['a number of no node', {
      kind: 'joined', cluster: 'c', boot: 'b', entry: 5,
      snapshot: {
        index: 3, changedIndex: 2, registry: { ...registry, nodes: [{ ...member, number: 0 }] },
      },
    }],
    ['a load beyond all', {
      kind: 'loads', cluster: 'c', reports: [{ ...report, load: { ...MEASURED, cpuUsage: 1.5 } }],
    }],
  ])('is not %s', (_name, value) => {
    expect(() => decoded(value)).toThrow(MALFORMED);
  });
});

it.each([
  null, { ...node, kind: 'toString' }, { ...node, kind: 'join', start: -1 },
  { ...node, kind: 'join', start: 0.5 }, { ...node, kind: 'leave', boot: ['b'] },
])('%j in the log is no command about members', (value) => {
  expect([{ ...node, kind: 'join' }, value].map(isRegistryCommand)).toEqual([true, false]);
});

it.each([
  { nodes: 'a' }, { nodes: [node] }, { lastNumber: '1' }, { lastNumber: 2 ** 16 },
])('a registry with %j is none', (wrong) => {
  const snapshots = [{}, wrong]
    .map((part) => ({ index: 3, changedIndex: 2, registry: { ...registry, ...part } }));
  expect(snapshots.map(isRegistrySnapshot)).toEqual([true, false]);
});
