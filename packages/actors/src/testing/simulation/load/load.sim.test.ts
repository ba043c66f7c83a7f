/** Whole clusters under steady load, sound ones and ones that are broken on purpose. */
import { expect, test } from 'vitest';
import type { ClusterSeat } from '../../../contract/cluster.js';
import { seatLike, tellingLike } from '../../../fixtures/broken-seats.js';
import { FrameKind, FrameReader } from '../../../remote/frame.js';
import { simulateActors } from '../simulate-actors.js';

const SMALL = { workload: 'load', nodes: 3, windows: 1 } as const;
const LONG = { tags: 'long', timeout: 200_000 };
const SEEDS = 12;

test('CLUSTER-C9: all are served under load, and a seed repeats it', LONG, async () => {
  const report = await simulateActors({ ...SMALL, seed: 1 });
  expect(report.violations).toEqual([]);
  for (const count of ['sent', 'refused', 'probes', 'reads', 'proposals'])
    expect(report.counts[count], `of ${count}`).toBeGreaterThan(0);
  expect(await simulateActors({ ...SMALL, seed: 1 })).toEqual(report);
});

test(`CLUSTER-C9: so they are in ${SEEDS} more clusters`, LONG, async () => {
  for (let seed = 2; seed < 2 + SEEDS; seed += 1) {
    const nodes = seed % 4 === 0 ? 4 : 3;
    const { violations } = await simulateActors({ ...SMALL, seed, nodes, votersMax: 3 });
    expect(violations, `seed ${seed}`).toEqual([]);
  }
});

function hasFrame(frames: Uint8Array, kind: number): boolean {
  const reader = new FrameReader(frames);
  while (reader.next()) if (reader.kind === kind) return true;
  return false;
}

const FAULTS = [
  {
    what: 'FLOOD-1: a node that is never told to go on',
    seat: (seat: ClusterSeat) => seatLike(seat, {
      send: (to, frames, attachment) => {
        if (!hasFrame(frames, FrameKind.resume)) seat.send(to, frames, attachment);
      },
    }),
    sentence: /n\d\.\d+ starves with \d+ bytes for the slow sink after/,
  },
  {
    what: 'FLOOD-2: a link that loses a message now and then',
    seat: (seat: ClusterSeat) => {
      let sent = 0;
      return seatLike(seat, {
        send: (to, frames, attachment) => {
          const isLost = attachment === undefined && hasFrame(frames, FrameKind.tell) &&
            ++sent % 100 === 0;
          if (!isLost) seat.send(to, frames, attachment);
        },
      });
    },
    sentence: /\d+ of \d+ messages are accounted for after/,
  },
  {
    what: 'FLOOD-2: a link that keeps an attachment',
    seat: (seat: ClusterSeat) => tellingLike(seat, ({ attachments }) => {
      let freed = 0;
      return {
        attachments: {
          allocate: (length) => attachments.allocate(length),
          free: (attachment) => (++freed === 1 ? undefined : attachments.free(attachment)),
        },
      };
    }),
    sentence: /n\d\.\d+ keeps 1 buffers after/,
  },
];

test.for(FAULTS)('$what is found', LONG, async ({ seat, sentence }) => {
  const violations: string[] = [];
  for (let seed = 1; seed <= SEEDS && !violations.some((text) => sentence.test(text)); seed += 1) {
    const options = { ...SMALL, seed, faults: [], breakage: { seat } };
    violations.push(...(await simulateActors(options)).violations);
  }
  expect(violations).toContainEqual(expect.stringMatching(sentence));
});
