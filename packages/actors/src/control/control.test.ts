import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { child, supervisor } from '../supervisor-spec.js';
import { steppedSystem } from '../testing/index.js';
import type { SteppedSystem } from '../testing/index.js';

/** What other threads do during the turn that fails. */
let meanwhile = (): void => undefined;

const Frail = actor(import.meta.url, 'Frail', {
  state: {},
  messages: { fail: {} },
  receive: {
    fail: () => {
      meanwhile();
      throw new Error('no');
    },
  },
});

function stepControl({ ends }: SteppedSystem): void {
  ends.find(({ name }) => name === 'control')?.step();
}

test.each([
  ['shutdown', 5_000], ['kill', 0],
])('SUPERVISION-4: a %s that crosses an exit does not fail the next start', async (_how, ms) => {
  const system = steppedSystem({ behaviours: [Frail] });
  const started = system.supervise('T', supervisor({
    strategy: 'oneForAll',
    maxRestarts: 1,
    children: [
      child('a', Frail, {}, { worker: 0 }),
      child('b', Frail, {}, { worker: 1, shutdownMs: ms }),
    ],
  }));
  await system.settle();
  const tree = await started;
  const [a, b] = [tree.ref('a'), tree.ref('b')];
  meanwhile = () => undefined;
  a.tell.fail();
  system.step(0);
  meanwhile = () => stepControl(system);
  b.tell.fail();
  system.step(1, 1);
  // The worker of b is busy until b is to start again.
  for (let round = 0; round < 2; round++) {
    stepControl(system);
    await system.time.run(0);
    system.step(0);
  }
  await system.settle();
  expect(system.events.filter(({ kind }) => kind === 'escalation')).toEqual([]);
  expect([a.incarnation, b.incarnation, b.running]).toEqual([2, 2, true]);
});
