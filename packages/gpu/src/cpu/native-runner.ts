import type { NativeKernels, Program, ValueId } from '../contract.js';
import type { GpuErrorCode } from '../errors.js';
import { GpuError } from '../errors.js';
import { bindValue, encodeProgram } from './native-program.js';
import type { CpuRunner, Memory } from './runner.js';

/**
 * Programs on the injected native kernels: encoded once when they are compiled, run with one call;
 * placing a value rewrites two words. Each binding has words of its own, so that steps which
 * alternate between two generations check and place nothing again.
 */

/** Codes of the addon that the contract has its own for; what else it throws passes on. */
const CODES: ReadonlyMap<unknown, GpuErrorCode> = new Map([
  ['NATIVE_LABEL_OUT_OF_RANGE', 'GPU_LABEL_OUT_OF_RANGE'],
  ['NATIVE_OUT_OF_MEMORY', 'GPU_OUT_OF_MEMORY'],
]);

/** @param program validated. @throws GpuError GPU_NOT_SUPPORTED where its encoding is too long. */
export function createNativeRunner(
  program: Program,
  kernels: NativeKernels,
  usesAmx = false,
): CpuRunner {
  return runnerOf(program, encodeProgram(program, usesAmx), kernels);
}

function runnerOf(program: Program, words: Int32Array, kernels: NativeKernels): CpuRunner {
  return {
    fork: () => runnerOf(program, words.slice(), kernels),
    place(id: ValueId, memory: Memory, first: number): void {
      if (program.values[id]?.part !== undefined) return; // a part follows its whole
      bindValue(words, id, memory.arena, memory.offset + first);
    },
    run(): void {
      try {
        kernels.run(words, words.length);
      } catch (error) {
        if (!(error instanceof Error) || !('code' in error)) throw error;
        const code = CODES.get(error.code);
        if (code === undefined) throw error;
        throw new GpuError(code, error.message, { cause: error });
      }
    },
  };
}
