import type { BufferPart, Graph, KernelLaunch, LoadedKernel } from '../../contract/device.js';
import { step } from './launch-cases.js';
import type { DeviceCase, Trial } from './trial.js';
import { assertRefused, assertSame, deviceCase } from './trial.js';

/** Graphs, on devices that have them. */

type Capture = (launches: readonly KernelLaunch[]) => Graph;

const ZEROS = new Uint32Array(32);

function graphCase(name: string, run: (trial: Trial, capture: Capture) => void): DeviceCase {
  return {
    ...deviceCase(`DEVICE-6: ${name}`, (trial) =>
      run(trial, trial.device.capture?.bind(trial.device) as Capture)), // it is required
    requires: ({ capture }) => capture !== undefined,
  };
}

/** x = 3 · (3 · x + 1) + 2 = 9 · x + 5, for 16 elements. */
function twoSteps(kernel: LoadedKernel, part: BufferPart): KernelLaunch[] {
  return [1, 2].map((by) => ({ kernel, groups: [1, 1, 1], buffers: [part], uniforms: [by] }));
}

export const graphCases: readonly DeviceCase[] = [
  graphCase('a graph runs when it is launched, in order with all else', (trial, capture) => {
    const buffer = trial.buffer('u32', ZEROS);
    const launches = twoSteps(trial.load(step), { buffer, first: 0 });
    const graph = capture(launches);
    assertSame(trial.read(buffer, 'u32', 2), [0, 0]);
    graph.launch();
    trial.device.write(buffer, 4, new Uint8Array(4));
    trial.device.launch(launches.slice(0, 1));
    graph.launch();
    graph.release();
    assertSame(trial.read(buffer, 'u32', 2), [9 * 16 + 5, 9 * 1 + 5]);
    assertRefused('GPU_STALE_SLOT', () => graph.launch());
    assertRefused('GPU_STALE_SLOT', () => graph.release());
  }),
  graphCase('a graph keeps its launches as they were', (trial, capture) => {
    const part = { buffer: trial.buffer('u32', ZEROS), first: 0 };
    const launches = twoSteps(trial.load(step), part);
    const first = capture(launches);
    part.first = 16;
    const [second, empty] = [capture(launches), capture([])];
    for (const graph of [first, second, empty, first]) graph.launch();
    assertSame(trial.read(part.buffer, 'u32', 17).subarray(15), [50, 5]);
    for (const graph of [first, second, empty]) graph.release();
  }),
  graphCase('a graph of which a buffer or kernel has ended is refused whole', (trial, capture) => {
    const { device } = trial;
    const [kernel, unloaded] = [trial.load(step), device.load(step)];
    const kept = { buffer: trial.buffer('u32', ZEROS), first: 0 };
    const freed = { buffer: device.allocate(64), first: 0 };
    const sound = capture(twoSteps(kernel, kept));
    for (const [last, end] of [
      [twoSteps(kernel, freed), () => device.free(freed.buffer)],
      [twoSteps(unloaded, kept), () => device.unload(unloaded)],
    ] as const) {
      const graph = capture([...twoSteps(kernel, kept), ...last]);
      end();
      assertRefused('GPU_LAUNCH_INVALID', () => graph.launch());
      assertRefused('GPU_LAUNCH_INVALID', () => graph.launch());
      assertRefused('GPU_LAUNCH_INVALID', () => capture(last));
      graph.release();
    }
    sound.launch();
    assertSame(trial.read(kept.buffer, 'u32', 1), [5]);
    sound.release();
  }),
];
