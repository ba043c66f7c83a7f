import type { Program } from '../contract.js';
import type { BufferPart, Device, DeviceBuffer, LoadedKernel } from '../contract/device.js';
import type { Kernel } from '../contract/kernel.js';
import { GpuError } from '../errors.js';
import type { Value } from '../kernel/builder.js';
import { defineKernel } from '../kernel/define.js';
import type { LabelStep, Step } from '../lowering/step.js';

/**
 * The same steps with the checks of labels that the program is given before all else, and no check
 * twice: a value is written once (BACKEND-6). The launches of a training step then follow each
 * other without a wait.
 */
export function hoistLabelChecks({ values }: Program, steps: readonly Step[]): readonly Step[] {
  const checked = new Set<string>();
  const [hoisted, others]: [Step[], Step[]] = [[], []];
  for (const step of steps) {
    if (step.kind !== 'labels') {
      others.push(step);
      continue;
    }
    const key = [step.labels, step.rows, step.count, step.ignored].join();
    if (checked.has(key)) continue;
    checked.add(key);
    const role = values[step.labels]?.role;
    (role === 'input' || role === 'parameter' ? hoisted : others).push(step);
  }
  return [...hoisted, ...others];
}

/** Of the first `rows` labels; no device is waited for. @throws GpuError GPU_LABEL_OUT_OF_RANGE */
export function checkHostLabels(step: LabelStep, labels: Int32Array): void {
  const { rows, count, ignored } = step;
  for (let row = 0; row < rows; row += 1) {
    const label = labels[row] as number; // the binding has room for them
    if (label >>> 0 >= count && label !== ignored) throw outOfRange(step, label, row);
  }
}

function outOfRange({ what, count }: LabelStep, label: number, row: number): GpuError {
  const message = `${what}: label ${label} of row ${row} is outside [0, ${count})`;
  return new GpuError('GPU_LABEL_OUT_OF_RANGE', message);
}

/** Finds labels out of range on the device, and waits for the answer. */
export class LabelCheck {
  readonly #device: Device;
  #kernel: LoadedKernel | undefined;
  #found: DeviceBuffer | undefined;

  constructor(device: Device) {
    this.#device = device;
  }

  /** @throws GpuError GPU_LABEL_OUT_OF_RANGE */
  run(step: LabelStep, labels: BufferPart): void {
    // Where no label is in range, the search would take 0 for one that is ignored.
    const bad = step.count === 0 ? 0 : this.#search(step, labels);
    if (bad === step.rows) return;
    const label = new Int32Array(1);
    this.#device.read(labels.buffer, 4 * (labels.first + bad), new Uint8Array(label.buffer));
    throw outOfRange(step, label[0] as number, bad);
  }

  /** The first row whose label is refused, or `rows`. */
  #search({ rows, count, ignored }: LabelStep, labels: BufferPart): number {
    const kernel = (this.#kernel ??= this.#device.load(findLabel()));
    const found = (this.#found ??= this.#device.allocate(4));
    this.#device.launch([{
      kernel,
      groups: [1, 1, 1],
      buffers: [labels, { buffer: found, first: 0 }],
      // A label that is in range may stand for none that is ignored.
      uniforms: [rows, count, ignored ?? 0],
    }]);
    const row = new Uint32Array(1);
    this.#device.read(found, 0, new Uint8Array(row.buffer));
    const [rowsLeft = 0] = row;
    return rows - rowsLeft;
  }
}

/** Of the searching work-items, which are one workgroup. */
const SEARCHERS = 256;

/**
 * Writes how many rows there are from the first on whose label is neither in range nor `ignored`,
 * 0 where there is none.
 */
export function findLabel(): Kernel {
  const buffers = { labels: { type: 'i32' }, found: { type: 'u32', access: 'write' } } as const;
  const uniforms = { rows: 'u32', count: 'u32', ignored: 'i32' } as const;
  const shared = { rowsLeft: { type: 'u32', length: SEARCHERS } } as const;
  const options = { name: 'findLabel', workgroup: [SEARCHERS], buffers, uniforms, shared } as const;
  return defineKernel(options, (k, { buffers: { labels, found }, uniforms: of, shared: own }) => {
    const most = k.variable(k.constant('u32', 0));
    const keepLarger = (x: Value<'u32'>): void => {
      const held = k.get(most);
      k.set(most, k.select(k.less(held, x), x, held));
    };
    k.loop({ from: k.item(), to: of.rows, step: SEARCHERS }, (row) => {
      const label = k.load(labels, row);
      // As u32, a label below 0 is above every other.
      const isOutside = k.lessOrEqual(of.count, k.bits('u32', label));
      const isBad = k.and(isOutside, k.notEqual(label, of.ignored));
      keepLarger(k.select(isBad, k.subtract(of.rows, row), 0));
    });
    k.store(own.rowsLeft, k.item(), k.get(most));
    k.barrier();
    k.when(k.equal(k.item(), 0), () => {
      k.loop({ to: SEARCHERS }, (item) => keepLarger(k.load(own.rowsLeft, item)));
      k.store(found, 0, k.get(most));
    });
  });
}
