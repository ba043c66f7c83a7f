import type { Instruction, Kernel, KernelMemory } from '../contract/kernel.js';
import { ELEMENT_BYTES } from './launch-check.js';
import type { Id, SpirvModule } from './spirv-module.js';
import { ACCESS_ALIGNED, BUILT_IN, DECORATION, OP, STORAGE } from './spirv-words.js';

/**
 * What a kernel in SPIR-V reads and writes outside its function.
 *
 * One uniform buffer of words is bound, in descriptor set 0: the address of each device memory, its
 * lower half first, then a 0, then the uniforms.
 */

interface Memory {
  /** To all of its elements: a variable, or what is made of an address. */
  readonly pointer: Id;
  readonly of: KernelMemory;
}

export class SpirvBindings {
  readonly #module: SpirvModule;
  readonly #uniforms: Id;
  readonly #places: Readonly<Record<'item' | 'group', Id>>;
  readonly #memories: readonly Memory[];
  readonly #buffers: number;

  /** The function of `module` has to be empty: it begins with what is made here. */
  constructor(module: SpirvModule, kernel: Kernel) {
    this.#module = module;
    const { body, memories, uniforms } = kernel;
    this.#buffers = memories.filter(({ space }) => space === 'device').length;
    this.#uniforms = this.#declareUniforms(2 * this.#buffers + 1 + uniforms.length);
    this.#places = {
      item: this.#declarePlace(BUILT_IN.LocalInvocationId),
      group: this.#declarePlace(BUILT_IN.WorkgroupId),
    };
    const isShared = hasBarrier(body);
    let bound = 0;
    this.#memories = memories.map((of) => {
      if (of.space === 'workgroup') {
        const array = module.array(of.type, of.length);
        return { of, pointer: module.variable(STORAGE.Workgroup, array) };
      }
      bound += 1;
      return { of, pointer: this.#address(bound - 1, this.#blockOf(of, isShared)) };
    });
  }

  /** Variables that the entry point names. */
  get inputs(): readonly Id[] {
    return [this.#places.item, this.#places.group];
  }

  /** A pointer to an element of memory. */
  element(memory: number, index: Id): Id {
    const found = this.#memories[memory];
    if (found === undefined) throw new Error(`no memory ${memory}`);
    const module = this.#module;
    const { of, pointer } = found;
    const type = module.type(of.type);
    if (of.space === 'workgroup') {
      return module.make(OP.AccessChain, module.pointer(STORAGE.Workgroup, type), pointer, index);
    }
    const element = module.pointer(STORAGE.PhysicalStorageBuffer, type);
    return module.make(OP.AccessChain, element, pointer, module.word('u32', 0), index);
  }

  /** What a load or store says of a pointer to an element. */
  access(memory: number): readonly number[] {
    return this.#memories[memory]?.of.space === 'workgroup' ? [] : [ACCESS_ALIGNED, ELEMENT_BYTES];
  }

  /** The bits of a uniform, as u32. */
  uniform(index: number): Id {
    return this.#word(2 * this.#buffers + 1 + index);
  }

  /** A u32 that is 0, which no compiler knows. */
  zero(): Id {
    return this.#word(2 * this.#buffers);
  }

  place(of: 'item' | 'group', axis: number): Id {
    const module = this.#module;
    const pointer = module.pointer(STORAGE.Input, module.type('u32'));
    const at = module.make(OP.AccessChain, pointer, this.#places[of], module.word('u32', axis));
    return module.make(OP.Load, module.type('u32'), at);
  }

  #word(index: number): Id {
    const module = this.#module;
    const pointer = module.pointer(STORAGE.Uniform, module.type('u32'));
    const path = [0, Math.floor(index / 4), index % 4].map((step) => module.word('u32', step));
    const at = module.make(OP.AccessChain, pointer, this.#uniforms, ...path);
    return module.make(OP.Load, module.type('u32'), at);
  }

  /** The pointer to a device memory, of its number among them. */
  #address(number: number, block: Id): Id {
    const module = this.#module;
    const halves = [0, 1].map((half) => this.#word(2 * number + half));
    const address = module.make(OP.CompositeConstruct, module.halves(), ...halves);
    return module.make(OP.Bitcast, module.pointer(STORAGE.PhysicalStorageBuffer, block), address);
  }

  #blockOf({ access, type }: KernelMemory & { readonly space: 'device' }, isShared: boolean): Id {
    // Without it, a barrier need not show a store to others of the group, or order it with theirs.
    const stored = isShared ? [DECORATION.Coherent] : [];
    const decorations = {
      read: [DECORATION.NonWritable],
      write: [DECORATION.NonReadable, ...stored],
      readWrite: stored,
    }[access];
    return this.#module.block(this.#module.elements(type), ...decorations);
  }

  #declareUniforms(words: number): Id {
    const block = this.#module.block(this.#module.vectors(Math.ceil(words / 4)));
    const id = this.#module.variable(STORAGE.Uniform, block);
    this.#module.decorate(id, DECORATION.DescriptorSet, 0);
    this.#module.decorate(id, DECORATION.Binding, 0);
    return id;
  }

  #declarePlace(builtIn: number): Id {
    const id = this.#module.variable(STORAGE.Input, this.#module.place());
    this.#module.decorate(id, DECORATION.BuiltIn, builtIn);
    return id;
  }
}

function hasBarrier(body: readonly Instruction[]): boolean {
  return body.some((instruction) => {
    if (instruction.kind === 'if') {
      return hasBarrier(instruction.then) || hasBarrier(instruction.otherwise);
    }
    return instruction.kind === 'barrier' ||
      (instruction.kind === 'loop' && hasBarrier(instruction.body));
  });
}
