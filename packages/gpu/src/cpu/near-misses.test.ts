import { createAllocator, createHostArena } from '@ganglion/memory';
import { expect, test } from 'vitest';
import type { Op, Program } from '../contract.js';
import { GpuError } from '../errors.js';
import { nativeKernels } from '../fixtures/native-kernels.js';
import { OP_KINDS } from '../operands.js';
import { DTYPES, elementCount } from '../shape.js';
import type { Inputs } from '../testing/guarded-run.js';
import { operationCases } from '../testing/index.js';
import { holdToOracle } from '../testing/operation-conformance.js';
import { validateProgram } from '../validate.js';
import { cpu } from './cpu.js';

/** Programs that differ from a valid one in one place. The addon checks what it gets once more. */

const ELEMENTS_MAX = 4_000;
const WORDS: readonly (readonly string[])[] =
  [DTYPES, ['input', 'parameter', 'temporary', 'output']];

const arena = createHostArena({ id: 41, sizeBytes: 2 ** 24 });
const components = { arenas: [arena], allocator: createAllocator({ arena }) };
const kernels = await nativeKernels();
const BACKENDS = {
  TypeScript: cpu({ wasm: false })(components),
  WebAssembly: cpu({ wasm: 'always' })(components),
  'native kernels': typeof kernels === 'string' ? kernels : cpu({ kernels })(components),
};

/** Of the same type, with one leaf or the length of one list changed; and which that is. */
function* changed(value: unknown): Generator<[where: string, value: unknown]> {
  const leaves = (...others: unknown[]): [string, unknown][] =>
    others.filter((other) => other !== value).map((other) => [` = ${String(other)}`, other]);
  if (typeof value === 'boolean') yield* leaves(!value);
  else if (typeof value === 'number') yield* leaves(-1, 0, value + 0.5, value + 1, 2 ** 32, NaN);
  else if (typeof value === 'string') yield* leaves(...WORDS.find((w) => w.includes(value)) ?? []);
  else if (Array.isArray(value)) {
    yield* leaves([], value.slice(1), [...value, value.at(-1) ?? 1]);
    for (const [at, item] of value.entries())
      for (const [where, other] of changed(item)) yield [`[${at}]${where}`, value.with(at, other)];
  } else if (typeof value === 'object' && value !== null) {
    for (const [name, field] of Object.entries(value)) {
      for (const [where, other] of changed(field))
        yield [`.${name}${where}`, { ...value, [name]: other }];
    }
  }
}

/** All values at once, so that they still fit each other. */
function changedAlike({ values, ops }: Program): [where: string, Program][] {
  return [{ shape: [] }, ...DTYPES.map((dtype) => ({ dtype }))].map((change) =>
    [JSON.stringify(change), { ops, values: values.map((value) => ({ ...value, ...change })) }]);
}

const countsOf = ({ values }: Program): number[] => values.map(({ shape }) => elementCount(shape));
const sizeOf = (program: Program): number => countsOf(program).reduce((a, b) => a + b, 0);
const formOf = ({ ops, values }: Program): string =>
  `${ops.map(Object.keys).join()} ${values.map(({ dtype }) => dtype).join()}`;

/** The smallest of the kit for each set of fields and dtypes; each value has several elements. */
function programsOf(kind: Op['kind']): Program[] {
  const all = operationCases.map(({ program }) => program).filter((program) =>
    program.ops.some((op) => op.kind === kind) && sizeOf(program) < ELEMENTS_MAX);
  return [...new Map(all.filter((program) => Math.min(...countsOf(program)) > 1)
    .toSorted((a, b) => sizeOf(b) - sizeOf(a))
    .map((program) => [formOf(program), program])).values()];
}

function isValid(program: Program): boolean {
  try {
    validateProgram(program, { dtypes: DTYPES, ops: OP_KINDS });
    return true;
  } catch (error) {
    if (error instanceof GpuError) return false;
    throw error;
  }
}

/** Eighths between 0 and 1, which suit every operand; whole numbers are 0. */
function inputsOf({ values }: Program): Inputs {
  return new Map(values.flatMap(({ role, part, shape, dtype }, id) => {
    if (part !== undefined || role === 'temporary' || role === 'output') return [];
    const at = (i: number): number => (dtype.includes('f') ? (1 + (i * i + id) % 7) / 8 : 0);
    return [[id, Array.from({ length: elementCount(shape) }, (_, i) => at(i))] as const];
  }));
}

test.for(
  Object.entries(BACKENDS).flatMap((entry) => OP_KINDS.map((kind) => [kind, ...entry] as const)),
)('VALIDATE-1: a changed %s is refused, or right on %s', ([kind, , backend], { skip }) => {
  if (typeof backend === 'string') return skip(backend);
  const misses = programsOf(kind).flatMap((valid) => [...changed(valid), ...changedAlike(valid)]);
  const failures: string[] = [];
  let ran = 0;
  for (const [where, program] of misses as [string, Program][]) {
    try {
      if (!isValid(program)) continue;
      holdToOracle(backend, { program, tolerance: 1e-4 }, [inputsOf(program)]);
      ran += 1;
    } catch (error) {
      const hasNoRows = error instanceof GpuError && error.message.endsWith('[0, 0)');
      if (!hasNoRows) failures.push(`${where}: ${String(error)}`);
    }
  }
  expect(failures).toEqual([]);
  expect([ran > 0, ran < misses.length]).toEqual([true, true]);
});
