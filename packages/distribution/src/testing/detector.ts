/** What every `FailureDetector` must do, seen through the contract alone. */
import assert from 'node:assert/strict';

import type { ConformanceCase } from '@ganglion/runtime/testing';

import type { FailureDetector } from '../contract.js';

/** An implementation under test. */
export interface DetectorSubject {
  /** One that has heard nothing. */
  create(): FailureDetector;
  /** Between the heartbeats that it expects. */
  readonly intervalMs: number;
  /** It finds a silence of this length that follows such heartbeats. */
  readonly silenceMs: number;
}

const HEARTBEATS = 2_000;
const LOOKS = 200;
const YEAR_MS = 365 * 86_400_000;

/** Heartbeats that are up to a tenth of their interval late. */
function* heartbeats({ intervalMs }: DetectorSubject, fromMs: number): Generator<number> {
  for (let beat = 0; beat < HEARTBEATS; beat += 1) {
    yield fromMs + Math.round(intervalMs * (beat + (beat % 3) / 20));
  }
}

/** @returns the time of the last heartbeat */
function hear(detector: FailureDetector, subject: DetectorSubject, fromMs: number): number {
  let lastMs = fromMs;
  for (lastMs of heartbeats(subject, fromMs)) detector.heartbeat(lastMs);
  return lastMs;
}

/** What a detector says while a silence grows to twice what it must find. */
function answers(
  detector: FailureDetector,
  { silenceMs }: DetectorSubject,
  fromMs: number,
): readonly { readonly phi: number; readonly isSilent: boolean }[] {
  return Array.from({ length: 2 * LOOKS }, (_, look) => {
    const nowMs = fromMs + Math.ceil((silenceMs * look) / LOOKS);
    return { phi: detector.phi(nowMs), isSilent: detector.silent(nowMs) };
  });
}

/** The cases of the contract's rules. */
export const detectorConformance: readonly ConformanceCase<DetectorSubject>[] = [
  {
    name: 'DETECTOR-1: a node that was never heard is not suspected',
    run: (subject) => {
      for (const answer of answers(subject.create(), subject, YEAR_MS)) {
        assert.deepEqual(answer, { phi: 0, isSilent: false });
      }
    },
  },
  {
    name: 'DETECTOR-2: heartbeats that come on time leave no silence',
    run: (subject) => {
      const detector = subject.create();
      for (const nowMs of heartbeats(subject, 0)) {
        assert(!detector.silent(nowMs), `silent at ${nowMs} ms`);
        detector.heartbeat(nowMs);
      }
    },
  },
  {
    name: 'DETECTOR-3: suspicion rises, and a silence is found in time and for good',
    run: (subject) => {
      const detector = subject.create();
      const all = answers(detector, subject, hear(detector, subject, 0));
      let before = { phi: 0, isSilent: false };
      for (const answer of all) {
        assert(answer.phi >= before.phi, `phi goes from ${before.phi} to ${answer.phi}`);
        assert(answer.isSilent || !before.isSilent, 'a silence ends without a heartbeat');
        before = answer;
      }
      assert(all[LOOKS]?.isSilent, `not silent after ${subject.silenceMs} ms`);
    },
  },
  {
    name: 'DETECTOR-4: a node comes back, and falls silent again',
    run: (subject) => {
      const detector = subject.create();
      const backMs = hear(detector, subject, 0) + 2 * subject.silenceMs;
      assert(detector.silent(backMs), 'the first silence is not found');
      detector.heartbeat(backMs);
      assert(!detector.silent(backMs), 'silent at a heartbeat');
      const lastMs = hear(detector, subject, backMs + subject.intervalMs);
      assert(detector.silent(lastMs + subject.silenceMs), 'the second silence is not found');
    },
  },
  {
    name: 'DETECTOR-5: neither the date, questions nor other detectors change its answers',
    run: (subject) => {
      const [early, late] = [subject.create(), subject.create()];
      const lastMs = hear(early, subject, 0);
      for (const nowMs of heartbeats(subject, YEAR_MS)) {
        late.phi(nowMs);
        late.silent(nowMs);
        late.heartbeat(nowMs);
      }
      assert.deepEqual(answers(late, subject, YEAR_MS + lastMs), answers(early, subject, lastMs));
    },
  },
];
