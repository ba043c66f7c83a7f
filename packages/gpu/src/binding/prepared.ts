import type { Executable, Program, Slot, ValueId } from '../contract.js';
import { GpuError } from '../errors.js';
import { Binding } from './binding.js';
import { placeTemporaries } from './placement.js';
import type { Place, Runner, Taken } from './runner.js';
import type { SlotTable } from './slots.js';

/** What a prepared program needs of the backend that made it. */
export interface PreparedOwner<M extends Place> {
  /** Memory for the temporaries; never called for a program without any. */
  take(sizeBytes: number): Taken<M>;
  /** Called once, when the program is released. */
  forget(): void;
}

/** Training alternates between two generations of parameters, times its buffers for batches. */
export const BINDINGS_KEPT = 8;

/** A compiled program: its temporaries' memory, and its bindings: one unless its runner forks. */
export class Prepared<M extends Place> implements Executable {
  readonly program: Program;
  readonly temporaryBytes: number;
  readonly #owner: PreparedOwner<M>;
  readonly #temporaries: Taken<M> | undefined;
  readonly #offsets: ReadonlyMap<ValueId, number>;
  /** From the longest unused on; never empty. */
  readonly #bindings: Binding<M>[] = [];
  #released = false;

  /** @param program validated. */
  constructor(program: Program, runner: Runner<M>, owner: PreparedOwner<M>) {
    this.program = program;
    this.#owner = owner;
    const { sizeBytes, offsets } = placeTemporaries(program);
    this.temporaryBytes = sizeBytes;
    this.#offsets = offsets;
    // Temporaries without elements lie somewhere too.
    if (offsets.size > 0) this.#temporaries = owner.take(Math.max(sizeBytes, 4));
    this.#add(runner);
  }

  /** @throws GpuError GPU_STALE_SLOT or GPU_SHAPE_MISMATCH before anything runs; as `Runner.run` */
  launch(bindings: readonly Slot[], slots: SlotTable<M>): void {
    const kept = this.#bindings;
    const known = kept.find((binding) => binding.accepts(bindings));
    const binding = known ?? this.#spare();
    if (binding !== kept.at(-1)) kept.push(...kept.splice(kept.indexOf(binding), 1));
    if (known === undefined || !known.isChecked(slots)) binding.bind(bindings, slots);
    binding.runner.run();
  }

  release(): void {
    if (this.#released) throw new GpuError('GPU_STALE_SLOT', 'the executable was released before');
    this.#released = true;
    this.#owner.forget();
    for (const { runner } of this.#bindings) runner.release?.();
    this.#temporaries?.giveBack();
  }

  /** A new binding where there may be one more, else the longest unused. */
  #spare(): Binding<M> {
    const oldest = this.#bindings[0] as Binding<M>; // never empty
    const fork = this.#bindings.length < BINDINGS_KEPT ? oldest.runner.fork?.() : undefined;
    return fork === undefined ? oldest : this.#add(fork);
  }

  #add(runner: Runner<M>): Binding<M> {
    const binding = new Binding(this.program, runner);
    const memory = this.#temporaries?.memory;
    if (memory !== undefined) for (const [id, at] of this.#offsets) binding.place(id, memory, at);
    this.#bindings.push(binding);
    return binding;
  }
}
