import { checkArgument, finishedResult } from './argument-check.js';
import { CompiledPrograms } from './compiled-programs.js';
import type { Backend, DType, Program, Shape, Slot } from './contract.js';
import { castElements, conversionOf } from './cpu/plain-cast.js';
import type { Launch, Storage } from './eager-views.js';
import { bindInputs, shareOutputs, withOutputs } from './eager-views.js';
import { GpuError } from './errors.js';
import { fuseMaps } from './fuse-maps.js';
import { operandsOf } from './operands.js';
import { byteLength, checkShape, DTYPES, elementCount, formatShape } from './shape.js';
import { createTape } from './tape.js';
import type { Tape, Tensor } from './tensor.js';

/**
 * Tensors that have their numbers at once: each `run` records a small program, compiles it if none
 * like it was compiled lately, and launches it. Everything that a tape records can be run so, and a
 * chain of maps is one operation.
 *
 * EAGER-1: a tensor's numbers never change.
 * EAGER-2: a tensor lives until it is freed, its scope ends or its `Eager` is closed; then reading
 *   it is refused. A scope that throws frees all that it made.
 * EAGER-3: a result that is a view of an input takes no memory: it keeps all of the input's, until
 *   both are freed.
 */

/** A tensor with numbers in a backend's memory. */
export interface EagerTensor {
  readonly shape: Shape;
  readonly dtype: DType;
  /** The name of that backend. */
  readonly device: string;
}

/** What `run` gives back for what was recorded. */
export type EagerOf<Result> = Result extends Tensor
  ? EagerTensor
  : { readonly [Key in keyof Result]: EagerTensor };

export interface Eager {
  /** Tensors that live now. */
  readonly live: number;
  /**
   * Copies numbers into a new tensor, which has them as `cast` gives them. @default dtype 'f32'
   * @throws GpuError GPU_SHAPE_MISMATCH, GPU_NOT_SUPPORTED for another dtype, GPU_OUT_OF_MEMORY
   */
  tensor(shape: Shape, elements: ArrayLike<number>, dtype?: DType): EagerTensor;
  /**
   * Runs what `record` records on the tape, where `inputs` are given as inputs. It returns results
   * of the tape's operations, one or a list.
   * @throws GpuError what the tape refuses, GPU_STALE_SLOT, GPU_DEVICE_MISMATCH for a tensor of
   *   another `Eager`, GPU_OUT_OF_MEMORY; nothing is made then
   */
  run<Inputs extends readonly EagerTensor[], Result extends Tensor | readonly Tensor[]>(
    inputs: readonly [...Inputs],
    record: (tape: Tape, ...inputs: { [Key in keyof Inputs]: Tensor }) => Result,
  ): EagerOf<Result>;
  /**
   * A copy of the numbers: i32, u8 and bool as such, all else as f32.
   * @throws GpuError GPU_STALE_SLOT; GPU_OUT_OF_MEMORY for a view, bf16 or f16, which the backend
   *   copies first
   */
  read(tensor: EagerTensor): Float32Array | Int32Array | Uint8Array;
  /**
   * Runs `body` and frees the tensors that it made, except those that it returns: a tensor, or
   * tensors in arrays, maps, sets and own fields of objects and functions that are not private, at
   * any depth. They belong to the scope around this one. Scopes nest.
   * @throws GpuError GPU_PROGRAM_INVALID for a body that returns a promise or a generator
   */
  scope<Result>(body: () => Result): Result;
  /** @throws GpuError GPU_STALE_SLOT */
  free(tensor: EagerTensor): void;
  /** Frees everything but the backend. Closing twice, or after the backend, is allowed. */
  close(): void;
}

/** @param backend owned by the caller, on whose thread all calls are made. */
export function createEager(backend: Backend): Eager {
  checkArgument('createEager: backend', backend, 'an object');
  return new EagerTensors(backend);
}

class EagerTensors implements Eager {
  readonly #backend: Backend;
  readonly #storages = new Map<EagerTensor, Storage>();
  /** Also those that were freed. */
  readonly #made = new WeakSet<EagerTensor>();
  /** Tensors that have each slot. */
  readonly #holders = new Map<Slot, number>();
  readonly #compiled: CompiledPrograms;
  /** What each open scope has made, the innermost last. */
  readonly #scopes: Set<EagerTensor>[] = [];

  constructor(backend: Backend) {
    this.#backend = backend;
    this.#compiled = new CompiledPrograms(backend);
  }

  get live(): number {
    return this.#storages.size;
  }

  tensor(shape: Shape, elements: ArrayLike<number>, dtype: DType = 'f32'): EagerTensor {
    checkArgument('tensor: elements', elements, 'an object');
    checkShape(shape, 'tensor');
    if (!DTYPES.includes(dtype)) {
      const message = `tensor: dtype ${String(dtype)}, there are ${DTYPES.join(', ')}`;
      throw new GpuError('GPU_NOT_SUPPORTED', message);
    }
    if (elements.length !== elementCount(shape)) {
      const message = `tensor: ${elements.length} elements for ${formatShape(shape)}`;
      throw new GpuError('GPU_SHAPE_MISMATCH', message);
    }
    // Those of a typed array are all of one type.
    const checked = ArrayBuffer.isView(elements) ? Math.min(elements.length, 1) : elements.length;
    for (let at = 0; at < checked; at += 1) {
      checkArgument('tensor: an element', elements[at], 'a number');
    }
    if (dtype === 'bf16' || dtype === 'f16') {
      return this.scope(() => this.run([this.tensor(shape, elements)], (tape, a) =>
        tape.cast(a, dtype)));
    }
    const numbers = arrayOf(dtype, elements.length);
    if (dtype === 'f32') numbers.set(elements);
    else castElements(elements, numbers, elements.length, conversionOf('f32', dtype));
    const made = this.#make(shape, dtype);
    try {
      this.#backend.write(this.#storageOf(made).slot, bytesOf(numbers));
    } catch (error) {
      this.free(made);
      throw error;
    }
    return made;
  }

  run<Inputs extends readonly EagerTensor[], Result extends Tensor | readonly Tensor[]>(
    inputs: readonly [...Inputs],
    record: (tape: Tape, ...inputs: { [Key in keyof Inputs]: Tensor }) => Result,
  ): EagerOf<Result> {
    checkArgument('run: inputs', inputs, 'a list');
    checkArgument('run: record', record, 'a function');
    for (const tensor of inputs) checkArgument('run: an input', tensor, 'a tensor');
    const tape = createTape();
    const symbols = inputs.map(({ shape, dtype }) => tape.input(shape, dtype));
    const recorded = record(tape, ...symbols as { [Key in keyof Inputs]: Tensor });
    const results = resultsOf(finishedResult('run: its function', recorded));
    const unique = [...new Set(results)];
    const outputs = unique.map((result) => outputOf(tape, result));
    const program = withOutputs(tape.program(), outputs);
    checkGiven(program, symbols.length);
    const foreign = symbols.find((_, index) => !this.#made.has(inputs[index] as EagerTensor));
    if (foreign !== undefined) {
      const isOfIt = (id: number): boolean => (program.values[id]?.part?.of ?? id) === foreign.id;
      const reader = program.ops.find((op) => operandsOf(op).reads.some(isOfIt));
      this.#checkOwn(reader?.kind ?? 'run', inputs);
    }
    // Only now, as `record` may have freed one.
    const given = new Map(symbols.map(({ id }, index) =>
      [id, this.#storageOf(inputs[index] as EagerTensor)])); // one for each
    const made = this.#launch(bindInputs(fuseMaps(program), given), outputs);
    const found = results.map((result) => made[unique.indexOf(result)]);
    return (Array.isArray(recorded) ? found : found[0]) as EagerOf<Result>;
  }

  read(tensor: EagerTensor): Float32Array | Int32Array | Uint8Array {
    checkArgument('read: a', tensor, 'a tensor');
    this.#checkOwn('read', [tensor]);
    const { slot, view } = this.#storageOf(tensor);
    const { shape, dtype } = tensor;
    const wanted = dtype === 'bf16' || dtype === 'f16' ? 'f32' : dtype;
    if (wanted !== dtype || view !== undefined) {
      return this.scope(() => this.read(this.run([tensor], (tape, a) => tape.cast(a, wanted))));
    }
    const numbers = arrayOf(dtype, elementCount(shape));
    this.#backend.read(slot, bytesOf(numbers));
    return numbers;
  }

  scope<Result>(body: () => Result): Result {
    checkArgument('scope: body', body, 'a function');
    const made = new Set<EagerTensor>();
    this.#scopes.push(made);
    let kept: ReadonlySet<unknown> = new Set();
    try {
      const result = finishedResult('scope: its body', body());
      kept = objectsIn(result);
      return result;
    } finally {
      this.#scopes.pop();
      for (const tensor of made) {
        if (kept.has(tensor)) this.#scopes.at(-1)?.add(tensor);
        else this.free(tensor);
      }
    }
  }

  free(tensor: EagerTensor): void {
    checkArgument('free: a', tensor, 'a tensor');
    this.#checkOwn('free', [tensor]);
    const { slot } = this.#storageOf(tensor);
    const others = (this.#holders.get(slot) ?? 0) - 1;
    if (others > 0) this.#holders.set(slot, others);
    else {
      this.#backend.free(slot);
      this.#holders.delete(slot);
    }
    this.#storages.delete(tensor);
    for (const scope of this.#scopes) scope.delete(tensor);
  }

  close(): void {
    const slots = [...this.#holders.keys()];
    for (const held of [this.#holders, this.#storages, ...this.#scopes]) held.clear();
    try {
      for (const slot of slots) this.#backend.free(slot);
      this.#compiled.release();
    } catch (error) {
      // Nobody else has these slots and programs: all went when the backend closed.
      if (!(error instanceof GpuError && error.code === 'GPU_STALE_SLOT')) throw error;
    }
  }

  /** Makes all of the results or none. */
  #launch(launch: Launch, results: readonly Tensor[]): readonly EagerTensor[] {
    const [shared, program] = shareOutputs(launch);
    const bindings = [...launch.bindings];
    const made: EagerTensor[] = [];
    try {
      for (const { id, shape, dtype } of results) {
        const view = shared.get(id);
        const tensor = view ? this.#hold(view, shape, dtype) : this.#make(shape, dtype);
        made.push(tensor);
        if (view === undefined) bindings[id] = this.#storageOf(tensor).slot;
      }
      const onlyViews = program.ops.every(({ kind }) => kind === 'view');
      if (onlyViews && results.every(({ id }) => shared.has(id))) return made;
      // After all memory was taken, which may release programs.
      this.#backend.launch(this.#compiled.get(program), bindings);
    } catch (error) {
      for (const tensor of made) this.free(tensor);
      throw error;
    }
    return made;
  }

  #make(shape: Shape, dtype: DType): EagerTensor {
    const sizeBytes = byteLength(shape, dtype);
    const slot = this.#compiled.whenShort(() => this.#backend.allocate(sizeBytes));
    return this.#hold({ slot }, shape, dtype);
  }

  #hold(storage: Storage, shape: Shape, dtype: DType): EagerTensor {
    const { slot } = storage;
    this.#holders.set(slot, (this.#holders.get(slot) ?? 0) + 1);
    const device = this.#backend.name;
    const tensor = Object.freeze({ shape: Object.freeze([...shape]), dtype, device });
    this.#made.add(tensor);
    this.#storages.set(tensor, storage);
    this.#scopes.at(-1)?.add(tensor);
    return tensor;
  }

  #checkOwn(operation: string, tensors: readonly EagerTensor[]): void {
    if (tensors.every((tensor) => this.#made.has(tensor))) return;
    const given = tensors.map((tensor) => formatShape(tensor.shape) +
      (this.#made.has(tensor) ? '' : ` of another Eager on ${tensor.device ?? 'no device'}`));
    const message = `${operation} on ${this.#backend.name} was given ${given.join(' and ')}: a ` +
      'tensor stays with the Eager that made it, whose read(…) gives its numbers';
    throw new GpuError('GPU_DEVICE_MISMATCH', message);
  }

  #storageOf(tensor: EagerTensor): Storage {
    const storage = this.#storages.get(tensor);
    if (storage !== undefined) return storage;
    throw new GpuError('GPU_STALE_SLOT', `the tensor ${formatShape(tensor.shape)} was freed`);
  }
}

function arrayOf(dtype: DType, length: number): Float32Array | Int32Array | Uint8Array {
  if (dtype === 'f32') return new Float32Array(length);
  return dtype === 'i32' ? new Int32Array(length) : new Uint8Array(length);
}

function bytesOf({ buffer }: Float32Array | Int32Array | Uint8Array): Uint8Array {
  return new Uint8Array(buffer);
}

/** Callers without types may have forgotten to return anything. */
function resultsOf(recorded: unknown): readonly Tensor[] {
  const results: readonly unknown[] = Array.isArray(recorded) ? recorded : [recorded];
  const areObjects = results.every((result) => typeof result === 'object' && result !== null);
  if (areObjects) return results as readonly Tensor[];
  const message = `run: ${String(recorded)} is returned, needed is a result of the tape or a list`;
  throw new GpuError('GPU_PROGRAM_INVALID', message);
}

/** An input or a part, such as what `detach` gives, is no output of a tape; a copy of it is. */
function outputOf(tape: Tape, result: Tensor): Tensor {
  checkArgument('run: a result', result, 'a tensor');
  try {
    return tape.output(result);
  } catch {
    return tape.output(tape.cast(result, result.dtype));
  }
}

/** @param given how many of the first values have numbers. */
function checkGiven({ values }: Program, given: number): void {
  const made = values.slice(given).find(({ role, part }) =>
    part === undefined && (role === 'input' || role === 'parameter'));
  if (made === undefined) return;
  const message = `run: tape.${made.role} made ${formatShape(made.shape)}, which has no numbers: ` +
    'give it among the inputs';
  throw new GpuError('GPU_PROGRAM_INVALID', message);
}

/** All objects in what a scope returns, its tensors among them. */
function objectsIn(result: unknown): ReadonlySet<unknown> {
  const found = new Set<object>();
  const add = (part: unknown): void => {
    const isObject = typeof part === 'function' || (typeof part === 'object' && part !== null);
    if (isObject && !ArrayBuffer.isView(part)) found.add(part);
  };
  add(result);
  // A set's iterator comes to what is added meanwhile.
  for (const object of found) {
    if (object instanceof Map || object instanceof Set) for (const part of object) add(part);
    for (const part of Object.values(object)) add(part);
    // By descriptors, since getters of a prototype would throw. A long list has many keys.
    const keysOf = Array.isArray(object) ? Object.getOwnPropertySymbols : Reflect.ownKeys;
    for (const key of keysOf(object)) add(Object.getOwnPropertyDescriptor(object, key)?.value);
  }
  return found;
}
