import type { Instruction, Kernel, KernelValue, ScalarType } from '../contract/kernel.js';
import { withInner } from './instructions.js';

/**
 * Kernels as JavaScript that runs a whole workgroup, split at barriers (KERNELS-K2).
 *
 * JS-TEXT-1: what stands between two barriers is a loop over the work-items of the group. A
 *   condition or loop with a barrier inside is the same for all of them (KERNEL-2): it stands
 *   around such loops, and is decided by the first work-item.
 * JS-TEXT-2: a value that is read in another such loop than the one that makes it is an array with
 *   a place for each work-item; every other one is a local constant.
 */

/** What the text of a kernel refers to beside its memories m0 …, uniforms u0 … and groups. */
export interface JsKernelText {
  readonly text: string;
  /** Values and variables that are arrays, named a and their number. */
  readonly arrays: readonly KernelValue[];
}

/** Of a kernel of scalars without f16 or shuffles, whose values have these types. */
export function writeJs(kernel: Kernel, types: readonly ScalarType[]): JsKernelText {
  return new JsWriter(kernel, types).write();
}

type Of<K extends Instruction['kind']> = Extract<Instruction, { readonly kind: K }>;

const SIGNS: Readonly<Record<string, string>> = Object.freeze({
  add: '+', subtract: '-', divide: '/', remainder: '%', and: '&', or: '|', xor: '^',
  shiftLeft: '<<', equal: '===', notEqual: '!==', less: '<', lessOrEqual: '<=',
});
const ROUNDED: Readonly<Record<ScalarType, (text: string) => string>> = Object.freeze({
  f32: (text: string) => `fround(${text})`,
  f16: (text: string) => text,
  i32: (text: string) => `(${text} | 0)`,
  u32: (text: string) => `(${text} >>> 0)`,
  bool: (text: string) => text,
});
/** Where a whole workgroup decides. */
const FIRST = '0';

function hasBarrier(instruction: Instruction): boolean {
  return withInner([instruction]).some(({ kind }) => kind === 'barrier');
}

/** Values and variables that an instruction reads itself, or changes. */
function usesOf(instruction: Instruction): readonly KernelValue[] {
  switch (instruction.kind) {
    case 'constant':
    case 'uniform':
    case 'place':
    case 'barrier':
      return [];
    case 'load':
      return [instruction.index];
    case 'store':
    case 'atomic':
      return [instruction.index, instruction.value];
    case 'variable':
      return [instruction.initial];
    case 'get':
      return [instruction.variable];
    case 'set':
      return [instruction.variable, instruction.value];
    case 'if':
      return [instruction.condition];
    case 'loop':
      return [instruction.from, instruction.to, instruction.step];
    default:
      return instruction.of;
  }
}

class JsWriter {
  readonly #kernel: Kernel;
  readonly #types: readonly ScalarType[];
  readonly #arrays = new Set<KernelValue>();
  /** Constants, uniforms, and counters of loops around whole workgroups. */
  readonly #shared = new Map<KernelValue, string>();
  readonly #lines: string[] = [];

  constructor(kernel: Kernel, types: readonly ScalarType[]) {
    this.#kernel = kernel;
    this.#types = types;
  }

  write(): JsKernelText {
    const { body } = this.#kernel;
    this.#findArrays(body);
    this.#group(body);
    const loops = ['z', 'y', 'x'].map((axis) =>
      `for (let g${axis} = 0; g${axis} < groups${axis}; g${axis} += 1)`);
    const text = `${loops.join(' ')} {\n${this.#lines.join('\n')}\n}`;
    return { text, arrays: [...this.#arrays] };
  }

  /** JS-TEXT-2: in the order of the text, as `#group` splits it. */
  #findArrays(body: readonly Instruction[]): void {
    const madeIn = new Map<KernelValue, number>();
    let part = 0;
    const use = (instruction: Instruction): void => {
      for (const value of usesOf(instruction))
        if ((madeIn.get(value) ?? part) !== part) this.#arrays.add(value);
    };
    const visit = (block: readonly Instruction[]): void => {
      for (const instruction of block) {
        if (!hasBarrier(instruction)) {
          for (const one of withInner([instruction])) {
            use(one);
            const isShared = one.kind === 'constant' || one.kind === 'uniform';
            if ('result' in one && !isShared) madeIn.set(one.result, part);
          }
          continue;
        }
        part += 1;
        use(instruction);
        const blocks = instruction.kind === 'if' ? [instruction.then, instruction.otherwise] :
          [instruction.kind === 'loop' ? instruction.body : []];
        for (const inner of blocks) {
          visit(inner);
          part += 1;
        }
      }
    };
    visit(body);
  }

  /** JS-TEXT-1. */
  #group(body: readonly Instruction[]): void {
    let items: Instruction[] = [];
    const end = (): void => {
      if (items.length > 0) this.#items(items);
      items = [];
    };
    for (const instruction of body) {
      if (!hasBarrier(instruction)) {
        items.push(instruction);
        continue;
      }
      end();
      if (instruction.kind === 'if') {
        this.#lines.push(`if (${this.#name(instruction.condition, FIRST)}) {`);
        this.#group(instruction.then);
        this.#lines.push('} else {');
        this.#group(instruction.otherwise);
        this.#lines.push('}');
      }
      if (instruction.kind === 'loop') {
        this.#shared.set(instruction.result, `v${instruction.result}`);
        this.#lines.push(`${this.#loop(instruction, FIRST)} {`);
        this.#group(instruction.body);
        this.#lines.push('}');
      }
    }
    end();
  }

  #items(body: readonly Instruction[]): void {
    const [x, y, z] = this.#kernel.workgroup;
    this.#lines.push(`for (let item = 0; item < ${x * y * z}; item += 1) {`);
    this.#block(body);
    this.#lines.push('}');
  }

  #block(body: readonly Instruction[]): void {
    for (const instruction of body) this.#instruction(instruction);
  }

  #instruction(instruction: Instruction): void {
    switch (instruction.kind) {
      case 'constant': {
        const { result, type, value } = instruction;
        this.#shared.set(result, type === 'bool' ? String(value !== 0) : `(${value})`);
        return;
      }
      case 'uniform':
        this.#shared.set(instruction.result, `u${instruction.index}`);
        return;
      case 'store': {
        const [index, value] = [this.#name(instruction.index), this.#name(instruction.value)];
        this.#lines.push(`m${instruction.memory}[${index}] = ${value};`);
        return;
      }
      case 'variable':
        return this.#make(instruction.result, 'let', this.#name(instruction.initial));
      case 'set': {
        const { variable, value } = instruction;
        this.#lines.push(`${this.#place(variable)} = ${this.#name(value)};`);
        return;
      }
      case 'if':
        this.#lines.push(`if (${this.#name(instruction.condition)}) {`);
        this.#block(instruction.then);
        this.#lines.push('} else {');
        this.#block(instruction.otherwise);
        this.#lines.push('}');
        return;
      case 'loop':
        this.#lines.push(`${this.#loop(instruction, 'item')} {`);
        this.#block(instruction.body);
        this.#lines.push('}');
        return;
      case 'barrier':
        return; // where loops over work-items end
      default:
        this.#make(instruction.result, 'const', this.#value(instruction));
    }
  }

  #loop({ result, from, to, step }: Of<'loop'>, item: string): string {
    const [first, end, by] = [from, to, step].map((bound) => this.#name(bound, item));
    return `for (let v${result} = ${first}; v${result} < ${end}; v${result} += ${by})`;
  }

  #make(value: KernelValue, how: 'const' | 'let', text: string): void {
    const isArray = this.#arrays.has(value);
    this.#lines.push(`${isArray ? '' : `${how} `}${this.#place(value)} = ${text};`);
  }

  #value(instruction: Instruction & { readonly result: KernelValue }): string {
    const type = this.#types[instruction.result] ?? 'u32';
    const names = 'of' in instruction && typeof instruction.of === 'object'
      ? instruction.of.map((value) => this.#name(value)) : [];
    const [x = '', y = '', z = ''] = names;
    switch (instruction.kind) {
      case 'place':
        return this.#where(instruction);
      case 'get':
        return this.#name(instruction.variable);
      case 'load':
        return `m${instruction.memory}[${this.#name(instruction.index)}]`;
      case 'atomic': {
        const [index, value] = [this.#name(instruction.index), this.#name(instruction.value)];
        return `join.${instruction.operator}(m${instruction.memory}, ${index}, ${value})`;
      }
      case 'select':
        return `${x} ? ${y} : ${z}`;
      case 'convert':
        return ROUNDED[type](x);
      case 'bits':
        return this.#bits(type, this.#types[instruction.of[0]] ?? 'u32', x);
      case 'fma':
        return `fround(fma(${names.join(', ')}))`;
      case 'squareRoot':
        return `fround(Math.sqrt(${x}))`;
      case 'floor':
        return `Math.floor(${x})`;
      case 'absolute':
        return `Math.abs(${x})`;
      case 'negate':
        return `-${x}`;
      case 'not':
        return `!${x}`;
      case 'multiplyHigh':
        return ROUNDED.u32(`multiplyHigh(${x}, ${y})`);
      case 'multiply':
        return type === 'f32' ? `fround(${x} * ${y})` : ROUNDED[type](`Math.imul(${x}, ${y})`);
      case 'shiftRight':
        return type === 'u32' ? `${x} >>> ${y}` : `${x} >> ${y}`;
      default: {
        const text = `(${x} ${SIGNS[instruction.kind]} ${y})`;
        const isNumber = ['and', 'or', 'xor'].includes(instruction.kind);
        return type === 'bool' && isNumber ? `${text} !== 0` : ROUNDED[type](text);
      }
    }
  }

  #where({ of, axis }: Of<'place'>): string {
    if (of === 'group') return `g${['x', 'y', 'z'][axis]}`;
    const { workgroup } = this.#kernel;
    const stride = workgroup.slice(0, axis).reduce((product, size) => product * size, 1);
    return `(item / ${stride} >>> 0) % ${workgroup[axis]}`;
  }

  #bits(type: ScalarType, from: ScalarType, x: string): string {
    if (type === from) return x;
    if (type === 'f32') return `realOf(${x})`;
    return ROUNDED[type](from === 'f32' ? `bitsOf(${x})` : x);
  }

  #place(value: KernelValue): string {
    return this.#arrays.has(value) ? `a${value}[item]` : `v${value}`;
  }

  #name(value: KernelValue, item = 'item'): string {
    const shared = this.#shared.get(value);
    if (shared !== undefined) return shared;
    if (!this.#arrays.has(value)) return `v${value}`;
    return this.#types[value] === 'bool' ? `(a${value}[${item}] !== 0)` : `a${value}[${item}]`;
  }
}
