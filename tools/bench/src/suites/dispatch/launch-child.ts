/**
 * The time in `launch` of a training step on an idle device, until the host is free again: binding
 * the other generation of parameters, checking and copying labels, and the driver's calls. Waiting
 * for the step is not timed. Arguments: `cuda`, `rocm` or `fake`; `graphs` or `kernels`; steps of a
 * sample, of which the median counts. The check is the hash of the weights after them.
 */
import { createHash } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { byteLength, cuda, rocm } from '@ganglion/gpu';
import type { BackendFactory, Slot } from '@ganglion/gpu/contract';
import { createAllocator, createHostArena } from '@ganglion/memory';
import { native, NativeError, tryNative } from '@ganglion/native';
import { unit } from '../../child/elements.js';
import { serveSamples } from '../../child/serve-samples.js';
import { spreadOf } from '../../harness/statistics.js';
import { DRIVERS } from '../kernels/devices.js';
import { trainingStep } from './launch-step.js';

const [device, way, countText] = process.argv.slice(2);
const count = Number(countText);

/** The backend, or how to get one. */
function find(): BackendFactory | string {
  const addon = tryNative();
  if (addon instanceof NativeError) return `the native addon: ${addon.message}`;
  const fakes = new URL('build/fakes/cuda', import.meta.resolve('@ganglion/native/package.json'));
  const name = device === 'rocm' ? 'rocm' : 'cuda';
  const isFake = device === 'fake';
  const driver = (isFake ? native({ GANGLION_CUDA_LIBRARIES: fileURLToPath(fakes) }) : addon)[name];
  if (driver.devices()[0]?.name.startsWith('fake') !== isFake) {
    return isFake ? 'the addon, built on Linux' : DRIVERS[name];
  }
  return { cuda, rocm }[name]({ driver, graphs: way === 'graphs' });
}

async function serve(create: BackendFactory): Promise<void> {
  const arena = createHostArena({ id: 1, sizeBytes: 2 ** 16 });
  const backend = create({ arenas: [arena], allocator: createAllocator({ arena }) });
  const { program, pairs } = trainingStep();
  const executable = backend.compile(program);
  const values = program.values.map(({ shape, dtype }, id) => {
    const sizeBytes = byteLength(shape, dtype);
    const length = sizeBytes / 4;
    const isLabels = dtype === 'i32';
    const numbers = Float32Array.from({ length }, (_, i) => (isLabels ? 0 : unit(id, i) - 0.5));
    const slot = isLabels
      ? backend.wrap({ arena: arena.id, offset: 0, sizeBytes, generation: 1 })
      : backend.allocate(sizeBytes);
    return { slot, initial: new Uint8Array(numbers.buffer) };
  });
  const even = values.map(({ slot }) => slot);
  const odd = [...even];
  for (const [now, next] of pairs) [odd[now], odd[next]] = [even[next] as Slot, even[now] as Slot];

  const train = (): { readonly seconds: number; readonly check: string } => {
    for (const { slot, initial } of values) backend.write(slot, initial);
    const timesMs: number[] = [];
    for (let step = 0; step < count; step += 1) {
      backend.synchronize();
      const start = performance.now();
      backend.launch(executable, step % 2 === 0 ? even : odd);
      timesMs.push(performance.now() - start);
    }
    const hash = createHash('sha256');
    for (const { slot, initial } of pairs.flatMap(([id]) => values[id] ?? [])) {
      const bytes = new Uint8Array(initial.length);
      backend.read(slot, bytes);
      hash.update(bytes);
    }
    const seconds = (count * spreadOf(timesMs).median) / 1_000;
    return { seconds, check: `weights ${hash.digest('hex').slice(0, 16)}` };
  };
  const { check: expected } = train();
  const caveat = device === 'fake' ? '; no GPU: our side of the cost alone' : '';
  await serveSamples({
    note: `${backend.info.name}, ${backend.info.driver}, ${program.ops.length} operations${caveat}`,
    run: () => Promise.resolve(train()),
    judge: ({ seconds, check }) => (check === expected
      ? { completed: count, check, seconds }
      : { refused: `${check} where the first were ${expected}` }),
    stop: () => Promise.resolve(backend.close()),
  });
}

const factory = find();
if (typeof factory === 'string') process.stdout.write(`${JSON.stringify({ skipped: factory })}\n`);
else await serve(factory);
