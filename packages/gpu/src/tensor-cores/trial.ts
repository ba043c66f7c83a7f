import type { DType, Op, Program, Shape, ValueSpec } from '../contract.js';
import type { BufferPart, Device, KernelLaunch } from '../contract/device.js';
import type { Tuning } from '../contract/tuning.js';
import { counterRandom } from '../counter-random.js';
import { GpuError } from '../errors.js';
import { lowerProgram } from '../lowering/lower.js';
import { byteLength, elementCount } from '../shape.js';
import { HEAD_SIZE } from './attention-kernels.js';
import type { Transposes } from './product-kernel.js';

/**
 * Tuned kernels are tested on an emulation, which could share a misreading of the PTX ISA with
 * them. So each must agree with the portable kernels on the device itself before it is first used.
 */

interface Trial {
  readonly name: string;
  /** Its inputs are bf16. */
  readonly program: Program;
  /** As a share of an output's largest number. */
  readonly tolerance: number;
}

/** `tuning`, whose `lower` throws GpuError GPU_KERNEL_REFUSED for kernels that fail their trial. */
export function withTrials(tuning: Tuning, device: Device): Tuning {
  const passed = new Set<string>();
  return {
    profile: tuning.profile,
    lower: (to, op) => {
      if (!tuning.lower(to, op)) return false;
      const trial = trialOf(op);
      if (!passed.has(trial.name)) check(trial, tuning, device);
      passed.add(trial.name);
      return true;
    },
  };
}

function trialOf(op: Op): Trial {
  if (op.kind === 'matmul') return productTrial(op);
  if (op.kind === 'shardMatmul') return productTrial({ transposeA: true, transposeB: false });
  return attentionTrial();
}

const valueOf = (role: ValueSpec['role'], dtype: DType) =>
  (...shape: Shape): ValueSpec => ({ role, dtype, shape });
const [input, output] = [valueOf('input', 'bf16'), valueOf('output', 'f32')];

/** Every warp has work, every edge is ragged, the ring wraps around, and every sum is exact. */
function productTrial({ transposeA, transposeB }: Transposes): Trial {
  const [m, n, k] = [120, 248, 328];
  const [a, b] = [transposeA ? input(k, m) : input(m, k), transposeB ? input(n, k) : input(k, n)];
  const op: Op = { kind: 'matmul', a: 0, b: 1, out: 2, transposeA, transposeB, activation: 'none' };
  return {
    name: `a${transposeA ? 'ᵀ' : ''} · b${transposeB ? 'ᵀ' : ''}`,
    program: { values: [a, b, output(m, n)], ops: [op] },
    tolerance: 0,
  };
}

function attentionTrial(): Trial {
  const length = 136;
  const [one, three] = [[1, length, HEAD_SIZE], [1, length, 3 * HEAD_SIZE]];
  const fields = { qkv: 0, logSum: 3, heads: 1, causal: true, factor: 0.5 };
  return {
    name: 'attention',
    program: {
      values: [
        input(...three), input(...one), output(...one), output(1, 1, length), output(...three),
      ],
      ops: [
        { kind: 'attention', out: 2, ...fields },
        { kind: 'attentionGradient', gradient: 1, output: 2, out: 4, ...fields },
      ],
    },
    tolerance: 2 ** -6, // weights are rounded to bf16, by up to 2^-8 each
  };
}

function check({ name, program, tolerance }: Trial, tuning: Tuning, device: Device): void {
  // The tuned ones first: they must not find right answers in memory that is used again.
  const tuned = outputsOf(program, device, tuning);
  outputsOf(program, device, undefined).forEach((expected, index) => {
    const found = tuned[index] as Float32Array; // of the same program
    const limit = tolerance * expected.reduce((largest, x) => Math.max(largest, Math.abs(x)), 0);
    const at = found.findIndex((x, i) => !(Math.abs(x - (expected[i] ?? NaN)) <= limit));
    if (at === -1) return;
    const message = `${device.info.name}, ${device.info.driver}: in a trial of ${name}, tensor ` +
      `cores give ${found[at]} for element ${at} and portable kernels ${expected[at]}: set ` +
      'tensorCores to false, and report this';
    throw new GpuError('GPU_KERNEL_REFUSED', message);
  });
}

function outputsOf(program: Program, device: Device, tuning: Tuning | undefined): Float32Array[] {
  const { steps, scratch, scratchBytes } = lowerProgram(program, device.limits, tuning);
  // One buffer: scratch, and then the values, each of which is whole chunks of 16 bytes.
  let sizeBytes = scratchBytes;
  const values = program.values.map((value) => {
    const offset = sizeBytes;
    sizeBytes += byteLength(value.shape, value.dtype);
    return { role: value.role, count: elementCount(value.shape), offset };
  });
  const buffer = device.allocate(sizeBytes);
  const parts = [...values.map(({ offset }) => offset), ...scratch].map((offset) =>
    ({ buffer, first: offset / 4 }));
  const launches: KernelLaunch[] = [];
  try {
    values.forEach(({ role, count, offset }, id) => {
      if (role === 'input') device.write(buffer, offset, eighths(id, count));
    });
    for (const step of steps.filter((one) => one.kind === 'kernel')) {
      const buffers = step.values.map((id) => parts[id] as BufferPart); // a value, or scratch
      launches.push({ ...step, kernel: device.load(step.kernel), buffers });
    }
    device.launch(launches);
    return values.filter(({ role }) => role === 'output').map(({ count, offset }) => {
      const numbers = new Float32Array(count);
      device.read(buffer, offset, new Uint8Array(numbers.buffer));
      return numbers;
    });
  } finally {
    for (const { kernel } of launches) device.unload(kernel);
    device.free(buffer);
  }
}

/** Random multiples of 1/8 in [−1, 1], as bf16. */
function eighths(seed: number, length: number): Uint8Array {
  const numbers = Float32Array.from({ length }, (_, at) => (counterRandom(seed, at) % 17) / 8 - 1);
  const halves = Uint16Array.from(new Uint32Array(numbers.buffer), (bits) => bits >>> 16);
  return new Uint8Array(halves.buffer);
}
