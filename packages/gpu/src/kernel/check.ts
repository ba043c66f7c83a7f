import type {
  BinaryOperator, Comparison, Instruction, Kernel, KernelValue, ScalarType,
  UnaryOperator, ValueType, VectorType, VectorWidth,
} from '../contract/kernel.js';
import { GpuError } from '../errors.js';
import type { Whole } from './builder.js';
import { nearestF16 } from './operators.js';

/**
 * What is true of every kernel that a device is given, and the types of its values.
 *
 * KERNEL-1: values are numbered from 0 in the order of the text; each is read after it was made, in
 *   its own block or one inside.
 * KERNEL-2: a barrier stands where all work-items of a group come, or none: inside conditions and
 *   bounds of loops that are the same for the whole group. So does a shuffle, whose clusters are
 *   whole.
 */

/** Device memories of one kernel (KERNELS-K5). */
export const MAX_KERNEL_BUFFERS = 8;
const MAX_UNIFORMS = 128;
const MAX_VALUES = 65_536;
const MAX_DEPTH = 32;
const MAX_WORKGROUP = 1_024;

/** @returns the type of each value and variable. @throws GpuError GPU_KERNEL_INVALID */
export function checkKernel(kernel: Kernel): readonly ValueType[] {
  return new Checking(kernel).run();
}

const WHOLE: readonly ScalarType[] = ['i32', 'u32'];
/** Those that memory has. */
const ELEMENTS: readonly ScalarType[] = ['f32', ...WHOLE];
const NUMBERS: readonly ScalarType[] = [...ELEMENTS, 'f16'];
const REALS: readonly ScalarType[] = ['f32', 'f16'];
const BITS: readonly ScalarType[] = [...WHOLE, 'bool'];

const ANY: readonly ScalarType[] = [...NUMBERS, 'bool'];

/** Of each vector, how many numbers it has. */
export const WIDTHS: Readonly<Record<VectorType, VectorWidth>> =
  Object.freeze({ f32x2: 2, f32x4: 4, f32x8: 8, f32x16: 16 });

const VECTORS = Object.keys(WIDTHS) as VectorType[]; // its own keys
const ARITHMETIC: readonly ValueType[] = [...NUMBERS, ...VECTORS];

/** How many operands each operator takes, and of which types; all are alike. */
const OPERANDS: Readonly<Record<string, readonly [count: number, types: readonly ValueType[]]>> =
  Object.freeze({
    add: [2, ARITHMETIC],
    subtract: [2, ARITHMETIC],
    multiply: [2, ARITHMETIC],
    divide: [2, ARITHMETIC],
    remainder: [2, WHOLE],
    and: [2, BITS],
    or: [2, BITS],
    xor: [2, BITS],
    shiftLeft: [2, WHOLE],
    shiftRight: [2, WHOLE],
    multiplyHigh: [2, ['u32']],
    equal: [2, ANY],
    notEqual: [2, ANY],
    less: [2, NUMBERS],
    lessOrEqual: [2, NUMBERS],
    squareRoot: [1, REALS],
    floor: [1, REALS],
    absolute: [1, REALS],
    negate: [1, REALS],
    not: [1, ['bool']],
    fma: [3, ['f32', ...VECTORS]],
  });

const ACCESSES: readonly string[] = ['read', 'write', 'readWrite'];

const COMPARISONS: readonly string[] = ['equal', 'notEqual', 'less', 'lessOrEqual'];

/** Instructions of some kinds. */
type Of<K extends Instruction['kind']> = Extract<Instruction, { readonly kind: K }>;

type Operator = Of<BinaryOperator | Comparison | UnaryOperator | 'fma'>;

/** Where an instruction stands. */
interface Block {
  /** Whether all work-items of a group come here, or none. */
  readonly isUniform: boolean;
  readonly depth: number;
}

class Checking {
  readonly #kernel: Kernel;
  readonly #types: ValueType[] = [];
  /** Whether a value is the same for the whole group; a variable never is. */
  readonly #isUniform: boolean[] = [];
  readonly #variables = new Set<KernelValue>();
  readonly #zeros = new Set<KernelValue>();
  readonly #ended = new Set<KernelValue>();
  /** What the message of a refusal begins with. */
  #at: string;

  constructor(kernel: Kernel) {
    this.#kernel = kernel;
    this.#at = `kernel ${kernel.name}`;
  }

  run(): readonly ValueType[] {
    const { name, workgroup, memories, uniforms, body, source } = this.#kernel;
    if (source !== undefined) this.#refuse('it is written in CUDA C++, and has no instructions');
    for (const one of [name, ...memories.map((of) => of.name), ...uniforms.map((of) => of.name)]) {
      if (/^[A-Za-z]\w{0,63}$/.test(one)) continue;
      this.#refuse(`name '${one}' is no letter with up to 63 letters, digits and underscores`);
    }
    const items = itemsOf(this.#kernel);
    const isSized = workgroup.every((size) => Number.isSafeInteger(size) && size > 0);
    if (!isSized || items > MAX_WORKGROUP) {
      this.#refuse(`a workgroup of (${workgroup.join(', ')}), it has 1 to ${MAX_WORKGROUP} items`);
    }
    const buffers = memories.filter(({ space }) => space === 'device').length;
    if (buffers > MAX_KERNEL_BUFFERS) {
      this.#refuse(`${buffers} device memories, the limit is ${MAX_KERNEL_BUFFERS}`);
    }
    if (uniforms.length > MAX_UNIFORMS) {
      this.#refuse(`${uniforms.length} uniforms, the limit is ${MAX_UNIFORMS}`);
    }
    this.#declarations();
    this.#block(body, { isUniform: true, depth: 0 });
    return this.#types;
  }

  #declarations(): void {
    const { memories, uniforms } = this.#kernel;
    const names = new Set<string>();
    for (const { name, type } of [...memories, ...uniforms]) {
      if (names.has(name)) this.#refuse(`two memories or uniforms are called ${name}`);
      names.add(name);
      if (ELEMENTS.includes(type)) continue;
      this.#refuse(`${name} is of ${type}, not ${ELEMENTS.join(', ')}`);
    }
    for (const memory of memories) {
      if (memory.space === 'device') {
        if (ACCESSES.includes(memory.access)) continue;
        this.#refuse(`${memory.name} has access ${memory.access}, not ${ACCESSES.join(', ')}`);
      }
      const { name, length } = memory;
      const isLength = Number.isSafeInteger(length) && length > 0;
      if (!isLength) this.#refuse(`${name} has ${length} elements, it has an integer above 0`);
    }
  }

  #block(body: readonly Instruction[], block: Block): void {
    if (block.depth > MAX_DEPTH) this.#refuse(`more than ${MAX_DEPTH} blocks inside each other`);
    const first = this.#types.length;
    for (const instruction of body) {
      const { name } = this.#kernel;
      this.#at = `kernel ${name}, ${instruction.kind} after ${this.#types.length} values`;
      this.#instruction(instruction, block);
    }
    for (let value = first; value < this.#types.length; value += 1) this.#ended.add(value);
  }

  #instruction(instruction: Instruction, block: Block): void {
    switch (instruction.kind) {
      case 'constant':
      case 'uniform':
      case 'place':
        return this.#given(instruction);
      case 'select': {
        const [condition, yes, no] = instruction.of;
        this.#expect(condition, 'bool');
        const type = this.#typeOf(yes);
        this.#expect(no, type);
        return this.#make(instruction.result, type, this.#areUniform(instruction.of));
      }
      case 'convert':
      case 'bits': {
        const { result, type, of } = instruction;
        const from = this.#typeOf(of[0]);
        if (!NUMBERS.includes(from as ScalarType)) this.#refuse(`a ${from} has no other type`);
        if (!NUMBERS.includes(type)) this.#refuse(`to ${type}, not ${NUMBERS.join(', ')}`);
        const isHalf = instruction.kind === 'bits' && (from === 'f16') !== (type === 'f16');
        if (isHalf && ![from, type].includes('u32')) this.#refuse(`from ${from} to ${type}`);
        return this.#make(result, type, this.#areUniform(of));
      }
      case 'splat':
        this.#expect(instruction.of[0], 'f32');
        return this.#make(
          instruction.result, this.#vector(instruction.width), this.#areUniform(instruction.of));
      case 'element': {
        const { result, index, of } = instruction;
        const type = this.#typeOf(of[0]);
        const width = Object.hasOwn(WIDTHS, type) ? WIDTHS[type as VectorType] : 0;
        if (!(Number.isSafeInteger(index) && index >= 0 && index < width)) {
          this.#refuse(`a ${type} has no number ${index}`);
        }
        return this.#make(result, 'f32', this.#areUniform(of));
      }
      case 'load':
        return this.#load(instruction);
      case 'store':
        return this.#store(instruction);
      case 'atomic':
        return this.#atomic(instruction);
      case 'variable':
        this.#make(instruction.result, this.#typeOf(instruction.initial), false);
        this.#variables.add(instruction.result);
        return;
      case 'get':
        return this.#make(instruction.result, this.#variable(instruction.variable), false);
      case 'set':
        return this.#expect(instruction.value, this.#variable(instruction.variable));
      case 'if': {
        this.#expect(instruction.condition, 'bool');
        const isUniform = block.isUniform && this.#areUniform([instruction.condition]);
        const inside = { isUniform, depth: block.depth + 1 };
        this.#block(instruction.then, inside);
        return this.#block(instruction.otherwise, inside);
      }
      case 'loop':
        return this.#loop(instruction, block);
      case 'barrier':
        return this.#meet(block);
      case 'shuffle':
        this.#meet(block);
        return this.#shuffle(instruction);
      default:
        return this.#operator(instruction);
    }
  }

  /** What is there without being computed. */
  #given(instruction: Of<'constant' | 'uniform' | 'place'>): void {
    if (instruction.kind === 'constant') {
      const { result, type, value } = instruction;
      if (!ANY.includes(type) || !hasNumber(type, value)) this.#refuse(`${type} has no ${value}`);
      if (value === 0) this.#zeros.add(result);
      return this.#make(result, type, true);
    }
    if (instruction.kind === 'uniform') {
      const uniform = this.#kernel.uniforms[instruction.index];
      if (uniform === undefined) this.#refuse(`there is no uniform ${instruction.index}`);
      return this.#make(instruction.result, uniform.type, true);
    }
    const { result, of, axis } = instruction;
    const isPlace = (of === 'item' || of === 'group') && [0, 1, 2].includes(axis);
    if (!isPlace) this.#refuse(`there is no ${of} along axis ${axis}`);
    return this.#make(result, 'u32', of === 'group');
  }

  #load({ result, memory: of, index, width }: Of<'load'>): void {
    const memory = this.#memory(of);
    if (memory.space === 'device' && memory.access === 'write') {
      this.#refuse(`${memory.name} is only written`);
    }
    this.#expect(index, 'u32');
    const isFixed = memory.space === 'device' && memory.access === 'read';
    if (width !== undefined && memory.type !== 'f32') this.#refuse(`${memory.name} has no vectors`);
    const type = width === undefined ? memory.type : this.#vector(width);
    this.#make(result, type, isFixed && this.#areUniform([index]));
  }

  #store({ memory: of, index, value }: Of<'store'>): void {
    const memory = this.#memory(of);
    if (memory.space === 'device' && memory.access === 'read') {
      this.#refuse(`${memory.name} is only read`);
    }
    this.#expect(index, 'u32');
    const isVector = memory.type === 'f32' && Object.hasOwn(WIDTHS, this.#typeOf(value));
    if (!isVector) this.#expect(value, memory.type);
  }

  #atomic({ result, operator, memory: of, index, value }: Of<'atomic'>): void {
    const memory = this.#memory(of);
    const isOpen = memory.space === 'workgroup' || memory.access === 'readWrite';
    if (memory.type !== 'u32' || !isOpen) {
      this.#refuse(`${memory.name} is no u32 memory that is read and written`);
    }
    if (!['add', 'minimum', 'maximum'].includes(operator)) this.#refuse(`there is no ${operator}`);
    this.#expect(index, 'u32');
    this.#expect(value, 'u32');
    this.#make(result, 'u32', false);
  }

  #meet({ isUniform }: Block): void {
    if (isUniform) return;
    this.#refuse('not every work-item of a group comes here: its condition or its loop depends ' +
      'on the item, or on memory that is written');
  }

  #shuffle({ result, size, of: [x, lane] }: Of<'shuffle'>): void {
    if (![2, 4, 8, 16, 32].includes(size)) this.#refuse(`there is no cluster of ${size}`);
    const items = itemsOf(this.#kernel);
    if (items % size !== 0) this.#refuse(`${items} work-items are no whole clusters of ${size}`);
    const type = this.#typeOf(x);
    if (!ELEMENTS.includes(type as ScalarType)) this.#refuse(`there is none of ${type}`);
    this.#expect(lane, 'u32');
    this.#make(result, type, false);
  }

  #operator({ kind, result, of }: Operator): void {
    const operands = Object.hasOwn(OPERANDS, kind) ? OPERANDS[kind] : undefined;
    if (operands === undefined) this.#refuse('there is no such instruction');
    const [count, types] = operands;
    if (of.length !== count) this.#refuse(`${of.length} operands, it takes ${count}`);
    const type = this.#typeOf(of[0]);
    if (!types.includes(type)) this.#refuse(`there is none of ${type}`);
    for (const other of of) this.#expect(other, type);
    this.#make(result, COMPARISONS.includes(kind) ? 'bool' : type, this.#areUniform(of));
  }

  #loop(loop: Of<'loop'>, block: Block): void {
    const bounds = [loop.from, loop.to, loop.step];
    for (const bound of bounds) this.#expect(bound, 'u32');
    if (this.#zeros.has(loop.step)) this.#refuse('its step is 0, so it would never end');
    const isUniform = block.isUniform && this.#areUniform(bounds);
    this.#make(loop.result, 'u32', isUniform);
    this.#block(loop.body, { isUniform, depth: block.depth + 1 });
    this.#ended.add(loop.result);
  }

  #make(result: KernelValue, type: ValueType, isUniform: boolean): void {
    const next = this.#types.length;
    if (result !== next) this.#refuse(`it makes value ${result}, the next is ${next}`);
    if (next >= MAX_VALUES) this.#refuse(`more than ${MAX_VALUES} values`);
    this.#types.push(type);
    this.#isUniform.push(isUniform);
  }

  #typeOf(value: KernelValue): ValueType {
    const type = this.#types[value];
    if (type === undefined || this.#ended.has(value) || this.#variables.has(value)) {
      this.#refuse(`there is no value ${value} here`);
    }
    return type;
  }

  #variable(variable: KernelValue): ValueType {
    const type = this.#types[variable];
    if (type === undefined || this.#ended.has(variable) || !this.#variables.has(variable)) {
      this.#refuse(`there is no variable ${variable} here`);
    }
    return type;
  }

  #memory(index: number): Kernel['memories'][number] {
    return this.#kernel.memories[index] ?? this.#refuse(`there is no memory ${index}`);
  }

  #expect(value: KernelValue, type: ValueType): void {
    const found = this.#typeOf(value);
    if (found !== type) this.#refuse(`value ${value} is ${found}, not ${type}`);
  }

  #vector(width: VectorWidth): VectorType {
    const type = VECTORS.find((vector) => WIDTHS[vector] === width);
    return type ?? this.#refuse(`there is no vector of ${width} numbers`);
  }

  #areUniform(values: readonly KernelValue[]): boolean {
    return values.every((value) => this.#isUniform[value] === true);
  }

  #refuse(message: string): never {
    throw new GpuError('GPU_KERNEL_INVALID', `${this.#at}: ${message}`);
  }
}

/** Work-items of one workgroup. */
export function itemsOf({ workgroup: [x, y, z] }: Kernel): number {
  return x * y * z;
}

/** Whether a type has a number, exactly; what is not finite, and −0, come of their bits. */
export function hasNumber(type: ScalarType, value: number): boolean {
  if (type === 'f32' || type === 'f16') {
    const nearest = type === 'f32' ? Math.fround(value) : nearestF16(value);
    return Number.isFinite(value) && Object.is(nearest + 0, value);
  }
  const [least, most] = RANGES[type];
  return Number.isInteger(value) && value >= least && value <= most;
}

const RANGES: Readonly<Record<Whole | 'bool', readonly [number, number]>> =
  Object.freeze({ i32: [-(2 ** 31), 2 ** 31 - 1], u32: [0, 2 ** 32 - 1], bool: [0, 1] });
