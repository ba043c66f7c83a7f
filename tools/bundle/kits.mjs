/**
 * The conformance kit of backends for Node's own test runner. GANGLION_KITS has the names of
 * backends, where none is every one, and `--short` for one case of each kind of operation.
 * Without it, GPUs also get the kit of devices.
 */
import { strict as assert } from 'node:assert';
import { test } from 'node:test';
import { kernelBackends } from '../../packages/gpu/dist/fixtures/kernel-backends.js';
import { runKitCase, shortKit } from '../../packages/gpu/dist/fixtures/kit-case.js';
import { nativeDriver } from '../../packages/gpu/dist/fixtures/native-driver.js';
import { cudaDevice, rocmDevice } from '../../packages/gpu/dist/kernels.js';
import { backendConformance, deviceConformance } from '../../packages/gpu/dist/testing/index.js';

const words = (process.env.GANGLION_KITS ?? '').split(' ').filter((word) => word !== '');
const names = words.filter((word) => word !== '--short');
const cases = words.includes('--short') ? shortKit() : backendConformance;
const gpus = words.includes('--short') ? {} : { cuda: cudaDevice, rocm: rocmDevice };
const known = await kernelBackends();

test('the backends that are asked for are known', () => {
  const all = known.map(([name]) => name);
  const unknown = names.filter((name) => !all.includes(name));
  assert.deepEqual(unknown, [], `known are ${all.join(', ')}`);
});

for (const [name, factory] of known) {
  if (names.length > 0 && !names.includes(name)) continue;
  test(name, { skip: typeof factory === 'string' && factory }, async (backend) => {
    for (const one of cases) {
      await backend.test(one.name, (each) =>
        runKitCase(factory, one, (reason) => each.skip(reason)));
    }
    if (!Object.hasOwn(gpus, name)) return;
    const device = gpus[name]({ driver: await nativeDriver(name) })();
    for (const { name: title, requires, run } of deviceConformance)
      await backend.test(title, { skip: requires?.(device) === false }, () => run(device));
    device.close();
  });
}
