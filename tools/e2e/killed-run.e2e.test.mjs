/**
 * Runs that end in the middle: nothing half-written, and `--resume` gives the undisturbed bits.
 * @module-tag long
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { makeFolder, script } from './command.mjs';

const small = script('small');
const STEPS_PER_EPOCH = 30;

describe('a run that ends in the middle', () => {
  let place;
  beforeAll(() => {
    place = makeFolder();
  });
  afterAll(() => place.remove());

  /** So long that it cannot be over before a signal comes. */
  const startEndless = (name) =>
    place.start('train', small, '--name', name, '--workers', '2', '--epochs', '10000');

  /** Resumes a run for a few epochs, and holds it against an undisturbed one of that length. */
  async function expectResumed(name) {
    const { step } = JSON.parse(readFileSync(place.path(`runs/${name}/checkpoint/manifest.json`)));
    expect(step).toBeGreaterThan(0);
    const epochs = ['--epochs', String(Math.ceil(step / STEPS_PER_EPOCH) + 3)];
    const resumed = await place.run('train', small, '--name', name, '--resume', ...epochs);
    expect([resumed.status, resumed.stderr]).toEqual([0, '']);
    expect(resumed.stdout).toContain('resumed after step ');
    await place.run('train', small, '--name', `${name}-not`, '--workers', '1', ...epochs);
    expect(place.summary(name).weightsHash).toBe(place.summary(`${name}-not`).weightsHash);
  }

  test('NUMERICS-N7: killed, it resumes to the weights of an undisturbed run', async () => {
    const run = startEndless('killed');
    // The checkpoint of an epoch has been written when the epoch after the next one begins.
    await run.waitForOutput('stdout', 'epoch 3 ');
    run.child.kill('SIGKILL');
    expect((await run.ended).signal).toBe('SIGKILL');
    const left = Object.keys(place.contents()).filter((name) => name.startsWith('runs/killed/'));
    expect(left).not.toContain('runs/killed/summary.json');
    await expectResumed('killed');
    const names = Object.keys(place.contents()).filter((name) => /tmp|running/.test(name));
    expect(names).toEqual([]);
    const metrics = readFileSync(place.path('runs/killed/metrics.jsonl'), 'utf8').trim();
    const steps = metrics.split('\n').map((line) => JSON.parse(line).step);
    expect(steps).toEqual(steps.toSorted((a, b) => a - b));
  });

  test.each(['SIGINT', 'SIGTERM'])('by %s it ends with 130 and a checkpoint', async (signal) => {
    const run = startEndless(signal);
    await run.waitForOutput('stdout', 'epoch 1 ');
    run.child.kill(signal);
    const { status, stdout } = await run.ended;
    expect(status).toBe(130);
    expect(stdout).toMatch(/stopped.*continue with --resume/);
    await expectResumed(signal);
  });

  test('the command ends though its script has left a timer', async () => {
    const text = `export * from '${pathToFileURL(small)}';\nsetInterval(() => 0, 1_000);`;
    writeFileSync(place.path('timer.mjs'), text);
    const { status, stderr } = await place.run('train', 'timer.mjs', '--epochs', '1');
    expect([status, stderr]).toEqual([0, '']);
  });

  test('while it goes on, a second process that wants its folder is refused', async () => {
    const run = startEndless('busy');
    await run.waitForOutput('stdout', 'epoch 1 ');
    const second = await place.run('train', small, '--name', 'busy', '--resume');
    expect(second.status).toBe(1);
    const sentence = `runs/busy is being trained by process ${run.child.pid}`;
    expect(second.stderr).toContain(sentence);
    run.child.kill('SIGINT');
    expect((await run.ended).status).toBe(130);
  });
});
