import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { createAllocator, createHostArena } from '@ganglion/memory';
import type { Backend } from '../contract.js';
import type { NativeDevice, NativeDriver } from '../contract/device.js';
import { cuda } from '../device/cuda.js';
import { fakeDriver } from '../fixtures/native-driver.js';
import { lowerProgram } from '../lowering/lower.js';
import type { OperationCase } from '../testing/index.js';
import { caseInputs, compare } from '../testing/operation-conformance.js';
import { output, single, value } from '../testing/operations.js';
import { runOracle } from '../testing/oracle/oracle.js';
import { runOnce } from '../testing/subject.js';
import { attentionCase, productCase, shardCase, tileCases } from '../testing/tile-cases.js';
import { tensorCoreTuning } from './tuning.js';

/** The text that GPUs get, run on the fakes' emulation of its PTX instructions. */

const found = await fakeDriver('cuda');
const driver = found as NativeDriver; // nothing runs where it is a reason
beforeEach(({ skip }) => skip(typeof found === 'string', String(found)));

const arena = createHostArena({ id: 32, sizeBytes: 65_536 });
const parts = { arenas: [arena], allocator: createAllocator({ arena }) };

const PLAIN = { activation: 'none' } as const;
const FUSED = { bias: 3, activation: 'relu' } as const;

const PRODUCTS: readonly OperationCase[] = [
  ...([[false, false], [false, true], [true, false], [true, true]] as const).map((transposes) =>
    productCase([136, 264, 72], transposes, FUSED)),
  productCase([1, 1, 8], [false, true], PLAIN),
  productCase([128, 256, 64], [false, false], PLAIN),
  productCase([1_030, 9, 8], [false, true], FUSED), // a second band of tiles
  productCase([72, 8, 833], [true, false], PLAIN), // three times around the ring
  { ...productCase([20, 48, 8], [false, false], FUSED), filling: 'broken' },
  shardCase([0, 40, 80], true),
  shardCase([0, 64, 128, 192], false),
  {
    name: 'matmul of parts',
    program: single(
      { kind: 'matmul', a: 1, b: 2, out: 3, transposeA: false, transposeB: true, ...PLAIN },
      value('input', [80], 'bf16'),
      ...[8, 40].map((offset) => ({ ...value('input', [3, 8], 'bf16'), part: { of: 0, offset } })),
      output(3, 3),
    ),
    filling: 'whole',
    tolerance: 0,
  },
];

const ATTENTIONS = [false, true].flatMap((causal) => [
  attentionCase([1, 1, 1], causal),
  attentionCase([1, 64, 1], causal),
  attentionCase([1, 63, 1], causal, -0.125),
  attentionCase([2, 65, 2], causal),
  attentionCase([1, 200, 1], causal),
]);

function holdToOracle(backend: Backend, one: OperationCase): void {
  const inputs = caseInputs(one, 1);
  const oracle = runOracle(one.program, inputs);
  for (const [id, numbers] of runOnce(backend, one.program, inputs)) {
    compare(`value ${id}`, numbers, oracle.get(id) ?? [], one.tolerance);
  }
}

describe.each([
  [80, [...tileCases, ...PRODUCTS, ...ATTENTIONS]],
  [90, [...tileCases.filter(({ tolerance }) => tolerance === 0), ...PRODUCTS]],
])('sm_%i', (version, cases) => {
  let opened: Backend | undefined;
  const backend = (): Backend => (opened ??= cuda({ driver })(parts));
  beforeAll(() => void vi.stubEnv('GANGLION_FAKE_CUDA', `architecture=${version}`));
  afterAll(() => {
    opened?.close();
    vi.unstubAllEnvs();
  });

  it.for(cases)('KERNELS-K4: $name', (one) => {
    const tuning = tensorCoreTuning(`sm_${version}`);
    const [first] = lowerProgram(one.program, { vectorWidth: 1 }, tuning).steps;
    expect(first).toHaveProperty('kernel.source');
    holdToOracle(backend(), one);
  });

  it('NUMERICS-N6: has a profile of its own', () => {
    expect(backend().capabilities.numericProfile).toBe(`fma-f32+sm_${version}-bf16`);
  });
});

/** The fake, on which kernels mean something else than their author thought. */
function misreading(right: string, wrong: string): NativeDriver {
  return {
    devices: () => driver.devices(),
    open: (index) => {
      const native = driver.open(index);
      const build: NativeDevice['build'] = (code, ...rest) =>
        native.build(String(code).replace(right, wrong), ...rest);
      const members = Object.getOwnPropertyNames(native).map((name) => {
        const member: unknown = Reflect.get(native, name);
        return [name, typeof member === 'function' ? member.bind(native) : member];
      });
      return { ...Object.fromEntries(members), build };
    },
  };
}

const PRODUCT = productCase([8, 8, 8], [false, false], PLAIN);
const ATTENTION = attentionCase([1, 2, 1], true);

it.for([
  ['a wrong descriptor', 90, PRODUCT, '? 16 : kBoxBytes', '? 16 : kAtomBytes'],
  ['a stage that is given back early', 90, PRODUCT, 'waitForWgmma<1>', 'waitForWgmma<2>'],
  ['a wrong fragment', 80, PRODUCT, 'b[j][0], b[j][1]', 'b[j][1], b[j][0]'],
  ['a wait for too few copies', 80, PRODUCT, '<kStages - 2>', '<kStages - 1>'],
  ['a missing barrier', 80, PRODUCT, '__syncthreads();', 'if (step == 0) __syncthreads();'],
  ['halves that change places', 80, ATTENTION, '(x[0], x[1])', '(x[1], x[0])'],
] as const)('the trial refuses %s', ([, version, one, right, wrong], { onTestFinished }) => {
  vi.stubEnv('GANGLION_FAKE_CUDA', `architecture=${version}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const options = { driver: misreading(right, wrong) };
  const tuned = cuda(options)(parts);
  expect(() => tuned.compile(one.program)).toThrow(expect.objectContaining({
    code: 'GPU_KERNEL_REFUSED',
    message: expect.stringMatching(/^fake GPU 0, .*: in a trial of .*: set tensorCores to false/),
  }));
  tuned.close();
  const portable = cuda({ ...options, tensorCores: false })(parts);
  expect(portable.capabilities.numericProfile).toBe('fma-f32');
  holdToOracle(portable, one);
  portable.close();
});
