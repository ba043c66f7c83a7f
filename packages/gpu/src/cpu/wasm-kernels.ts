import type { ArenaMemory, HostArena } from '@ganglion/memory/contract';
import type { Expression, Op, PoolOp, Program } from '../contract.js';
import { element, expression } from '../expression.js';
import { shapeOfMap } from '../map-shape.js';
import { poolSize } from '../pool-size.js';
import { elementCount } from '../shape.js';
import { attentionScratchBytes, emitsAttention } from '../wasm/attention-functions.js';
import { canRun, LinkedModule } from '../wasm/linked-module.js';
import { mapFunction } from '../wasm/map-function.js';
import type { WasmFunction } from '../wasm/module.js';
import { POOL_SCRATCH_BYTES, poolFunction } from '../wasm/pool-function.js';
import { productFunctions, SCRATCH_BYTES } from '../wasm/product-functions.js';
import type { MapLoop } from './map-loop.js';
import { loopOfMap, mapLoop } from './map-loop.js';
import { EmittedAttention, headOf } from './emitted-attention.js';
import type { AttentionSize } from './plain-attention.js';
import type { Attention, AttentionGradient, PlainKernels, Product } from './plain-kernels.js';
import { addTo, plainKernels } from './plain-kernels.js';
import { rowOutsOf } from './plain-map.js';
import { poolValues, poolWindows } from './plain-pool.js';
import type { Epilogue, ProductSize, Strided } from './plain-product.js';
import { finish, NO_EPILOGUE } from './plain-product.js';
import { bitCount } from './plain-shards.js';
import type { AdamwVectors, SgdVectors } from './plain-update.js';
import { rowPasses } from './row-passes.js';
import type { Memory } from './runner.js';
import type { Scratch } from '../binding/scratch.js';
import { adamwChain, sgdChain } from './update-chains.js';

/**
 * Products, maps and optimiser steps in emitted WebAssembly (KERNELS-K6).
 *
 * WASM-1: the bits are those of TypeScript, so that where a number is computed never shows. What is
 *   small, has run little, is too much code or reaches into more than one arena is computed there.
 */

/** The work that pays for WebAssembly. */
const WORK_MIN = Object.freeze({
  /** Multiply-adds: factors are packed for each product. */
  product: 2 ** 14,
  /** Multiply-adds of all scores. */
  attention: 2 ** 16,
  /** Elements of all launches, with the one that is due: a map is compiled once. */
  map: 2 ** 16,
  /** Numbers of all windows. */
  pool: 2 ** 14,
});
const ANY_WORK: typeof WORK_MIN = Object.freeze({ product: 0, attention: 0, map: 0, pool: 0 });
/** Of a batch; smaller products do not pay for their calls, however many they are. */
const PRODUCTS_COUNTED = 16;
/** To begin a row takes TypeScript about as long as so many elements. */
const ROW_ELEMENTS = 16;
/** Steps of all passes of a map: each takes up to 68 locals, and a function may have 50,000. */
const EMITTED_STEPS_MAX = 512;
/** Maps that a backend keeps, the latest made; operations hold theirs as long as they live. */
const EMITTED_KEPT = 256;
const FLOAT_BYTES = 4;

const ADDITION = expression((sum, x) => element.add(sum, x));
const EPILOGUES = Object.freeze({
  bias: ADDITION,
  biasRelu: expression((sum, bias) => element.relu(element.add(sum, bias))),
  relu: expression((sum) => element.relu(sum)),
});

/** Whether this processor and this build of Node have the instructions. */
export function canRunWasm(): boolean {
  return canRun(productFunctions());
}

export interface WasmKernelsParts {
  readonly arenas: readonly HostArena[];
  readonly scratch: Scratch<Memory>;
  /** Also for work that does not pay for it. @default false */
  readonly always?: boolean;
}

export class WasmKernels implements PlainKernels {
  readonly #memories: ReadonlyMap<ArrayBufferLike, ArenaMemory>;
  readonly #scratch: Scratch<Memory>;
  readonly #workMin: typeof WORK_MIN;
  readonly #products = new LinkedModule(productFunctions);
  readonly #maps = new Map<string, EmittedMap>();
  readonly #attentions = new Map<string, EmittedAttention>();

  constructor({ arenas, scratch, always = false }: WasmKernelsParts) {
    this.#memories = new Map(arenas.map(({ memory }) => [memory.buffer, memory]));
    this.#scratch = scratch;
    this.#workMin = always ? ANY_WORK : WORK_MIN;
  }

  product(largest: ProductSize, count = 1): Product {
    const plain = plainKernels.product(largest);
    if (!this.#isWorthPacking(largest, count)) return plain;
    this.#scratch.reserve(SCRATCH_BYTES);
    const finishers = new Map<string, EmittedMap>();
    return (a, b, out, outOffset, size, epilogue = NO_EPILOGUE, continues = false) => {
      if (!this.#multiply(a, b, out, outOffset, size, continues)) {
        plain(a, b, out, outOffset, size, epilogue, continues);
        return;
      }
      const chosen = epilogueOf(epilogue);
      if (chosen === undefined) return;
      const shape = [size.m, size.n];
      const key = `${size.m} ${size.n} ${epilogue.bias === undefined} ${epilogue.relu}`;
      const map = finishers.get(key) ??
        this.#map(chosen, mapLoop(shape, [shape, [size.n]].slice(0, chosen.inputs)));
      finishers.set(key, map);
      const target = outOffset === 0 ? out : out.subarray(outOffset);
      const values = epilogue.bias === undefined
        ? [target, target]
        : [target, epilogue.bias, target];
      if (!map.run(values)) finish(out, outOffset, size, epilogue);
    };
  }

  map(program: Program, op: Op & { kind: 'map' }): (views: readonly Float32Array[]) => void {
    const { expression: chain, inputs, outs } = op;
    const plain = plainKernels.map(program, op);
    const shape = shapeOfMap(program, op);
    const rowOuts = rowOutsOf(program, op);
    const steps = rowPasses(chain, rowOuts).byNumber.reduce((sum, of) => sum + bitCount(of), 0);
    if (elementCount(shape) === 0 || steps > EMITTED_STEPS_MAX) return plain;
    const map = this.#map(chain, loopOfMap(program, op), rowOuts);
    const ids = [...inputs, ...outs];
    return (views) => {
      // In range: validated.
      if (!map.run(ids.map((id) => views[id] as Float32Array))) plain(views);
    };
  }

  pool(program: Program, op: PoolOp): (views: readonly Float32Array[]) => void {
    const plain = plainKernels.pool(program, op);
    const size = poolSize(program, op);
    const work = size.batch * size.rows * size.columns * size.channels * size.area;
    if (work < this.#workMin.pool) return plain;
    this.#scratch.reserve(POOL_SCRATCH_BYTES);
    const module = new LinkedModule(() => [poolFunction(size)]);
    return (views) => {
      const { image, gradient, out } = poolValues(op, views);
      const shared = this.#sharedBy([image, gradient, out]);
      if (shared === undefined) return plain(views);
      const run = module.functionOn(shared.memory);
      const [from, to, pooled] = [image.byteOffset, out.byteOffset, gradient.byteOffset];
      poolWindows(size, out, (first, rows, columns, result) => run(
        from + first * FLOAT_BYTES, to + first * FLOAT_BYTES, pooled + result * FLOAT_BYTES,
        rows, columns, shared.scratch,
      ));
    };
  }

  memory(lengths: readonly number[], largest: ProductSize): () => readonly Float32Array[] {
    if (!this.#isWorthPacking(largest)) return plainKernels.memory(lengths, largest);
    const total = lengths.reduce((sum, length) => sum + length, 0);
    this.#scratch.reserve(SCRATCH_BYTES + total * FLOAT_BYTES);
    let last: Uint8Array | undefined;
    let memory: readonly Float32Array[] = [];
    return () => {
      const { buffer, byteOffset } = this.#reserved();
      if (buffer !== last?.buffer || byteOffset !== last.byteOffset) {
        last = this.#reserved();
        let at = byteOffset + SCRATCH_BYTES;
        memory = lengths.map((length) => {
          at += length * FLOAT_BYTES;
          return new Float32Array(buffer, at - length * FLOAT_BYTES, length);
        });
      }
      return memory;
    };
  }

  attention(size: AttentionSize): Attention {
    const plain = plainKernels.attention(size);
    const emitted = this.#attention(size);
    if (emitted === undefined) return plain;
    return (inputs, out, logSum) => {
      if (!emitted.attend(inputs, out, logSum)) plain(inputs, out, logSum);
    };
  }

  attentionGradient(size: AttentionSize): AttentionGradient {
    const plain = plainKernels.attentionGradient(size);
    const emitted = this.#attention(size);
    if (emitted === undefined) return plain;
    return (rows, out) => {
      if (!emitted.attendGradient(rows, out)) plain(rows, out);
    };
  }

  addition(length: number): (sum: Float32Array, x: Float32Array) => void {
    const map = this.#map(ADDITION, mapLoop([length], [[length], [length]]));
    return (sum, x) => {
      if (!map.run([sum, x, sum])) addTo(sum, x, length);
    };
  }

  sgd(count: number): (vectors: SgdVectors) => void {
    const plain = plainKernels.sgd(count);
    const map = this.#updateMap(sgdChain, 3, count);
    return (vectors) => {
      const { parameter, gradient, velocity, hyper, nextParameter, nextVelocity } = vectors;
      const read = [parameter, gradient, velocity, ...each(hyper, sgdChain.inputs - 3)];
      if (!map.run([...read, nextParameter, nextVelocity])) plain(vectors);
    };
  }

  adamw(count: number): (vectors: AdamwVectors) => void {
    const plain = plainKernels.adamw(count);
    const map = this.#updateMap(adamwChain, 4, count);
    return (vectors) => {
      const { parameter, gradient, first, second, hyper } = vectors;
      const { nextParameter, nextFirst, nextSecond } = vectors;
      const read = [parameter, gradient, first, second, ...each(hyper, adamwChain.inputs - 4)];
      if (!map.run([...read, nextParameter, nextFirst, nextSecond])) plain(vectors);
    };
  }

  #isWorthPacking({ m, n, k }: ProductSize, count = 1): boolean {
    const counted = m * n === 1 ? 1 : Math.min(count, PRODUCTS_COUNTED); // a dot fills no vector
    return m * n * k * counted >= this.#workMin.product;
  }

  /** Undefined where there is no code for the size, or too little work for it. */
  #attention(size: AttentionSize): EmittedAttention | undefined {
    const head = headOf(size);
    const work = size.batch * size.heads * size.tokens * size.tokens * size.size;
    if (!emitsAttention(head) || work < this.#workMin.attention) return undefined;
    this.#scratch.reserve(attentionScratchBytes(head));
    const key = JSON.stringify(size);
    const known = this.#attentions.get(key);
    if (known !== undefined) return known;
    const emitted = new EmittedAttention(size, (values) => this.#sharedBy(values));
    keep(this.#attentions, key, emitted);
    return emitted;
  }

  /** The memory of values that lie in one arena with scratch. */
  #sharedBy(values: readonly Float32Array[]) {
    const { buffer, byteOffset: scratch } = this.#reserved();
    const memory = this.#memories.get(buffer);
    const isShared = values.every((value) => value.buffer === buffer);
    return memory === undefined || !isShared ? undefined : { memory, scratch };
  }

  /** Of `wide` inputs of `count` elements; all others are hyperparameters. */
  #updateMap(chain: Expression, wide: number, count: number): EmittedMap {
    const shapes = Array.from({ length: chain.inputs }, (_, at) => (at < wide ? [count] : []));
    return this.#map(chain, mapLoop([count], shapes));
  }

  /** False where the operands do not lie in one arena with scratch: nothing was computed. */
  #multiply(
    a: Strided,
    b: Strided,
    out: Float32Array,
    outOffset: number,
    { m, n, k }: ProductSize,
    continues: boolean,
  ): boolean {
    const { buffer, byteOffset: scratch } = this.#reserved();
    if (a.data.buffer !== buffer || b.data.buffer !== buffer || out.buffer !== buffer) return false;
    const memory = this.#memories.get(buffer);
    if (memory === undefined || m * n * k === 0) return false;
    this.#products.functionOn(memory)(
      addressOf(a), a.row * FLOAT_BYTES, a.column * FLOAT_BYTES,
      addressOf(b), b.row * FLOAT_BYTES, b.column * FLOAT_BYTES,
      out.byteOffset + outOffset * FLOAT_BYTES, m, n, k, scratch, Number(continues),
    );
    return true;
  }

  #reserved(): Uint8Array {
    const { memory } = this.#scratch;
    if (memory === undefined) throw new Error('scratch is used before it is reserved');
    return memory.bytes;
  }

  /** The map of these sizes, made before or now. */
  #map(chain: Expression, loop: MapLoop, rowOuts: readonly boolean[] = []): EmittedMap {
    const key = JSON.stringify([chain, loop, rowOuts]);
    const known = this.#maps.get(key);
    if (known !== undefined) return known;
    const emit = (): WasmFunction => mapFunction('map', chain, loop, rowOuts);
    const map = new EmittedMap(emit, loop, this.#memories, this.#workMin.map);
    keep(this.#maps, key, map);
    return map;
  }
}

/** Views that begin with each of the first `count` elements. */
function each(of: Float32Array, count: number): Float32Array[] {
  return Array.from({ length: count }, (_, at) => of.subarray(at));
}

/** The oldest goes where there are too many. */
function keep<Emitted>(emitted: Map<string, Emitted>, key: string, latest: Emitted): void {
  const [oldest] = emitted.keys();
  if (oldest !== undefined && emitted.size === EMITTED_KEPT) emitted.delete(oldest);
  emitted.set(key, latest);
}

function epilogueOf({ bias, relu }: Epilogue): Expression | undefined {
  if (bias !== undefined) return relu ? EPILOGUES.biasRelu : EPILOGUES.bias;
  return relu ? EPILOGUES.relu : undefined;
}

function addressOf({ data, offset }: Strided): number {
  return data.byteOffset + offset * FLOAT_BYTES;
}

/** A chain with its loop, compiled once its launches have enough elements to pay for that. */
class EmittedMap {
  readonly #module: LinkedModule;
  readonly #memories: ReadonlyMap<ArrayBufferLike, ArenaMemory>;
  readonly #elements: number;
  #untilEmitted: number;

  constructor(
    emit: () => WasmFunction,
    loop: MapLoop,
    memories: ReadonlyMap<ArrayBufferLike, ArenaMemory>,
    elementsMin: number,
  ) {
    this.#module = new LinkedModule(() => [emit()]);
    this.#memories = memories;
    this.#elements =
      loop.length === 0 ? 0 : elementCount(loop.sizes) * Math.max(loop.length, ROW_ELEMENTS);
    this.#untilEmitted = elementsMin;
  }

  /**
   * Computes the outs, which come after the inputs. False where it is not compiled yet or the
   * values do not lie in one arena: nothing was computed.
   */
  run(values: readonly Float32Array[]): boolean {
    if (this.#untilEmitted > this.#elements) {
      this.#untilEmitted -= this.#elements;
      return false;
    }
    if (this.#elements === 0) return true;
    const buffer = values[0]?.buffer;
    const memory = buffer === undefined ? undefined : this.#memories.get(buffer);
    if (memory === undefined) return false;
    if (values.some((value) => value.buffer !== buffer)) return false;
    this.#module.functionOn(memory)(...values.map(({ byteOffset }) => byteOffset));
    return true;
  }
}
