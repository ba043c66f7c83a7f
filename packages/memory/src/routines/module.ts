/**
 * Routines as a WebAssembly module, which imports `region.memory`: one instruction for each
 * operator and each access, in the order of the text. Optimizing is left to the engine.
 */
import assert from 'node:assert/strict';
import type { Element, Expression, Routine, Statement } from './syntax.js';

type Table<T> = Readonly<Partial<Record<string, T>>>;

const Op = {
  unreachable: 0x00, block: 0x02, loop: 0x03, end: 0x0b, branch: 0x0c, branchIf: 0x0d,
  return: 0x0f, drop: 0x1a, get: 0x20, set: 0x21, load: 0x28, store: 0x36, storeByte: 0x3a,
  constant: 0x41, not: 0x45, shiftLeft: 0x74, atomic: 0xfe,
};
const ARITHMETIC: Table<number> =
  { '+': 0x6a, '-': 0x6b, '*': 0x6c, '&': 0x71, '|': 0x72, '^': 0x73, '<<': 0x74, '>>': 0x75 };
const COMPARISONS: Table<number> =
  { '===': 0x46, '!==': 0x47, '<': 0x48, '>': 0x4a, '<=': 0x4c, '>=': 0x4e };
/** Behind the prefix `atomic` (WebAssembly threads, "Atomic Memory Instructions"). */
const ATOMICS: Table<number> =
  { load: 0x10, store: 0x17, add: 0x1e, exchange: 0x41, compareExchange: 0x48 };
const SectionId = { type: 1, import: 2, function: 3, export: 7, code: 10 };
const Type = { function: 0x60, i32: 0x7f, none: 0x40 };
const PREAMBLE = [0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0];
/** A shared memory of 0 to 65,536 pages. */
const ANY_SHARED_MEMORY = [0x02, 0x03, 0, 0x80, 0x80, 0x04];
const WORD_SHIFT = 2;
/** Of a word (ROUTINE-3). */
const HIGHEST_BYTE = 3;

/** @param offsets where each array begins in the memory, in bytes */
export function moduleOf(routines: readonly Routine[], offsets: Table<number>): Uint8Array {
  return new Uint8Array(PREAMBLE.concat(
    section(SectionId.type, routines.map(({ parameters }) =>
      [Type.function, ...sized(parameters.map(() => Type.i32)), ...sized([Type.i32])])),
    section(SectionId.import, [[...text('region'), ...text('memory'), ...ANY_SHARED_MEMORY]]),
    section(SectionId.function, routines.map((_, index) => unsigned(index))),
    section(SectionId.export, routines.map(({ name }, n) => [...text(name), 0, ...unsigned(n)])),
    section(SectionId.code, routines.map((routine) => sized(new Coder(offsets).code(routine)))),
  ));
}

const sized = (bytes: number[]): number[] => unsigned(bytes.length).concat(bytes);
const text = (name: string): number[] => sized([...Buffer.from(name)]);
const section = (id: number, items: number[][]): number[] =>
  [id].concat(sized(unsigned(items.length).concat(...items)));

/** LEB128, as is `signed`. */
function unsigned(value: number): number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...unsigned(value >>> 7)];
}

function signed(value: number): number[] {
  if (value >= -0x40 && value < 0x40) return [value & 0x7f];
  return [(value & 0x7f) | 0x80, ...signed(value >> 7)];
}

function find<T>(table: Table<T>, name: string, what: string): T {
  return table[name] ?? assert.fail(`in a routine, ${name} is no ${what}`);
}

/** Of one routine. A label is the depth of its block. */
class Coder {
  readonly #offsets: Table<number>;
  readonly #bytes: number[] = [];
  /** The variables in scope; the position of each is its local. */
  readonly #variables: string[] = [];
  #locals = 0;
  #depth = 0;

  constructor(offsets: Table<number>) {
    this.#offsets = offsets;
  }

  code({ parameters, body }: Routine): number[] {
    this.#locals = this.#variables.push(...parameters);
    this.#statement(body);
    const locals = [1, ...unsigned(this.#locals - parameters.length), Type.i32];
    return locals.concat(this.#bytes, Op.unreachable, Op.end);
  }

  #statement(statement: Statement): void {
    switch (statement.kind) {
      case 'block': {
        const outer = this.#variables.length;
        for (const inner of statement.body) this.#statement(inner);
        this.#variables.length = outer;
        return;
      }
      case 'declare':
        this.#value(statement.value);
        this.#locals = Math.max(this.#locals, this.#variables.push(statement.name));
        return this.#variable(Op.set, statement.name);
      case 'assign': {
        const { target, value } = statement;
        if (target.kind === 'element') return this.#access([Op.store], target, [value]);
        assert.ok(target.kind === 'variable', 'a routine assigns to variables and words');
        this.#value(value);
        return this.#variable(Op.set, target.name);
      }
      case 'if':
        return this.#within(Op.block, (end) => {
          this.#within(Op.block, (otherwise) => this.#guarded(statement, otherwise, end));
          this.#statement(statement.otherwise);
        });
      case 'while':
        return this.#within(Op.block, (end) =>
          this.#within(Op.loop, (again) => this.#guarded(statement, end, again)));
      case 'prefetchRead':
        this.#access([Op.load], { kind: 'element', array: 'words', index: statement.index }, []);
        return void this.#bytes.push(Op.drop);
      case 'prefetchWrite': {
        const offset = this.#address('words', statement.index) + HIGHEST_BYTE;
        return void this.#bytes.push(Op.constant, 0, Op.storeByte, 0, ...unsigned(offset));
      }
      default: {
        const { kind, value } = statement;
        this.#value(value);
        if (kind === 'return') this.#bytes.push(Op.return);
        else if (value.kind !== 'atomic' || value.name !== 'store') this.#bytes.push(Op.drop);
      }
    }
  }

  #guarded({ test, body }: { test: Expression; body: Statement }, not: number, done: number): void {
    this.#branch(test, false, not);
    this.#statement(body);
    this.#bytes.push(Op.branch, ...unsigned(this.#depth - done));
  }

  /** Goes to the label if the test comes out as `when`. */
  #branch(test: Expression, when: boolean, label: number): void {
    assert.ok(test.kind === 'binary', 'the conditions of a routine are comparisons');
    const { operator, left, right } = test;
    if (operator === '&&' || operator === '||') {
      const decisive = operator === '||';
      this.#within(Op.block, (end) => {
        this.#branch(left, decisive, decisive === when ? label : end);
        this.#branch(right, when, label);
      });
      return;
    }
    this.#value(left);
    this.#value(right);
    this.#bytes.push(find(COMPARISONS, operator, 'comparison'));
    if (!when) this.#bytes.push(Op.not);
    this.#bytes.push(Op.branchIf, ...unsigned(this.#depth - label));
  }

  #value(value: Expression): void {
    switch (value.kind) {
      case 'number':
        return void this.#bytes.push(Op.constant, ...signed(value.value));
      case 'variable':
        return this.#variable(Op.get, value.name);
      case 'element':
        return this.#access([Op.load], value, []);
      case 'atomic': {
        const [index, ...operands] = value.operands;
        const opcode = [Op.atomic, find(ATOMICS, value.name, 'atomic operation')];
        return this.#access(opcode, { kind: 'element', array: 'words', index }, operands);
      }
      case 'binary':
        this.#value(value.left);
        this.#value(value.right);
        this.#bytes.push(find(ARITHMETIC, value.operator, 'operator that gives an integer'));
    }
  }

  #access(opcode: number[], { array, index }: Element, operands: readonly Expression[]): void {
    const offset = this.#address(array, index);
    for (const operand of operands) this.#value(operand);
    this.#bytes.push(...opcode, WORD_SHIFT, ...unsigned(offset));
  }

  /** Leaves the variable part of a word's address on the stack, and returns the rest. */
  #address(array: string, index: Expression): number {
    const [base, words] = splitIndex(index);
    this.#value(base);
    this.#bytes.push(Op.constant, WORD_SHIFT, Op.shiftLeft);
    return find(this.#offsets, array, 'array') + 4 * words;
  }

  #variable(opcode: number, name: string): void {
    const local = this.#variables.lastIndexOf(name);
    if (local < 0) assert.fail(`in a routine, ${name} is no variable`);
    this.#bytes.push(opcode, ...unsigned(local));
  }

  #within(opcode: number, fill: (label: number) => void): void {
    this.#bytes.push(opcode, Type.none);
    fill(++this.#depth);
    this.#depth -= 1;
    this.#bytes.push(Op.end);
  }
}

/** A constant at the end of an index becomes the offset of the instruction. */
function splitIndex(index: Expression): readonly [base: Expression, words: number] {
  if (index.kind === 'number' && index.value >= 0) return [{ ...index, value: 0 }, index.value];
  if (index.kind !== 'binary' || index.operator !== '+') return [index, 0];
  const { left, right } = index;
  return right.kind === 'number' && right.value >= 0 ? [left, right.value] : [index, 0];
}
