/** A giver or a taker that dies at each access while an isolate-state actor moves (ACTORS-P1). */
import { expect, test } from 'vitest';
import { DyingWorker, FAR, NEAR } from '../fixtures/dying-worker.js';
import type { StageWorker } from '../fixtures/dying-worker.js';
import { Nomad } from '../fixtures/nomad.js';
import { inUse } from '../fixtures/porters.js';

/** @returns its incarnation, and the notes that it has */
async function perform(stage: DyingWorker, giver: number): Promise<string> {
  const nomad = stage.spawnOf(Nomad, giver, 'none');
  nomad.tell.note('a');
  await stage.settle();
  nomad.tell.note('b');
  const give = ({ thread, scheduler }: StageWorker): void => {
    scheduler.drainReady();
    const index = thread.mail.runQueue.popLast();
    if (scheduler.lives.starts.depart(index)) scheduler.stealing.hand(index, NEAR + FAR - giver);
  };
  if (giver === NEAR) await stage.step(give);
  else give(stage.far);
  await stage.settle();
  const read = async (): Promise<readonly string[]> =>
    (await Promise.all([nomad.ask.lines().catch(() => []), stage.settle()]))[0];
  // Again if the death has come meanwhile.
  const { deaths } = stage;
  const first = await read();
  const lines = stage.deaths === deaths ? first : await read();
  const outcome = `${nomad.incarnation} ${lines.map(([text]) => text).join('')}`;
  stage.kill(nomad, true);
  await stage.settle();
  expect([nomad.alive, inUse(stage.memory).slots]).toEqual([false, 0]);
  expect(inUse(stage.memory).blocks).toBeLessThanOrEqual(stage.deaths);
  return outcome;
}

test.for([NEAR, FAR])('SNAPSHOT-1: from thread %i it comes whole, or starts again', {
  tags: ['long'],
}, async (giver) => {
  const whole = new DyingWorker([Nomad], []);
  const before = whole.accesses;
  expect(await perform(whole, giver)).toBe('1 ab');
  const outcomes = new Set<string>();
  for (let death = 1; death <= whole.accesses - before; death++)
    outcomes.add(await perform(new DyingWorker([Nomad], [death]), giver));
  expect([...outcomes].filter((outcome) => !/^(1 ab|2 a?b?)$/.test(outcome))).toEqual([]);
  expect([...outcomes]).toContain('2 b');
});
