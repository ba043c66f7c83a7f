import { describe, expect, it } from 'vitest';
import { randomKernel, runRandom } from '../fixtures/random-kernel.js';
import { runEach, Trial } from '../testing/device/trial.js';
import { Draws } from '../testing/draws.js';
import { deviceConformance } from '../testing/index.js';
import { cpuDevice } from './cpu-device.js';
import { referenceDevice } from './reference.js';

describe('the cpu device', () => {
  const device = cpuDevice()();

  it.for(deviceConformance)('$name', ({ requires, run }, { skip }) => {
    skip(requires?.(device) === false, 'capability not declared');
    expect(() => run(device)).not.toThrow();
  });
});

it('KERNELS-K2, JS-TEXT-1, -2: random kernels split at barriers give the reference\'s bits', () => {
  const devices = [cpuDevice()(), referenceDevice()()];
  for (let seed = 1; seed <= 300; seed += 1) {
    const kernel = randomKernel(new Draws(seed));
    const [found, expected] = devices.map((device) => runRandom(device, kernel, seed % 2 === 0));
    expect(found, `seed ${seed}`).toEqual(expected);
  }
});

it('the upper half of a product is unsigned for what reads it', () => {
  const trial = new Trial(cpuDevice()());
  const found = runEach(trial, ['u32', 'u32'], [[2 ** 32 - 1]], (k, x) =>
    k.divide(k.multiplyHigh(x, x), 3));
  expect([...found]).toEqual([Math.floor((2 ** 32 - 2) / 3)]);
});
