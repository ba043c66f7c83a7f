/** Whole clusters whose actors begin and end, sound ones and ones that are broken on purpose. */
import assert from 'node:assert/strict';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Relations } from '../../../relations.js';
import { Letters } from '../../../remote/letters.js';
import { Peer } from '../../../remote/peer.js';
import { StandIns } from '../../../remote/stand-ins.js';
import { Watches } from '../../../remote/watches.js';
import { simulateActors } from '../simulate-actors.js';

const SMALL = { workload: 'links', steps: 'preempted', nodes: 3, windows: 1 } as const;
/** The loss of a node excuses much. */
const CALM = { ...SMALL, faults: ['heal'] } as const;
const LONG = { tags: 'long', timeout: 200_000 };
const SEEDS = 20;

test('CLUSTER-C9: monitors and links are told the truth amid preemptions', async () => {
  const report = await simulateActors({ ...CALM, seed: 1 });
  expect(report.violations).toEqual([]);
  for (const count of ['lives', 'told', 'restartsTold', 'steals', 'asks', 'preemptions'])
    expect(report.counts[count], `of ${count}`).toBeGreaterThan(100);
});

test('CLUSTER-C9: a seed gives the same preemptions again', LONG, async () => {
  const options = { ...SMALL, seed: 1 };
  expect(await simulateActors(options)).toEqual(await simulateActors(options));
});

test(`CLUSTER-C9: so they are in ${SEEDS} more clusters`, LONG, async () => {
  for (let seed = 2; seed < 2 + SEEDS; seed += 1) {
    const { violations } = await simulateActors({ ...(seed % 2 === 0 ? CALM : SMALL), seed });
    expect(violations, `seed ${seed}`).toEqual([]);
  }
});

const { sever } = Relations.prototype;

const FAULTS = [
  {
    what: 'RESTARTS-2, RELATIONS-8: a link that is severed together with the next',
    breaks: () => vi.spyOn(Relations.prototype, 'sever')
      .mockImplementation(function (this: Relations, own, other, exit) {
        sever.call(this, own, other, exit);
        this.unlink(own, other);
      }),
    sentence: /a link of n\d\.\d+ on the child of .* is not told the exit of incarnation/,
  },
  {
    what: 'FATES-1: a node that watches no actor for others',
    breaks: () => vi.spyOn(Watches.prototype, 'begin').mockReturnValue(),
    sentence: /of n\d\.\d+ on actor \d+ is not told after/,
  },
  {
    what: 'FATES-2: a node that tells every exit as normal',
    breaks: () => vi.spyOn(Peer.prototype, 'reasonFor').mockReturnValue('normal'),
    sentence: /is told normal, and it has ended as crashed$/,
  },
  {
    what: 'RESTARTS-2: a node that keeps the exits of a child to itself',
    breaks: () => vi.spyOn(StandIns.prototype, 'exited').mockReturnValue(),
    sentence: /a monitor of n\d\.\d+ on the child of .* is not told the exit of incarnation/,
  },
  {
    what: 'LINKS-1: a letter that is dropped',
    breaks: () => vi.spyOn(Letters.prototype, 'receive').mockReturnValue(),
    sentence: /to mayfly \d+: \d+ of \d+ messages are accounted for after/,
  },
  {
    what: 'MEMBERS-1: an error of the runtime in a handler',
    breaks: () => vi.spyOn(Relations.prototype, 'make')
      .mockImplementationOnce(() => assert.fail('broken')),
    sentence: /^n\d\.\d+ has an error: broken$/,
  },
];

test.for(FAULTS)('$what is found', LONG, async ({ breaks, sentence }) => {
  const spy = breaks();
  onTestFinished(() => spy.mockRestore());
  const violations: string[] = [];
  for (let seed = 1; seed <= 2 * SEEDS && !violations.some((text) => sentence.test(text)); seed++)
    violations.push(...(await simulateActors({ ...CALM, seed })).violations);
  expect(violations).toContainEqual(expect.stringMatching(sentence));
});
