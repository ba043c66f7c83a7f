/** What contestants on an NVIDIA GPU share. */
import type { Backend, Slot } from '@ganglion/gpu/contract';
import { createAllocator, createHostArena } from '@ganglion/memory';
import { factoryOf } from '../suites/kernels/devices.js';
import type { Workload } from './serve-samples.js';
import { serveSamples } from './serve-samples.js';

export type GpuWorkload<T> = Omit<Workload<T>, 'note' | 'stop'>;

/** Serves samples on the first device after one to warm up, or says that there is no device. */
export async function serveOnGpu<T>(create: (backend: Backend) => GpuWorkload<T>): Promise<void> {
  const factory = factoryOf('cuda', 1);
  if (typeof factory === 'string') {
    process.stdout.write(`${JSON.stringify({ skipped: factory })}\n`);
    return;
  }
  const arena = createHostArena({ id: 1, sizeBytes: 65_536 });
  const backend = factory({ arenas: [arena], allocator: createAllocator({ arena }) });
  const workload = create(backend);
  await workload.run();
  await serveSamples({
    ...workload,
    note: `${backend.info.name}, ${backend.info.driver}`,
    stop: () => Promise.resolve(backend.close()),
  });
}

export function upload(backend: Backend, bytes: Uint8Array): Slot {
  const slot = backend.allocate(bytes.length);
  backend.write(slot, bytes);
  return slot;
}

/** f32 numbers on the device. */
export interface Result {
  readonly slot: Slot;
  /** Makes them NaN, and waits for that. */
  spoil(): void;
  read(): Float32Array;
}

export function resultOn(backend: Backend, count: number): Result {
  const bytes = new Uint8Array(4 * count);
  const slot = backend.allocate(bytes.length);
  return {
    slot,
    spoil() {
      backend.write(slot, bytes.fill(0xff));
      backend.synchronize();
    },
    read() {
      backend.read(slot, bytes);
      return new Float32Array(bytes.buffer);
    },
  };
}
