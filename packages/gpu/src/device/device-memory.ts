import { createGpuMemoryPool, MemoryError } from '@ganglion/memory';
import type { GpuMemoryPool } from '@ganglion/memory';
import type { Place, Taken } from '../binding/runner.js';
import type { Device, DeviceBuffer } from '../contract/device.js';
import { GpuError } from '../errors.js';

/**
 * A range of a buffer of a device, in the terms of what binds programs: as a `Place` it is that
 * range, or the arena memory that it stands for.
 */
export interface DeviceMemory extends Place {
  readonly buffer: DeviceBuffer;
  /** Its first byte in the buffer. */
  readonly start: number;
  /** Arena memory that it stands for. */
  readonly host?: Uint8Array;
  /** Whether the buffer is the arena itself; else what is bound is copied from there and back. */
  readonly isImported?: boolean;
}

/** Launches name an element of a buffer by 32 bits. */
const BUFFER_BYTES_MAX = 4 * 2 ** 32;

/** What a backend takes of its device, out of a pool. */
export class DeviceHeap {
  readonly #device: Device;
  readonly #pool: GpuMemoryPool;
  /** Of each buffer, as long as the pool holds it. */
  readonly #arenas = new Map<DeviceBuffer, number>();
  readonly #freed: number[] = [];
  /** What the device said when it last refused a buffer of the present `take`. */
  #refusal = '';

  constructor(device: Device) {
    this.#device = device;
    this.#pool = createGpuMemoryPool({
      device: 0, // blocks do not leave this object
      memory: {
        bufferBytes: Math.min(device.limits.bufferBytes, BUFFER_BYTES_MAX),
        allocate: (sizeBytes) => this.#allocate(sizeBytes),
        free: (buffer) => this.#free(buffer),
      },
    });
  }

  /** @throws GpuError GPU_OUT_OF_MEMORY */
  take(sizeBytes: number): Taken<DeviceMemory> {
    this.#refusal = '';
    try {
      const block = this.#pool.allocate({ sizeBytes, owner: 'backend', stream: 0 });
      const { buffer, offset } = block;
      const arena = this.#arenas.get(buffer) as number; // the pool holds it
      return {
        memory: { arena, offset, sizeBytes, buffer, start: offset },
        giveBack: () => this.#pool.free(block),
      };
    } catch (error) {
      if (!(error instanceof MemoryError)) throw error;
      const { backend, memoryBytes } = this.#device.info;
      const message = `${sizeBytes} bytes asked of the ${backend} backend, whose device has ` +
        `${memoryBytes}: ${error.message}${this.#refusal}`;
      throw new GpuError('GPU_OUT_OF_MEMORY', message, { cause: error });
    }
  }

  #allocate(sizeBytes: number): DeviceBuffer | undefined {
    try {
      const buffer = this.#device.allocate(sizeBytes);
      this.#arenas.set(buffer, this.#freed.pop() ?? this.#arenas.size);
      return buffer;
    } catch (error) {
      if (!(error instanceof GpuError && error.code === 'GPU_OUT_OF_MEMORY')) throw error;
      this.#refusal = `; ${error.message}`;
      return undefined;
    }
  }

  #free(buffer: DeviceBuffer): void {
    this.#device.free(buffer);
    this.#freed.push(this.#arenas.get(buffer) as number); // set when it was allocated
    this.#arenas.delete(buffer);
  }
}
