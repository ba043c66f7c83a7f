/**
 * A context of a device: a backend, and what is in it from one start of its kernel actor to the
 * exit. Sends no messages. The rules are those of kernel-actor.ts.
 */
import type { Block, HostArena } from '@ganglion/memory/contract';
import type { Backend, Executable, Program, Slot } from '@ganglion/gpu/contract';
import { GpuError } from '@ganglion/gpu/contract';
import type { ActorRef } from '../contract/ref.js';
import type { Refusal } from './answer.js';
import type { GpuRef } from '../contract/gpu-ref.js';
import { Owners } from './owners.js';
import type { Monitors } from './owners.js';

/**
 * Memory of the device under a number of the caller's choice. The first `load` that binds it
 * allocates it, and it ends with the context: a caller that was restarted finds it again.
 */
export interface ResidentBuffer {
  readonly resident: number;
  readonly sizeBytes: number;
}

/** Where each value of a program lies; null for a temporary. */
export type Bindings = readonly (Block | ResidentBuffer | null)[];

/**
 * A program to load under a number. Loading under the same number replaces; where there is no
 * memory for both, the old one ends first.
 */
export interface LoadRequest {
  readonly id: number;
  readonly program: Program;
  /** Sets of bindings, by number; `run` chooses one. `launch` needs none. */
  readonly bindings: readonly Bindings[];
}

/** What `load` answers. */
export interface LoadedProgram {
  readonly temporaryBytes: number;
}

/** A loaded program, and the memory of each of its values; null for a temporary. */
export interface LaunchRequest {
  readonly program: number;
  readonly buffers: readonly (GpuRef | null)[];
}

/** Device memory and as many bytes of an arena, to copy from one to the other. */
export interface CopyRequest {
  readonly buffer: GpuRef | ResidentBuffer;
  readonly block: Block;
}

/** What `info` answers. */
export interface KernelInfo {
  readonly backend: string;
  readonly numericProfile: string;
  readonly programs: number;
}

/** What a context is made of. */
export interface ContextParts {
  readonly backend: Backend;
  readonly arenas: readonly HostArena[];
  /** The kernel actor. */
  readonly device: ActorRef;
  readonly generation: number;
}

interface Loaded {
  readonly executable: Executable;
  readonly bindings: readonly (readonly Slot[])[];
}

const PROGRAMS_MAX = 4_096;

/** See the file's header. Whatever its methods refuse is a GpuError. */
export class DeviceContext {
  readonly #backend: Backend;
  readonly #parts: ContextParts;
  readonly #programs = new Map<number, Loaded>();
  readonly #wrapped = new Map<string, Slot>();
  readonly #resident = new Map<number, Slot>();
  readonly owners: Owners = new Owners();

  constructor(parts: ContextParts) {
    this.#backend = parts.backend;
    this.#parts = parts;
  }

  get info(): KernelInfo {
    const { name, capabilities } = this.#backend;
    const { numericProfile } = capabilities;
    return { backend: name, numericProfile, programs: this.#programs.size };
  }

  /** Whether the incarnation that it was made for has ended. */
  get isOrphan(): boolean {
    const { device: { alive, running, incarnation }, generation } = this.#parts;
    return !alive || incarnation > generation || (incarnation === generation && !running);
  }

  allocate(sizeBytes: number): GpuRef {
    const { device, generation } = this.#parts;
    return { device, generation, pointer: this.#backend.allocate(sizeBytes), sizeBytes };
  }

  free(buffer: GpuRef): void {
    this.#backend.free(this.#slotIn(buffer));
  }

  /** Frees what an actor owns. */
  freeOf(self: Monitors, owner: ActorRef): void {
    for (const slot of this.owners.slotsOf(owner)) {
      this.owners.remove(self, slot);
      this.#backend.free(slot);
    }
  }

  write({ buffer, block }: CopyRequest): void {
    this.#backend.write(this.#slotOf(buffer), this.#bytesOf(block));
  }

  read({ buffer, block }: CopyRequest): void {
    this.#backend.read(this.#slotOf(buffer), this.#bytesOf(block));
  }

  load({ id, program, bindings }: LoadRequest): LoadedProgram {
    const programs = this.#programs;
    if (programs.size >= PROGRAMS_MAX && !programs.has(id)) {
      const message = `program ${id} is one more than the ${PROGRAMS_MAX} that a context holds`;
      throw new GpuError('GPU_OPTION_INVALID', message);
    }
    try {
      const slots = bindings.map((set) => set.map((block) => this.#slotAt(block)));
      const executable = this.#compileFor(id, program);
      this.#release(id);
      programs.set(id, { executable, bindings: slots });
      return { temporaryBytes: executable.temporaryBytes };
    } finally {
      this.#freeUnbound();
    }
  }

  /** False if there is no such program. */
  unload(id: number): boolean {
    const wasLoaded = this.#release(id);
    this.#freeUnbound();
    return wasLoaded;
  }

  /** Returns when the results are there; false if program or bindings are not loaded. */
  run(id: number, bindings: number): boolean {
    const loaded = this.#programs.get(id);
    const slots = loaded?.bindings[bindings];
    if (loaded === undefined || slots === undefined) return false;
    this.#launch(loaded, slots);
    return true;
  }

  /** Returns when the results are there. */
  launch({ program, buffers }: LaunchRequest): void {
    const slots = buffers.map((buffer) => (buffer === null ? 0 : this.#slotIn(buffer)));
    const loaded = this.#programs.get(program);
    if (loaded === undefined) {
      throw new GpuError('GPU_STALE_SLOT', `program ${program} is not loaded there`);
    }
    this.#launch(loaded, slots);
  }

  close(): void {
    this.#backend.close();
  }

  /** What was refused, with the device and the context that refused it. */
  refusal({ code, message }: GpuError): Refusal {
    const { name, info } = this.#backend;
    const { generation } = this.#parts;
    return { code, message: `${name} (${info.name}), context ${generation}: ${message}` };
  }

  #release(id: number): boolean {
    const loaded = this.#programs.get(id);
    this.#programs.delete(id);
    loaded?.executable.release();
    return loaded !== undefined;
  }

  /** Where a device does not share the host's memory, each place has a copy in its own. */
  #freeUnbound(): void {
    const bound = new Set([...this.#programs.values()].flatMap(({ bindings }) => bindings.flat()));
    for (const [key, slot] of this.#wrapped) {
      if (bound.has(slot)) continue;
      this.#wrapped.delete(key);
      this.#backend.free(slot);
    }
  }

  #compileFor(id: number, program: Program): Executable {
    try {
      return this.#backend.compile(program);
    } catch (error) {
      const isFull = error instanceof GpuError && error.code === 'GPU_OUT_OF_MEMORY';
      if (!isFull || !this.#release(id)) throw error;
      return this.#backend.compile(program);
    }
  }

  #launch({ executable }: Loaded, slots: readonly Slot[]): void {
    this.#backend.launch(executable, slots);
    this.#backend.synchronize();
  }

  #slotOf(buffer: GpuRef | ResidentBuffer): Slot {
    if (!('resident' in buffer)) return this.#slotIn(buffer);
    const slot = this.#resident.get(buffer.resident);
    if (slot !== undefined) return slot;
    throw new GpuError('GPU_STALE_SLOT', `no load has bound resident buffer ${buffer.resident}`);
  }

  /** LOSS-4. */
  #slotIn({ device: { id, behaviour }, generation, pointer }: GpuRef): Slot {
    const own = this.#parts;
    const { node, index, generation: life } = own.device.id;
    if (id.node !== node || id.index !== index || id.generation !== life) {
      const message = `the buffer is of another device, that of ${behaviour} ${id.index}`;
      throw new GpuError('GPU_STALE_SLOT', message);
    }
    if (generation === own.generation) return pointer;
    const message = `the buffer is of context ${generation}, which has ended`;
    throw new GpuError('GPU_STALE_SLOT', message);
  }

  /** One slot for each place, however many bindings name it. */
  #slotAt(block: Bindings[number]): Slot {
    if (block === null) return 0;
    if ('resident' in block) {
      const slot = this.#resident.get(block.resident) ?? this.#backend.allocate(block.sizeBytes);
      this.#resident.set(block.resident, slot);
      return slot;
    }
    const key = `${block.arena}:${block.offset}:${block.sizeBytes}:${block.generation}`;
    const known = this.#wrapped.get(key);
    if (known !== undefined) return known;
    const slot = this.#backend.wrap(block);
    this.#wrapped.set(key, slot);
    return slot;
  }

  #bytesOf({ arena: id, offset, sizeBytes }: Block): Uint8Array {
    const arena = this.#parts.arenas.find((candidate) => candidate.id === id);
    if (arena === undefined) {
      throw new GpuError('GPU_NOT_SUPPORTED', `the system has no arena ${id} (option arenas)`);
    }
    const isInside = Number.isSafeInteger(offset) && Number.isSafeInteger(sizeBytes) &&
      offset >= 0 && sizeBytes >= 0 && offset + sizeBytes <= arena.sizeBytes;
    if (isInside) return new Uint8Array(arena.memory.buffer, offset, sizeBytes);
    const message = `${sizeBytes} bytes at ${offset} of arena ${id}, which has ${arena.sizeBytes}`;
    throw new GpuError('GPU_SHAPE_MISMATCH', message);
  }
}
