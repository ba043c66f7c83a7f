import type {
  AtomicOperator, BinaryOperator, ClusterSize, Comparison, ElementType, Instruction, KernelValue,
  NumberType, ScalarType, UnaryOperator, ValueType, VectorType, VectorWidth,
} from '../contract/kernel.js';
import { toF16 } from '../cpu/plain-cast.js';
import { GpuError } from '../errors.js';
import type {
  Arithmetic, Compare, Fma, KernelBuilder, LoopBounds, MemoryOf, OfReal, Operand, Select, Two,
  Value, Variable, Whole,
} from './builder.js';
import { hasNumber } from './check.js';
import { nearestF16 } from './operators.js';

/** The builder: each of its calls writes down an instruction, and numbers its result. */

const words = new Uint32Array(1);
const reals = new Float32Array(words.buffer);

export class InstructionWriter implements KernelBuilder {
  readonly #workgroup: readonly number[];
  #block: Instruction[] = [];
  #made: number;

  /** @param made values of the instructions that these will follow. */
  constructor(workgroup: readonly number[], made = 0) {
    this.#workgroup = workgroup;
    this.#made = made;
  }

  get body(): readonly Instruction[] {
    return this.#block;
  }

  readonly add: Two<Arithmetic> = this.#two('add');
  readonly subtract: Two<Arithmetic> = this.#two('subtract');
  readonly multiply: Two<Arithmetic> = this.#two('multiply');
  readonly divide: Two<Arithmetic> = this.#two('divide');
  readonly remainder: Two<Whole> = this.#two('remainder');
  readonly and: Two<Whole | 'bool'> = this.#two('and');
  readonly or: Two<Whole | 'bool'> = this.#two('or');
  readonly xor: Two<Whole | 'bool'> = this.#two('xor');
  readonly shiftLeft: Two<Whole> = this.#two('shiftLeft');
  readonly shiftRight: Two<Whole> = this.#two('shiftRight');
  readonly multiplyHigh: Two<'u32'> = this.#two('multiplyHigh');
  readonly equal: Compare<ScalarType> = this.#comparison('equal');
  readonly notEqual: Compare<ScalarType> = this.#comparison('notEqual');
  readonly less: Compare<NumberType> = this.#comparison('less');
  readonly lessOrEqual: Compare<NumberType> = this.#comparison('lessOrEqual');
  readonly squareRoot: OfReal = this.#ofReal('squareRoot');
  readonly floor: OfReal = this.#ofReal('floor');
  readonly absolute: OfReal = this.#ofReal('absolute');
  readonly negate: OfReal = this.#ofReal('negate');

  not(x: Operand<'bool'>): Value<'bool'> {
    const of = [this.#value('bool', x).number] as const;
    return this.make('bool', (result) => ({ kind: 'not', result, of }));
  }

  readonly fma: Fma = <T extends 'f32' | VectorType>(
    x: Operand<T>,
    y: Operand<T>,
    z: Operand<T>,
  ): Value<T> => {
    // Vectors are values; plain numbers stand among f32 alone.
    const type = (typeof x === 'object' ? x.type : 'f32') as T;
    const of = [
      this.#value(type, x).number, this.#value(type, y).number, this.#value(type, z).number,
    ] as const;
    return this.make(type, (result) => ({ kind: 'fma', result, of }));
  };

  readonly select: Select = <T extends ScalarType>(
    condition: Value<'bool'>,
    yes: Operand<T>,
    no: Operand<T>,
  ): Value<T> => {
    const [type, a, b] = this.#alike(yes, no);
    const of = [condition.number, a, b] as const;
    return this.make(type, (result) => ({ kind: 'select', result, of }));
  };

  convert<T extends NumberType>(type: T, x: Value<NumberType>): Value<T> {
    return this.make(type, (result) => ({ kind: 'convert', result, type, of: [x.number] }));
  }

  bits<T extends NumberType>(type: T, x: Value<NumberType>): Value<T> {
    return this.make(type, (result) => ({ kind: 'bits', result, type, of: [x.number] }));
  }

  constant<T extends ScalarType>(type: T, value: number | boolean): Value<T> {
    if (typeof value !== 'number' && typeof value !== 'boolean') {
      throw new GpuError('GPU_KERNEL_INVALID', `${String(value)} is no value, number or boolean`);
    }
    const given = Number(value);
    const number = type === 'f32' ? Math.fround(given) : type === 'f16' ? nearestF16(given) : given;
    if ((type !== 'f32' && type !== 'f16') || hasNumber(type, number)) {
      return this.make(type, (result) => ({ kind: 'constant', result, type, value: number }));
    }
    reals[0] = number;
    const bits = type === 'f16' ? toF16(number) : (words[0] ?? 0);
    return this.bits<'f32' | 'f16'>(type, this.constant('u32', bits)) as Value<ScalarType> as
      Value<T>; // one of both
  }

  uniform(index: number, type: ElementType): Value {
    return this.make(type, (result) => ({ kind: 'uniform', result, index }));
  }

  item(axis: 0 | 1 | 2 = 0): Value<'u32'> {
    return this.make('u32', (result) => ({ kind: 'place', result, of: 'item', axis }));
  }

  group(axis: 0 | 1 | 2 = 0): Value<'u32'> {
    return this.make('u32', (result) => ({ kind: 'place', result, of: 'group', axis }));
  }

  place(axis: 0 | 1 | 2 = 0): Value<'u32'> {
    const first = this.multiply(this.group(axis), this.#workgroup[axis] ?? 1);
    return this.add(first, this.item(axis));
  }

  load<T extends ElementType>(of: MemoryOf<T>, index: Operand<'u32'>): Value<T> {
    const at = this.#value('u32', index).number;
    const { type, memory } = of;
    return this.make(type, (result) => ({ kind: 'load', result, memory, index: at }));
  }

  store<T extends ElementType>(
    of: MemoryOf<T>,
    index: Operand<'u32'>,
    value: Operand<T>,
  ): void {
    const at = this.#value('u32', index).number;
    const stored = this.#value(of.type, value).number;
    this.#block.push({ kind: 'store', memory: of.memory, index: at, value: stored });
  }

  atomic(
    operator: AtomicOperator,
    { memory }: MemoryOf<'u32'>,
    index: Operand<'u32'>,
    value: Operand<'u32'>,
  ): Value<'u32'> {
    const [at, joined] = [this.#value('u32', index).number, this.#value('u32', value).number];
    return this.make('u32', (result) =>
      ({ kind: 'atomic', result, operator, memory, index: at, value: joined }));
  }

  splat<W extends VectorWidth>(width: W, x: Operand<'f32'>): Value<`f32x${W}`> {
    const of = [this.#value('f32', x).number] as const;
    return this.make(`f32x${width}`, (result) => ({ kind: 'splat', result, width, of }));
  }

  element(vector: Value<VectorType>, index: number): Value<'f32'> {
    return this.make('f32', (result) => ({ kind: 'element', result, index, of: [vector.number] }));
  }

  loadVector<W extends VectorWidth>(
    width: W,
    { memory }: MemoryOf<'f32'>,
    index: Operand<'u32'>,
  ): Value<`f32x${W}`> {
    const at = this.#value('u32', index).number;
    return this.make(`f32x${width}`, (result) =>
      ({ kind: 'load', result, memory, index: at, width }));
  }

  storeVector(
    { memory }: MemoryOf<'f32'>,
    index: Operand<'u32'>,
    { number: value }: Value<VectorType>,
  ): void {
    this.#block.push({ kind: 'store', memory, index: this.#value('u32', index).number, value });
  }

  variable<T extends ValueType>(initial: Value<T>): Variable<T> {
    const { type, number } = this.make(initial.type, (result) =>
      ({ kind: 'variable', result, initial: initial.number }));
    return { type, variable: number };
  }

  get<T extends ValueType>({ type, variable }: Variable<T>): Value<T> {
    return this.make(type, (result) => ({ kind: 'get', result, variable }));
  }

  set<T extends ValueType>({ type, variable }: Variable<T>, value: Operand<T>): void {
    this.#block.push({ kind: 'set', variable, value: this.#value(type, value).number });
  }

  when(condition: Value<'bool'>, then: () => void, otherwise: () => void = () => {}): void {
    const [yes, no] = [this.#inside(then), this.#inside(otherwise)];
    // oxlint-disable-next-line unicorn/no-thenable -- the field is a list, and nothing awaits it
    this.#block.push({ kind: 'if', condition: condition.number, then: yes, otherwise: no });
  }

  loop({ from = 0, to, step = 1 }: LoopBounds, body: (index: Value<'u32'>) => void): void {
    const bounds = {
      from: this.#value('u32', from).number,
      to: this.#value('u32', to).number,
      step: this.#value('u32', step).number,
    };
    const result = this.#made;
    this.#made += 1;
    const inside = this.#inside(() => body({ type: 'u32', number: result }));
    this.#block.push({ kind: 'loop', result, ...bounds, body: inside });
  }

  barrier(): void {
    this.#block.push({ kind: 'barrier' });
  }

  shuffle<T extends ElementType>(size: ClusterSize, x: Value<T>, lane: Operand<'u32'>): Value<T> {
    const of = [x.number, this.#value('u32', lane).number] as const;
    return this.make(x.type, (result) => ({ kind: 'shuffle', result, size, of }));
  }

  shuffleXor<T extends ElementType>(x: Value<T>, mask: 1 | 2 | 4 | 8 | 16): Value<T> {
    return this.shuffle((2 * mask) as ClusterSize, x, this.xor(this.itemIndex(), mask));
  }

  reduce<T extends ElementType>(
    size: ClusterSize,
    x: Value<T>,
    join: (x: Value<T>, y: Value<T>) => Value<T>,
  ): Value<T> {
    const masks = ([16, 8, 4, 2, 1] as const).filter((mask) => mask < size);
    return masks.reduce((joined, mask) => join(joined, this.shuffleXor(joined, mask)), x);
  }

  /** Of the work-item among those of its group, along x first. */
  itemIndex(): Value<'u32'> {
    const [x = 1, y = 1, z = 1] = this.#workgroup;
    if (y * z === 1) return this.item();
    const row = z === 1 ? this.item(1) : this.add(this.item(1), this.multiply(this.item(2), y));
    return this.add(this.item(), this.multiply(row, x));
  }

  /** Writes down what has no result. */
  write(instruction: Instruction): void {
    this.#block.push(instruction);
  }

  /** Writes down what has one. */
  make<T extends ValueType>(
    type: T,
    instruction: (result: KernelValue) => Instruction,
  ): Value<T> {
    const number = this.#made;
    this.#made += 1;
    this.#block.push(instruction(number));
    return { type, number };
  }

  #inside(write: () => void): readonly Instruction[] {
    const outer = this.#block;
    this.#block = [];
    write();
    const inside = this.#block;
    this.#block = outer;
    return inside;
  }

  #value<T extends ValueType>(type: T, operand: Operand<T> | number | boolean): Value<T> {
    if (typeof operand === 'object') return operand;
    // Plain numbers stand for scalars alone.
    return this.constant(type as ScalarType, operand) as Value<ValueType> as Value<T>;
  }

  /** The type of the operand that has one, and both as values of it. */
  #alike<T extends ValueType>(
    x: Operand<T>,
    y: Operand<T>,
  ): readonly [T, KernelValue, KernelValue] {
    const type = typeof x === 'object' ? x.type : typeof y === 'object' ? y.type : undefined;
    if (type === undefined) {
      throw new GpuError('GPU_KERNEL_INVALID', `${String(x)} and ${String(y)} have no type: one ` +
        'of two operands is a value');
    }
    return [type, this.#value(type, x).number, this.#value(type, y).number];
  }

  #two<T extends ValueType>(kind: BinaryOperator): Two<T> {
    return <U extends T>(x: Operand<U>, y: Operand<U>): Value<U> => {
      const [type, a, b] = this.#alike(x, y);
      return this.make(type, (result) => ({ kind, result, of: [a, b] }));
    };
  }

  #comparison<T extends ScalarType>(kind: Comparison): Compare<T> {
    return <U extends T>(x: Operand<U>, y: Operand<U>): Value<'bool'> => {
      const [, a, b] = this.#alike(x, y);
      return this.make('bool', (result) => ({ kind, result, of: [a, b] }));
    };
  }

  #ofReal(kind: UnaryOperator): OfReal {
    return <T extends 'f32' | 'f16'>(x: Operand<T>): Value<T> => {
      // Plain numbers stand for f32 alone.
      const { type, number } = typeof x === 'object' ? x : this.#value('f32' as T, x);
      return this.make(type, (result) => ({ kind, result, of: [number] }));
    };
  }
}
