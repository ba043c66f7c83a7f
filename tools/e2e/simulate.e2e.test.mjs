import { expect, onTestFinished, test } from 'vitest';
import { inRoot } from '../bootstrap/paths.mjs';
import { startProcess } from './started.mjs';

const SEEDS_PER_PROCESS = 100;

async function simulate(seed) {
  const options = `--seed ${seed} --seeds ${SEEDS_PER_PROCESS} --nodes 5 --minutes 1`.split(' ');
  const { child, ended } =
    startProcess([process.execPath, inRoot('tools/simulate.mjs'), ...options]);
  onTestFinished(() => void child.kill());
  const { status, stdout, stderr } = await ended;
  const lines = stdout.trimEnd().split('\n').filter((line) => !/^\d+ operations, /.test(line));
  const others = lines.filter((line) => !/^seed \d+ trace [0-9a-f]{8} violations 0$/.test(line));
  return { status, stderr, others, seeds: lines.length };
}

test('CLUSTER-C9: 200 clusters with actors keep their promises for a minute', {
  tags: 'long', timeout: 400_000,
}, async () => {
  const clean = { status: 0, stderr: '', others: [], seeds: SEEDS_PER_PROCESS };
  expect(await Promise.all([simulate(1), simulate(1 + SEEDS_PER_PROCESS)])).toEqual([clean, clean]);
});
