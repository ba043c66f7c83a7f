import type {
  AtomicOperator, ElementType, Instruction, Kernel, KernelMemory, KernelValue, ScalarType,
  ValueType, VectorType,
} from '../contract/kernel.js';
import { checkKernel, WIDTHS } from './check.js';
import { withInner } from './instructions.js';
import { portable } from './portable.js';

/**
 * Kernels in C, as OpenCL, CUDA and HIP compile it (KERNELS-K6): one text, and a table of the words
 * in which they differ. A kernel's parameters are, in order, a pointer and the number of its first
 * element for each device memory, and its uniforms.
 */

/** What a compiler calls the things that C has not. */
export interface CWords {
  /** Before everything else. */
  readonly prelude: string;
  /** Before the name of a kernel whose workgroups have so many work-items. */
  kernel(items: number): string;
  /** Before the type of a pointer to device memory, and after its star. */
  readonly device: string;
  readonly unaliased: string;
  readonly workgroup: string;
  readonly barrier: string;
  readonly types: Readonly<Record<ElementType, string>>;
  item(axis: number): string;
  group(axis: number): string;
  /** Of values in parentheses or names. */
  readonly functions: Readonly<Record<CFunction, string>>;
  /** Of a pointer and a value. */
  readonly atomics: Readonly<Record<AtomicOperator, string>>;
  /** @param from the value's own type */
  bits(type: ElementType, value: string, from: ElementType): string;
  /** Left out where the compiler has no vectors: each is as many numbers then. */
  readonly vectors?: CVectors;
}

/** Vectors of f32. */
export interface CVectors {
  type(width: number): string;
  load(width: number, pointer: string): string;
  store(width: number, pointer: string, value: string): string;
  element(value: string, index: number): string;
}

/** Instructions that are functions in C. */
export type CFunction = 'fma' | 'squareRoot' | 'floor' | 'absolute' | 'multiplyHigh';

/** Of a kernel in the text of it: its own might be a word of the language. */
export function functionName(kernel: string): string {
  return `${kernel}_kernel`;
}

/** @throws GpuError GPU_KERNEL_INVALID */
export function writeC(kernel: Kernel, words: CWords): string {
  const hasVectors = words.vectors !== undefined;
  const dialect = { hasVectors, hasHalves: false, shuffles: 1 } as const;
  return new CWriter(portable(kernel, dialect), words).text();
}

const SIGNS: Readonly<Record<string, string>> = Object.freeze({
  add: '+',
  subtract: '-',
  multiply: '*',
  and: '&',
  or: '|',
  xor: '^',
  shiftLeft: '<<',
  shiftRight: '>>',
  equal: '==',
  notEqual: '!=',
  less: '<',
  lessOrEqual: '<=',
});

/** In C, arithmetic of signed integers that does not fit is undefined; ours wraps. */
const WRAPPING: readonly string[] = ['add', 'subtract', 'multiply', 'shiftLeft'];

class CWriter {
  readonly #kernel: Kernel;
  readonly #words: CWords;
  readonly #types: readonly ValueType[];
  /** Constants and what is read as cheaply as a name, which have no line of their own. */
  readonly #inline = new Map<KernelValue, string>();
  readonly #lines: string[] = [];

  constructor(kernel: Kernel, words: CWords) {
    this.#kernel = kernel;
    this.#words = words;
    this.#types = checkKernel(kernel);
  }

  text(): string {
    const { kernel, prelude, types, workgroup } = this.#words;
    const { name, workgroup: [x, y, z], memories, uniforms, body } = this.#kernel;
    const parameters = [
      ...memories.flatMap((memory, index) =>
        memory.space === 'device' ? this.#bufferParameters(memory, index) : []),
      ...uniforms.map((uniform, index) => `const ${types[uniform.type]} ${this.#uniform(index)}`),
    ];
    memories.forEach((memory, index) => {
      const own = this.#memory(index);
      if (memory.space === 'device') this.#line(1, `${own} += ${own}_first;`);
      else this.#line(1, `${workgroup} ${types[memory.type]} ${own}[${memory.length}];`);
    });
    this.#block(body, 1);
    const given = parameters.map((one) => `  ${one}`).join(',\n');
    const head = `${kernel(x * y * z)} ${functionName(name)}(\n${given})`;
    return `${prelude}\n${head}\n{\n${this.#lines.join('\n')}\n}\n`;
  }

  #bufferParameters(memory: KernelMemory, index: number): readonly string[] {
    const { device, types, unaliased } = this.#words;
    const isRead = memory.space === 'device' && memory.access === 'read';
    const type = `${device}${isRead ? 'const ' : ''}${types[memory.type]}`;
    const name = this.#memory(index);
    // Compilers take it that nothing behind an unaliased pointer changes or is read at a barrier.
    const isOwn = isRead || !withInner(this.#kernel.body).some(({ kind }) => kind === 'barrier');
    return [`${type} *${isOwn ? unaliased : ''}${name}`, `const ${types.u32} ${name}_first`];
  }

  #block(body: readonly Instruction[], depth: number): void {
    for (const instruction of body) this.#instruction(instruction, depth);
  }

  #instruction(instruction: Instruction, depth: number): void {
    switch (instruction.kind) {
      case 'constant':
        this.#inline.set(instruction.result, this.#constant(instruction.type, instruction.value));
        return;
      case 'uniform':
        this.#inline.set(instruction.result, this.#uniform(instruction.index));
        return;
      case 'store': {
        const [memory, index] = [this.#memory(instruction.memory), this.#name(instruction.index)];
        const value = this.#name(instruction.value);
        const width = this.#widthOf(instruction.value);
        const vector = this.#words.vectors?.store(width, `${memory} + ${index}`, value);
        const isVector = width > 1 && vector !== undefined;
        return this.#line(depth, isVector ? `${vector};` : `${memory}[${index}] = ${value};`);
      }
      case 'variable': {
        const type = this.#typeName(instruction.result);
        const initial = this.#name(instruction.initial);
        return this.#line(depth, `${type} x${instruction.result} = ${initial};`);
      }
      case 'set':
        return this.#line(depth, `x${instruction.variable} = ${this.#name(instruction.value)};`);
      case 'if':
        this.#line(depth, `if (${this.#name(instruction.condition)}) {`);
        this.#block(instruction.then, depth + 1);
        if (instruction.otherwise.length > 0) {
          this.#line(depth, '} else {');
          this.#block(instruction.otherwise, depth + 1);
        }
        return this.#line(depth, '}');
      case 'loop': {
        const index = `v${instruction.result}`;
        const [from, to, step] = [instruction.from, instruction.to, instruction.step]
          .map((bound) => this.#name(bound));
        const type = this.#words.types.u32;
        const rest = `${index} < ${to}; ${index} += ${step}`;
        this.#line(depth, `for (${type} ${index} = ${from}; ${rest}) {`);
        this.#block(instruction.body, depth + 1);
        return this.#line(depth, '}');
      }
      case 'barrier':
        return this.#line(depth, `${this.#words.barrier};`);
      default: {
        const type = this.#typeName(instruction.result);
        this.#line(depth, `const ${type} v${instruction.result} = ${this.#value(instruction)};`);
      }
    }
  }

  /** What a value of its own line is computed by. Portable kernels have no f16. */
  #value(instruction: Instruction & { readonly result: KernelValue }): string {
    const { bits, functions, group, item, types } = this.#words;
    switch (instruction.kind) {
      case 'place':
        return instruction.of === 'item' ? item(instruction.axis) : group(instruction.axis);
      case 'load': {
        const [memory, index] = [this.#memory(instruction.memory), this.#name(instruction.index)];
        if (instruction.width === undefined) return `${memory}[${index}]`;
        return this.#vectors.load(instruction.width, `${memory} + ${index}`);
      }
      case 'atomic': {
        const { operator, memory, index, value } = instruction;
        const at = `${this.#memory(memory)} + ${this.#name(index)}`;
        return `${this.#words.atomics[operator]}(${at}, ${this.#name(value)})`;
      }
      case 'splat':
        return `(${this.#vectors.type(instruction.width)})(${this.#name(instruction.of[0])})`;
      case 'element':
        return this.#vectors.element(this.#name(instruction.of[0]), instruction.index);
      case 'get':
        return `x${instruction.variable}`;
      case 'select': {
        const [condition, yes, no] = instruction.of.map((value) => this.#name(value));
        return `${condition} ? ${yes} : ${no}`;
      }
      case 'convert':
        return `(${types[instruction.type as ElementType]})${this.#name(instruction.of[0])}`;
      case 'bits': {
        const [value] = instruction.of;
        const from = this.#types[value] as ElementType;
        return bits(instruction.type as ElementType, this.#name(value), from);
      }
      case 'negate':
        return `-${this.#name(instruction.of[0])}`;
      case 'not':
        return `!${this.#name(instruction.of[0])}`;
      case 'fma':
      case 'squareRoot':
      case 'floor':
      case 'absolute':
      case 'multiplyHigh': {
        const values = instruction.of.map((value) => this.#name(value));
        return `${functions[instruction.kind]}(${values.join(', ')})`;
      }
      case 'divide':
      case 'remainder':
        return this.#division(instruction.kind, instruction.of);
      default:
        return this.#sign(instruction as BinaryInstruction);
    }
  }

  #sign({ kind, of }: BinaryInstruction): string {
    const [x, y] = of.map((value) => this.#name(value));
    const sign = SIGNS[kind];
    if (this.#types[of[0]] !== 'i32' || !WRAPPING.includes(kind)) return `${x} ${sign} ${y}`;
    const { i32, u32 } = this.#words.types;
    return `(${i32})((${u32})${x} ${sign} (${u32})${y})`;
  }

  /** A processor may stop the whole program where an integer is divided by 0, or overflows. */
  #division(kind: 'divide' | 'remainder', of: readonly [KernelValue, KernelValue]): string {
    const [x = '', y = ''] = of.map((value) => this.#name(value));
    const sign = kind === 'divide' ? '/' : '%';
    const type = this.#types[of[0]];
    if (type === 'u32') return `${x} ${sign} (${y} == 0u ? 1u : ${y})`;
    if (type !== 'i32') return `${x} ${sign} ${y}`;
    const { i32, u32 } = this.#words.types;
    const byMinusOne = kind === 'divide' ? `(${i32})(0u - (${u32})${x})` : '0';
    return `${y} == -1 ? ${byMinusOne} : ${x} ${sign} (${y} == 0 ? 1 : ${y})`;
  }

  #constant(type: ScalarType, value: number): string {
    if (type === 'bool') return value === 0 ? 'false' : 'true';
    if (type === 'u32') return `${value}u`;
    // The least i32 has no literal of its own.
    if (type === 'i32') return value === -(2 ** 31) ? '(-2147483647 - 1)' : `(${value})`;
    const text = String(value);
    const real = /[.e]/.test(text) ? `${text}f` : `${text}.0f`;
    return value < 0 ? `(${real})` : real;
  }

  #typeName(value: KernelValue): string {
    const type = this.#types[value] ?? 'u32';
    if (type === 'bool') return 'bool';
    const width = this.#widthOf(value);
    return width > 1 ? this.#vectors.type(width) : this.#words.types[type as ElementType];
  }

  #widthOf(value: KernelValue): number {
    const type = this.#types[value] ?? 'u32';
    return Object.hasOwn(WIDTHS, type) ? WIDTHS[type as VectorType] : 1;
  }

  /** Where there are none, no kernel that comes here has any. */
  get #vectors(): CVectors {
    return this.#words.vectors as CVectors;
  }

  #name(value: KernelValue): string {
    return this.#inline.get(value) ?? `v${value}`;
  }

  /** Numbers keep names apart from each other and from what C reserves. */
  #memory(index: number): string {
    return `${this.#kernel.memories[index]?.name ?? ''}_${index}`;
  }

  #uniform(index: number): string {
    const { memories, uniforms } = this.#kernel;
    return `${uniforms[index]?.name ?? ''}_${memories.length + index}`;
  }

  #line(depth: number, text: string): void {
    this.#lines.push(`${'  '.repeat(depth)}${text}`);
  }
}

type BinaryInstruction = Instruction & { readonly of: readonly [KernelValue, KernelValue] };
