import { describe, expect, it } from 'vitest';

import type { FailureDetector } from '../contract.js';
import { ClusterMachines } from '../fixtures/cluster-machines.js';
import { detectorConformance } from '../testing/detector.js';
import { swimPresets } from './options.js';
import { phiAccrual } from './phi-accrual.js';

function deadline(limitMs: number, heard: { atMs?: number } = {}): FailureDetector {
  const phi = (nowMs: number): number => (nowMs - (heard.atMs ?? nowMs)) / limitMs;
  return { phi, heartbeat: (nowMs) => (heard.atMs = nowMs), silent: (nowMs) => phi(nowMs) >= 1 };
}

const TIMES = { intervalMs: 1_000, silenceMs: 5_000 };

describe.each([
  ['phiAccrual()', phiAccrual], ['a deadline', () => deadline(3_000)],
])('%s', (_name, create) => {
  it.for(detectorConformance)('$name', ({ run }) => {
    expect(() => run({ create, ...TIMES })).not.toThrow();
  });
});

const shared = {};
it.each<[string, () => FailureDetector]>([
  ['DETECTOR-1', () => deadline(3_000, { atMs: 0 })],
  ['DETECTOR-2', () => deadline(1_010)],
  ['DETECTOR-3', () => deadline(6_000)],
  ['DETECTOR-4', () => ({ ...deadline(3_000), silent: () => true })],
  ['DETECTOR-5', () => deadline(3_000, shared)],
])('the kit catches a detector that breaks %s', (rule, create) => {
  const found = detectorConformance.find(({ name }) => name.startsWith(rule));
  expect(() => found?.run({ create, ...TIMES }))
    .toThrow(expect.objectContaining({ code: 'ERR_ASSERTION' }));
});

it('a cluster suspects whom the detector that it was given finds silent', async () => {
  let patienceMs = 3_000;
  const timings = { ...swimPresets.local, detector: () => deadline(patienceMs) };
  const machines = new ClusterMachines();
  await machines.pass(machines.join('a', { bootstrap: true, timings }));
  patienceMs = 500; // with which the start would have been refused
  await machines.pass(machines.join('b'));
  await machines.time.run(3_000);
  expect(machines.events).toContainEqual(
    expect.objectContaining({ kind: 'suspect', id: 'b', seenBy: 'a' }));
});
