import type { Block } from '@ganglion/memory/contract';
import type {
  Backend, BackendCapabilities, Executable, MatmulCall, Program, Slot,
} from '../contract.js';
import { endsContext, GpuError } from '../errors.js';
import { validateProgram } from '../validate.js';
import { DirectProducts } from './direct-products.js';
import { sharesMemory } from './overlap.js';
import { Prepared } from './prepared.js';
import type { Place, Runner, Taken } from './runner.js';
import type { Scratch } from './scratch.js';
import { SlotTable } from './slots.js';

/**
 * What all backends of this package have in common: slots, the checks of the contract, and programs
 * bound to memory. Owns what it took; a backend brings the memory and what runs a program.
 */

export interface BackendParts<Name extends string, M extends Place> {
  readonly name: Name;
  readonly info: Backend['info'];
  readonly capabilities: BackendCapabilities;
  /** What runners use while they run; released with the last of them. */
  readonly scratch: Scratch<M>;
  /** Memory of so many bytes, which may be none. @throws GpuError GPU_OUT_OF_MEMORY */
  take(sizeBytes: number): Taken<M>;
  /** @throws GpuError GPU_NOT_SUPPORTED for an unknown arena */
  wrap(block: Block): Taken<M>;
  /** Ranges were checked. */
  write(memory: M, bytes: Uint8Array, offsetBytes: number): void;
  read(memory: M, into: Uint8Array, offsetBytes: number): void;
  /** A validated program as runners take it: values keep their numbers, and the same are bound. */
  rewrite?(program: Program): Program;
  /** @param program validated. */
  createRunner(program: Program): Runner<M>;
  synchronize(): void;
  /** Called once, after everything that was taken has been given back. */
  close(): void;
}

export class ProgramBackend<Name extends string, M extends Place> implements Backend<Name> {
  readonly name: Name;
  readonly info: Backend['info'];
  readonly capabilities: BackendCapabilities;
  readonly matmul: (call: MatmulCall) => void;
  readonly #parts: BackendParts<Name, M>;
  readonly #slots = new SlotTable<M>();
  readonly #owned = new Map<Slot, Taken<M>>();
  readonly #executables = new Set<Prepared<M>>();
  readonly #products = new DirectProducts((program) => this.#parts.createRunner(program));
  #closed = false;

  constructor(parts: BackendParts<Name, M>) {
    this.#parts = parts;
    this.name = parts.name;
    this.info = parts.info;
    this.capabilities = parts.capabilities;
    this.matmul = this.#checkedMatmul();
  }

  allocate(sizeBytes: number): Slot {
    this.#checkOpen();
    if (!Number.isSafeInteger(sizeBytes) || sizeBytes < 0) {
      throw new GpuError('GPU_OPTION_INVALID', `sizeBytes ${sizeBytes} is no integer from 0`);
    }
    return this.#own(this.#parts.take(sizeBytes));
  }

  wrap(block: Block): Slot {
    this.#checkOpen();
    return this.#own(this.#parts.wrap(block));
  }

  free(slot: Slot): void {
    this.#slots.remove(slot);
    this.#owned.get(slot)?.giveBack();
    this.#owned.delete(slot);
  }

  write(slot: Slot, bytes: Uint8Array, offsetBytes = 0): void {
    const memory = this.#slots.get(slot);
    checkRange(memory, bytes.byteLength, offsetBytes);
    this.#parts.write(memory, bytes, offsetBytes);
  }

  read(slot: Slot, into: Uint8Array, offsetBytes = 0): void {
    const memory = this.#slots.get(slot);
    checkRange(memory, into.byteLength, offsetBytes);
    this.#parts.read(memory, into, offsetBytes);
  }

  compile(program: Program): Executable {
    this.#checkOpen();
    validateProgram(program, this.capabilities);
    const { scratch } = this.#parts;
    const scratchBytes = scratch.sizeBytes;
    let runner: Runner<M> | undefined;
    try {
      const rewritten = this.#parts.rewrite?.(program) ?? program;
      runner = this.#parts.createRunner(rewritten);
      const prepared: Prepared<M> = new Prepared(rewritten, runner, {
        take: (sizeBytes) => this.#parts.take(sizeBytes),
        forget: () => this.#forget(prepared),
      });
      this.#executables.add(prepared);
      return prepared;
    } catch (error) {
      runner?.release?.();
      scratch.shrink(scratchBytes);
      throw error;
    }
  }

  launch(executable: Executable, bindings: readonly Slot[]): void {
    const prepared = executable as Prepared<M>;
    if (!this.#executables.has(prepared)) {
      throw new GpuError('GPU_STALE_SLOT', 'the executable was released or is another backend\'s');
    }
    prepared.launch(bindings, this.#slots);
  }

  synchronize(): void {
    this.#checkOpen();
    this.#parts.synchronize();
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    try {
      for (const prepared of this.#executables) prepared.release();
      this.#parts.scratch.release();
      for (const taken of this.#owned.values()) taken.giveBack();
    } catch (error) {
      if (!endsContext(error)) throw error; // else all of it went with the device
    } finally {
      this.#owned.clear();
      this.#slots.clear();
      this.#parts.close();
    }
  }

  #forget(prepared: Prepared<M>): void {
    this.#executables.delete(prepared);
    if (this.#executables.size === 0 && this.#products.isEmpty) this.#parts.scratch.release();
  }

  #own(taken: Taken<M>): Slot {
    try {
      const slot = this.#slots.add(taken.memory);
      this.#owned.set(slot, taken);
      return slot;
    } catch (error) {
      taken.giveBack();
      throw error;
    }
  }

  #checkedMatmul(): (call: MatmulCall) => void {
    const products = this.#products;
    return (call) => {
      this.#checkOpen();
      const { m, n, k } = call;
      const runner = products.runnerOf(call);
      const a = this.#slots.get(call.a);
      const b = this.#slots.get(call.b);
      const out = this.#slots.get(call.out);
      const [aBytes, bBytes, outBytes] = [4 * m * k, 4 * k * n, 4 * m * n];
      checkRange(a, aBytes, 0);
      checkRange(b, bBytes, 0);
      checkRange(out, outBytes, 0);
      if (sharesMemory(a, aBytes, out, outBytes)) refuseOverlap('a');
      if (sharesMemory(b, bBytes, out, outBytes)) refuseOverlap('b');
      runner.place(0, a, 0);
      runner.place(1, b, 0);
      runner.place(2, out, 0);
      runner.run();
    };
  }

  #checkOpen(): void {
    if (this.#closed) throw new GpuError('GPU_STALE_SLOT', `the ${this.name} backend is closed`);
  }
}

function refuseOverlap(factor: 'a' | 'b'): never {
  throw new GpuError('GPU_SHAPE_MISMATCH', `matmul: out shares memory with ${factor}`);
}

function checkRange(memory: Place, sizeBytes: number, offsetBytes: number): void {
  const end = offsetBytes + sizeBytes;
  if (Number.isSafeInteger(offsetBytes) && offsetBytes >= 0 && end <= memory.sizeBytes) return;
  throw new GpuError(
    'GPU_SHAPE_MISMATCH',
    `bytes ${offsetBytes} to ${end} of a slot of ${memory.sizeBytes} bytes`,
  );
}
