import type {
  Instruction, Kernel, KernelValue, NumberType, ScalarType,
} from '../contract/kernel.js';
import { GpuError } from '../errors.js';
import { functionName } from './c-text.js';
import { checkKernel, itemsOf } from './check.js';
import { withInner } from './instructions.js';
import { portable, shufflesIn } from './portable.js';
import { SpirvBindings } from './spirv-bindings.js';
import type { LooseInstruction } from './spirv-doubles.js';
import { writeInDoubles } from './spirv-doubles.js';
import type { Id } from './spirv-module.js';
import { SpirvModule, textOperands } from './spirv-module.js';
import { writeConversion, writeOperator } from './spirv-operators.js';
import { SpirvSubgroups } from './spirv-subgroups.js';
import * as spirv from './spirv-words.js';
import { GLSL, OP, STORAGE } from './spirv-words.js';

/**
 * Kernels in SPIR-V, as Vulkan takes it (KERNELS-K6), written from their instructions directly.
 * SpirvBindings says where a kernel finds what a launch gives it.
 */

/** What a kernel's text depends on. */
export interface SpirvDevice {
  /** Capabilities of SPIR-V that the device has, by name. */
  readonly features: readonly string[];
  /**
   * Those that it rounds correctly; the others are computed in f64. 'zero' is a constant f32 that
   * its compiler takes for what it is: x + 0 is not x, nor is x · 0 always 0. 'f16' stands for all
   * of its instructions, which are computed in f32 otherwise. 'subnormal' are such f32, for which
   * no text makes up.
   */
  readonly exact: readonly (LooseInstruction | 'zero' | 'f16' | 'subnormal')[];
  /** That of its limits. Pipelines of kernels that shuffle ask for full subgroups. */
  readonly subgroupSize?: number | undefined;
}

/**
 * @throws GpuError GPU_KERNEL_INVALID, or GPU_KERNEL_REFUSED for an instruction that is not exact
 *   on a device without f64
 */
export function writeSpirv(kernel: Kernel, device: SpirvDevice): Uint32Array {
  return new SpirvWriter(kernel, device).words();
}

type Of<Kind extends Instruction['kind']> = Extract<Instruction, { readonly kind: Kind }>;
type Valued = Exclude<
  Extract<Instruction, { readonly result: KernelValue }>,
  { readonly kind: 'variable' | 'loop' | 'splat' | 'element' }
>;
type Operation = Exclude<
  Extract<Valued, { readonly of: readonly KernelValue[] }>,
  { readonly kind: 'shuffle' }
>;

const ROUNDED = Object.freeze({ squareRoot: GLSL.Sqrt, fma: GLSL.Fma });

class SpirvWriter {
  readonly #kernel: Kernel;
  readonly #device: SpirvDevice;
  readonly #types: readonly ScalarType[];
  readonly #module = new SpirvModule();
  readonly #bindings: SpirvBindings;
  /** Of a kernel that shuffles in them. */
  readonly #subgroups: SpirvSubgroups | undefined;
  readonly #ids = new Map<KernelValue, Id>();
  /** Constants, and what a compiler computes of them alone. */
  readonly #folded = new Set<KernelValue>();
  readonly #glsl = this.#module.id();
  readonly #entry = this.#module.id();
  readonly #start = this.#module.id();
  /** Label of the block that is being written. */
  #label = this.#start;

  constructor(kernel: Kernel, device: SpirvDevice) {
    const { subgroupSize = 1 } = device;
    const shuffles = shufflesIn(subgroupSize, kernel);
    const hasHalves = device.features.includes('Float16') && device.exact.includes('f16');
    this.#kernel = portable(kernel, { hasVectors: false, hasHalves, shuffles });
    this.#device = device;
    this.#types = checkKernel(this.#kernel) as readonly ScalarType[]; // vectors are gone
    this.#bindings = new SpirvBindings(this.#module, this.#kernel);
    if (withInner(this.#kernel.body).some(({ kind }) => kind === 'shuffle')) {
      this.#subgroups = new SpirvSubgroups(this.#module, kernel.workgroup, subgroupSize);
    }
  }

  words(): Uint32Array {
    this.#declare();
    this.#block(this.#kernel.body);
    return this.#module.words(this.#entry, this.#start);
  }

  #declare(): void {
    const { name, workgroup } = this.#kernel;
    const module = this.#module;
    const { features } = this.#device;
    const controls = spirv.FLOAT_CONTROLS.filter((control) => features.includes(control.name));
    module.require(spirv.CAPABILITY_SHADER);
    module.require(spirv.CAPABILITY_ADDRESSES);
    for (const { capability } of controls) module.require(capability);
    if (controls.length > 0) {
      module.declare(OP.Extension, ...textOperands('SPV_KHR_float_controls'));
    }
    module.declare(OP.Extension, ...textOperands('SPV_KHR_physical_storage_buffer'));
    module.declare(OP.ExtInstImport, this.#glsl, ...textOperands('GLSL.std.450'));
    module.declare(OP.MemoryModel, spirv.ADDRESSING_PHYSICAL64, spirv.MEMORY_GLSL450);
    const inputs = [...this.#bindings.inputs, ...(this.#subgroups?.inputs ?? [])];
    const called = [...textOperands(functionName(name)), ...inputs];
    module.declare(OP.EntryPoint, spirv.MODEL_GL_COMPUTE, this.#entry, ...called);
    const size = this.#subgroups === undefined ? workgroup : [itemsOf(this.#kernel), 1, 1];
    module.declare(OP.ExecutionMode, this.#entry, spirv.MODE_LOCAL_SIZE, ...size);
    for (const { mode } of controls) module.declare(OP.ExecutionMode, this.#entry, mode, 32);
  }

  #block(body: readonly Instruction[]): void {
    for (const instruction of body) this.#instruction(instruction);
  }

  #instruction(instruction: Instruction): void {
    const module = this.#module;
    switch (instruction.kind) {
      case 'store': {
        const at = this.#bindings.element(instruction.memory, this.#id(instruction.index));
        const access = this.#bindings.access(instruction.memory);
        return module.emit(OP.Store, at, this.#id(instruction.value), ...access);
      }
      case 'variable': {
        const type = module.type(this.#typeOf(instruction.result));
        const id = module.variable(STORAGE.Function, type);
        module.emit(OP.Store, id, this.#id(instruction.initial));
        this.#ids.set(instruction.result, id);
        return;
      }
      case 'set':
        return module.emit(OP.Store, this.#id(instruction.variable), this.#id(instruction.value));
      case 'if':
        return this.#if(instruction);
      case 'loop':
        return this.#loop(instruction);
      case 'splat':
      case 'element':
        throw new Error(`${instruction.kind} in a portable kernel`);
      case 'barrier': {
        const scope = module.word('u32', spirv.SCOPE_WORKGROUP);
        const semantics = module.word('u32', spirv.SEMANTICS_BARRIER);
        return module.emit(OP.ControlBarrier, scope, scope, semantics);
      }
      default:
        this.#ids.set(instruction.result, this.#value(instruction));
    }
  }

  #value(instruction: Valued): Id {
    const module = this.#module;
    switch (instruction.kind) {
      case 'constant':
        this.#folded.add(instruction.result);
        return this.#constant(this.#typeOf(instruction.result), instruction.value);
      case 'uniform': {
        const bits = this.#bindings.uniform(instruction.index);
        const type = this.#kernel.uniforms[instruction.index]?.type ?? 'u32';
        return writeConversion(module, 'bits', 'u32', type, bits);
      }
      case 'place':
        return (instruction.of === 'item' ? this.#subgroups?.place(instruction.axis) : undefined) ??
          this.#bindings.place(instruction.of, instruction.axis);
      case 'shuffle': {
        const [x, lane] = instruction.of;
        const type = module.type(this.#typeOf(x));
        if (this.#subgroups === undefined) throw new Error('no subgroups to shuffle in');
        return this.#subgroups.shuffle(type, instruction.size, this.#id(x), this.#id(lane));
      }
      case 'load': {
        const at = this.#bindings.element(instruction.memory, this.#id(instruction.index));
        const access = this.#bindings.access(instruction.memory);
        return module.make(OP.Load, module.type(this.#typeOf(instruction.result)), at, ...access);
      }
      case 'atomic': {
        const at = this.#bindings.element(instruction.memory, this.#id(instruction.index));
        // Of no order with other memory, which barriers give.
        const [scope, relaxed] = [spirv.SCOPE_DEVICE, 0].map((word) => module.word('u32', word));
        return module.make(ATOMICS[instruction.operator], module.type('u32'), at, scope as Id,
          relaxed as Id, this.#id(instruction.value));
      }
      case 'get': {
        const type = module.type(this.#typeOf(instruction.result));
        return module.make(OP.Load, type, this.#id(instruction.variable));
      }
      default:
        return this.#hidden(instruction, this.#operation(instruction));
    }
  }

  /** What is computed of constants may be a zero too, which the compiler must not know. */
  #hidden({ result, of }: Operation, id: Id): Id {
    if (this.#device.exact.includes('zero')) return id;
    if (!of.every((value) => this.#folded.has(value))) return id;
    const [module, type] = [this.#module, this.#typeOf(result)];
    if (type !== 'f32' && type !== 'f16') {
      this.#folded.add(result);
      return id;
    }
    const bits = writeConversion(module, 'bits', type, 'u32', id);
    const same = writeOperator(module, 'or', 'u32', bits, this.#bindings.zero());
    return writeConversion(module, 'bits', 'u32', type, same);
  }

  #operation(instruction: Operation): Id {
    const module = this.#module;
    const type = module.type(this.#typeOf(instruction.result));
    const of = instruction.of.map((value) => this.#id(value));
    switch (instruction.kind) {
      case 'select':
        return module.make(OP.Select, type, ...of);
      case 'not':
        return module.make(OP.LogicalNot, type, ...of);
      case 'negate':
        return module.make(OP.FNegate, type, ...of);
      case 'floor':
        return module.make(OP.ExtInst, type, this.#glsl, GLSL.Floor, ...of);
      case 'absolute':
        return module.make(OP.ExtInst, type, this.#glsl, GLSL.FAbs, ...of);
      case 'squareRoot':
      case 'fma':
        return (type === module.type('f32') ? this.#loose(instruction.kind, of) : undefined) ??
          module.make(OP.ExtInst, type, this.#glsl, ROUNDED[instruction.kind], ...of);
      case 'convert':
      case 'bits': {
        const from = this.#typeOf(instruction.of[0]);
        const to = this.#typeOf(instruction.result) as NumberType; // of numbers
        return writeConversion(module, instruction.kind, from, to, this.#id(instruction.of[0]));
      }
      default: {
        const [x, y] = instruction.of;
        const { kind } = instruction;
        const from = this.#typeOf(x);
        const quotient = kind === 'divide' && from === 'f32' ? this.#loose(kind, of) : undefined;
        return quotient ?? writeOperator(module, kind, from, this.#id(x), this.#id(y));
      }
    }
  }

  /** In f64, if the device does not round it correctly by itself. */
  #loose(kind: LooseInstruction, of: readonly Id[]): Id | undefined {
    const { exact, features } = this.#device;
    if (exact.includes(kind)) return undefined;
    if (features.includes('Float64')) return writeInDoubles(this.#module, this.#glsl, kind, of);
    throw new GpuError('GPU_KERNEL_REFUSED', `kernel ${this.#kernel.name}: this device does not ` +
      `round ${kind} correctly, and has no f64 to do it in`);
  }

  #if({ condition, then, otherwise }: Of<'if'>): void {
    const module = this.#module;
    const [yes, no, after] = [module.id(), module.id(), module.id()];
    module.emit(OP.SelectionMerge, after, 0);
    module.emit(OP.BranchConditional, this.#id(condition), yes, no);
    for (const [label, body] of [[yes, then], [no, otherwise]] as const) {
      this.#open(label);
      this.#block(body);
      module.emit(OP.Branch, after);
    }
    this.#open(after);
  }

  #loop({ result, from, to, step, body }: Of<'loop'>): void {
    const module = this.#module;
    const u32 = module.type('u32');
    const [test, inside, next, after] = [module.id(), module.id(), module.id(), module.id()];
    const [head, following] = [module.id(), module.id()];
    const before = this.#label;
    module.emit(OP.Branch, head);
    this.#open(head);
    const index = module.make(OP.Phi, u32, this.#id(from), before, following, next);
    this.#ids.set(result, index);
    module.emit(OP.LoopMerge, after, next, 0);
    module.emit(OP.Branch, test);
    this.#open(test);
    const isInside = module.make(OP.ULessThan, module.type('bool'), index, this.#id(to));
    module.emit(OP.BranchConditional, isInside, inside, after);
    this.#open(inside);
    this.#block(body);
    module.emit(OP.Branch, next);
    this.#open(next);
    module.emit(OP.IAdd, u32, following, index, this.#id(step));
    module.emit(OP.Branch, head);
    this.#open(after);
  }

  #open(label: Id): void {
    this.#module.emit(OP.Label, label);
    this.#label = label;
  }

  #constant(type: ScalarType, value: number): Id {
    if (type === 'bool') return this.#module.bool(value !== 0);
    if (type === 'f16') {
      return writeConversion(this.#module, 'convert', 'f32', type, this.#constant('f32', value));
    }
    if (type !== 'f32') return this.#module.word(type, value >>> 0);
    if (value === 0 && !this.#device.exact.includes('zero')) {
      return writeConversion(this.#module, 'bits', 'u32', 'f32', this.#bindings.zero());
    }
    reals[0] = value;
    return this.#module.word('f32', words[0] ?? 0);
  }

  #id(value: KernelValue): Id {
    const id = this.#ids.get(value);
    if (id === undefined) throw new Error(`value ${value} is not written`);
    return id;
  }

  #typeOf(value: KernelValue): ScalarType {
    const type = this.#types[value];
    if (type === undefined) throw new Error(`value ${value} has no type`);
    return type;
  }
}

const ATOMICS = { add: OP.AtomicIAdd, minimum: OP.AtomicUMin, maximum: OP.AtomicUMax } as const;

const words = new Uint32Array(1);
const reals = new Float32Array(words.buffer);
