import { createHostArena } from '@ganglion/memory';
import { describe, expect, it } from 'vitest';
import type { Op, Program } from '../contract.js';
import { loopOfMap } from '../cpu/map-loop.js';
import { plainKernels } from '../cpu/plain-kernels.js';
import { rowOutsOf } from '../cpu/plain-map.js';
import type { TermLike } from '../expression.js';
import { element, expression } from '../expression.js';
import { fuseMaps } from '../fuse-maps.js';
import { shapeOfMap } from '../map-shape.js';
import { elementCount } from '../shape.js';
import { mapCases } from '../testing/map-cases.js';
import { randomInputs, randomMaps } from '../testing/random-maps.js';
import { LinkedModule } from './linked-module.js';
import { mapFunction } from './map-function.js';

/** KERNELS-K6 on Wasm, and NUMERICS-N2: an emitted chain has the bits of the one in TypeScript. */

const { memory } = createHostArena({ id: 24, sizeBytes: 2 ** 25 });
const HALF_BYTES = 2 ** 24;
/** Between any two values; an emitted function that writes too far is seen. */
const GUARD = 16;
/** Larger programs are left out: their numbers take most of the time. */
const ROOM_MAX = 2 ** 18;

type Views = readonly Float32Array[];

/** Room for the lengths with a guard around each. */
function roomFor(lengths: readonly number[]): number {
  return lengths.reduce((total, length) => total + length + GUARD, GUARD);
}

/** Views of the lengths, one after the other; everything around them is NaN. */
function viewsFrom(first: number, lengths: readonly number[]): Views {
  new Float32Array(memory.buffer, first, roomFor(lengths)).fill(Number.NaN);
  let at = first + 4 * GUARD;
  return lengths.map((length) => {
    const view = new Float32Array(memory.buffer, at, length);
    at += 4 * (length + GUARD);
    return view;
  });
}

function emitted(program: Program, op: Op & { kind: 'map' }) {
  const { expression: chain } = op;
  const loop = loopOfMap(program, op);
  return new LinkedModule(() => [mapFunction('map', chain, loop, rowOutsOf(program, op))])
    .functionOn(memory);
}

/** Elements of which the bits differ; NaN has many bit patterns, and none is promised. */
function differing(xAt: number, yAt: number, length: number): number {
  const [x, y] = [xAt, yAt].map((at) => new Float32Array(memory.buffer, at, length)) as [
    Float32Array, Float32Array,
  ];
  return x.reduce((count, value, i) => count + (Object.is(value, y[i]) ? 0 : 1), 0);
}

/** Runs the maps of a program as emitted code and in TypeScript. */
function compareMaps(
  program: Program,
  seed: number,
): { readonly compared: number; readonly different: number } {
  let compared = 0;
  const shapes = program.values.map(({ shape }) => shape);
  const lengths = shapes.map(elementCount);
  const room = roomFor(lengths);
  if (room > ROOM_MAX) return { compared, different: 0 };
  const [plain, wasm] = [viewsFrom(0, lengths), viewsFrom(HALF_BYTES, lengths)];
  for (const [id, numbers] of randomInputs(program, seed)) {
    plain[id]?.set(numbers);
    wasm[id]?.set(numbers);
  }
  for (const op of program.ops) {
    if (op.kind !== 'map') continue;
    const run = plainKernels.map(program, op);
    run(plain);
    if (elementCount(shapeOfMap(program, op)) === 0) {
      run(wasm); // one number for each row of no elements
      continue;
    }
    emitted(program, op)(...[...op.inputs, ...op.outs].map((id) => wasm[id]?.byteOffset ?? 0));
    compared += 1;
  }
  return { compared, different: differing(0, HALF_BYTES, room) };
}

describe('an emitted map', () => {
  it('gives the bits of TypeScript and writes nothing else, in random programs', () => {
    let total = 0;
    for (let seed = 1; seed <= 150; seed += 1) {
      const { compared, different } = compareMaps(fuseMaps(randomMaps(seed)), seed);
      expect(different, `seed ${seed}`).toBe(0);
      total += compared;
    }
    expect(total).toBeGreaterThan(200);
  });

  it.each(mapCases)('$name has the bits of TypeScript', ({ program }) => {
    expect(compareMaps(program, 3).different).toBe(0);
  });

  const COUNT = 2 ** 18;
  const SPECIAL = [
    0, -0, 1, -1, Infinity, -Infinity, Number.NaN, 2 ** -126, 2 ** -149, -(2 ** -149), 0.7, 0.85,
    10, 4, 88.72283935546875, 88.7228469849, -104, -103.9, -87.4, Math.SQRT1_2, Math.PI,
    -1e4, 51_470, -51_471,
  ];
  const functions: readonly (readonly [string, (x: TermLike) => TermLike])[] = [
    ['exp', element.exp], ['log', element.log], ['tanh', element.tanh], ['erf', element.erf],
    ['sin', element.sin], ['cos', element.cos], ['squareRoot', element.squareRoot],
    ['relu', element.relu],
  ];

  it.each(functions)('%s has the bits of TypeScript for every kind of number', (_name, apply) => {
    const chain = expression((x) => apply(x));
    const [plainIn, plainOut] = viewsFrom(0, [COUNT, COUNT]) as [Float32Array, Float32Array];
    const [wasmIn, wasmOut] =
      viewsFrom(HALF_BYTES, [COUNT, COUNT]) as [Float32Array, Float32Array];
    // Bit patterns all over the range, a step that is odd so that every mantissa bit moves.
    const words = new Int32Array(memory.buffer, plainIn.byteOffset, COUNT);
    for (let i = 0; i < COUNT; i += 1) words[i] = Math.imul(i, 0x9e37_79b1);
    plainIn.set(SPECIAL);
    wasmIn.set(plainIn);
    const shape = { shape: [COUNT], dtype: 'f32' } as const;
    const program = {
      values: [{ ...shape, role: 'input' }, { ...shape, role: 'output' }],
      ops: [],
    } as const;
    const op = { kind: 'map', expression: chain, inputs: [0], outs: [1] } as const;
    plainKernels.map(program, op)([plainIn, plainOut]);
    emitted(program, op)(wasmIn.byteOffset, wasmOut.byteOffset);
    expect(differing(plainOut.byteOffset, wasmOut.byteOffset, COUNT)).toBe(0);
    expect(plainOut.some((y) => Number.isFinite(y) && y !== 0)).toBe(true);
  });
});
