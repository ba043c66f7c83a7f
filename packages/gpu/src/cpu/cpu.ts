import type { Allocator, Block, HostArena } from '@ganglion/memory/contract';
import { MemoryError } from '@ganglion/memory/contract';
import { placeTemporaries } from '../binding/placement.js';
import type { BackendParts } from '../binding/program-backend.js';
import { ProgramBackend } from '../binding/program-backend.js';
import type { Taken } from '../binding/runner.js';
import { Scratch } from '../binding/scratch.js';
import type {
  Backend, BackendCapabilities, BackendComponents, BackendFactory, NativeKernels, Program,
} from '../contract.js';
import { GpuError } from '../errors.js';
import { hostBytes } from '../host-bytes.js';
import { OP_KINDS } from '../operands.js';
import { widenFactors } from '../precision.js';
import { DTYPES } from '../shape.js';
import { viewsInPlace } from '../views-in-place.js';
import { fuseResiduals } from './fuse-residuals.js';
import { createNativeRunner } from './native-runner.js';
import type { CpuOptions, ResolvedCpuOptions } from './options.js';
import { resolveCpuOptions } from './options.js';
import { plainKernels } from './plain-kernels.js';
import { createPlainRunner } from './plain-runner.js';
import type { CpuRunner, Memory } from './runner.js';
import { canRunWasm, WasmKernels } from './wasm-kernels.js';

/**
 * The cpu backend: programs over host arenas that run when they are launched, with native kernels
 * when they are given, on the calling thread and its helpers. Arenas and wrapped blocks are the
 * caller's.
 */

/**
 * `cpu()` runs WebAssembly and TypeScript, `cpu({ kernels })` native code.
 * @throws GpuError GPU_OPTION_INVALID
 */
export function cpu(options: CpuOptions = {}): BackendFactory<'cpu'> {
  const resolved = resolveCpuOptions(options);
  const create = (components: BackendComponents): Backend<'cpu'> =>
    new ProgramBackend(partsOf(components, resolved));
  return Object.freeze(Object.assign(create, { backendName: 'cpu' as const }));
}

/**
 * Bytes that the temporaries of a program take of the allocator at most when `cpu` compiles it,
 * with native kernels or without.
 * @param program valid.
 */
export function cpuTemporaryBytes(program: Program): number {
  const plain = rewritten(program);
  return Math.max(...[plain, fuseResiduals(plain)].map((run) => placeTemporaries(run).sizeBytes));
}

function rewritten(program: Program): Program {
  return widenFactors(viewsInPlace(program, { dtypes: DTYPES, mapStepMax: 1 }));
}

function partsOf(
  { arenas, allocator }: BackendComponents,
  options: ResolvedCpuOptions,
): BackendParts<'cpu', Memory> {
  const { kernels, wasm } = options;
  setThreads(options);
  for (const arena of arenas) kernels?.registerArena(arena.id, new Uint8Array(arena.memory.buffer));
  const memory = new ArenaMemory(arenas, allocator);
  const scratch = new Scratch<Memory>((sizeBytes) => memory.take(sizeBytes));
  const usesWasm = kernels === undefined && wasm !== false && canRunWasm();
  const always = wasm === 'always';
  const plain = usesWasm ? new WasmKernels({ arenas, scratch, always }) : plainKernels;
  const usesAmx = options.amx && kernels?.runsAmx?.() === true;
  const capabilities = capabilitiesOf(kernels, usesAmx);
  return {
    name: 'cpu',
    info: Object.freeze({
      backend: 'cpu',
      name: nameOf(kernels, usesWasm),
      memoryBytes: allocator.capacityBytes,
      driver: capabilities.numericProfile,
    }),
    capabilities,
    scratch,
    take: (sizeBytes) => memory.take(sizeBytes),
    wrap: (block) => ({ memory: memory.of(block), giveBack: () => {} }), // the caller's
    write: ({ bytes }, from, offsetBytes) => bytes.set(from, offsetBytes),
    read: ({ bytes }, into, offsetBytes) =>
      into.set(bytes.subarray(offsetBytes, offsetBytes + into.byteLength)),
    rewrite: (program) =>
      kernels === undefined ? rewritten(program) : fuseResiduals(rewritten(program)),
    createRunner: (program: Program): CpuRunner =>
      kernels === undefined
        ? createPlainRunner(program, plain)
        : createNativeRunner(program, kernels, usesAmx),
    synchronize: () => {}, // a launch returns when it is done
    close: () => {},
  };
}

function capabilitiesOf(kernels: NativeKernels | undefined, usesAmx: boolean): BackendCapabilities {
  const native = usesAmx ? 'fma-f32+amx-bf16' : 'fma-f32';
  return Object.freeze({
    dtypes: DTYPES,
    ops: OP_KINDS,
    threads: 'owner' as const,
    hostMemory: true,
    numericProfile: kernels === undefined ? 'plain-f32' : native,
  });
}

function nameOf(kernels: NativeKernels | undefined, usesWasm: boolean): string {
  if (kernels !== undefined) return `native ${kernels.level}`;
  return usesWasm ? 'WebAssembly SIMD' : 'plain TypeScript';
}

/** Blocks of the arenas as memory that kernels know. */
class ArenaMemory {
  readonly #allocator: Allocator;
  readonly #arenas: readonly HostArena[];

  constructor(arenas: readonly HostArena[], allocator: Allocator) {
    this.#arenas = arenas;
    this.#allocator = allocator;
  }

  take(sizeBytes: number): Taken<Memory> {
    const block = this.#allocate(sizeBytes);
    const giveBack = (): void => this.#allocator.free(block);
    try {
      return { memory: this.of({ ...block, sizeBytes }), giveBack };
    } catch (error) {
      giveBack();
      throw error;
    }
  }

  #allocate(sizeBytes: number): Block {
    try {
      return this.#allocator.allocate(Math.max(sizeBytes, 4));
    } catch (error) {
      if (!(error instanceof MemoryError) || error.code !== 'MEMORY_EXHAUSTED') throw error;
      const left = this.#allocator.capacityBytes - this.#allocator.allocatedBytes;
      throw new GpuError(
        'GPU_OUT_OF_MEMORY',
        `${sizeBytes} bytes asked of the cpu backend, ${left} of ` +
          `${this.#allocator.capacityBytes} are left: ${error.message}`,
        { cause: error },
      );
    }
  }

  of(block: Block): Memory {
    const bytes = hostBytes(this.#arenas, block);
    const { buffer, byteOffset } = bytes;
    const count = Math.floor(block.sizeBytes / 4);
    return {
      ...block,
      bytes,
      f32: new Float32Array(buffer, byteOffset, count),
      i32: new Int32Array(buffer, byteOffset, count),
    };
  }
}

function setThreads({ kernels, threads, oversubscribe, lends }: ResolvedCpuOptions): void {
  try {
    kernels?.setThreads(threads, oversubscribe, lends);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw new GpuError('GPU_OPTION_INVALID', `cpu: ${error.message}`, { cause: error });
  }
}
