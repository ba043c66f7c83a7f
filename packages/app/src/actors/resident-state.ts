/**
 * Parameters and optimiser state that stay on a device between steps, and their copies from and to
 * the store (decision 0016).
 *
 * RESIDENT-1: work on the device starts from the committed step. Unless this object has left that
 *   step in the context of now, it is copied there first.
 * RESIDENT-2: steps are committed by copying their result into the spare generation, and only if
 *   one context has held the state all along.
 */
import { resultOf } from '@ganglion/actors/devices';
import type { Answer, CopyRequest, ResidentBuffer } from '@ganglion/actors/devices';
import type { Block } from '@ganglion/memory';

import type { Binding } from '../store/bindings.js';
import type { GenerationBlocks, Generations } from '../store/memory-plan.js';
import { blocksOf, DEVICE_ARENA } from '../store/memory-plan.js';
import type { Store } from '../store/store.js';

/** What copying needs of a ref to a kernel actor. */
export interface CopyPeer {
  readonly incarnation: number;
  readonly ask: Record<'write' | 'read', (request: CopyRequest) => Promise<Answer<void>>>;
}

/** A kernel actor came back without its programs and buffers. */
export class ContextLost extends Error {
  override readonly message = 'a kernel actor has lost its context';
}

/** A binding as a kernel actor takes it. */
export function placeOf(binding: Binding): Binding | ResidentBuffer {
  return binding?.arena === DEVICE_ARENA ? bufferOf(binding) : binding;
}

/** See the file's header. Once `isCurrent` is false nothing more is sent or committed. */
export class ResidentState {
  readonly #store: Store;
  readonly #generations: Generations;
  /** Of the kernel actor that the state was copied to. */
  #incarnation = 0;
  /** The committed step that the device holds; `undefined` from when steps begin to change it. */
  #step: number | undefined;

  /** @param generations on the device, by the lowest bit of the steps taken */
  constructor(store: Store, generations: Generations) {
    this.#store = store;
    this.#generations = generations;
  }

  /** RESIDENT-1. The kernel actor has its programs. @throws ContextLost */
  async restore(kernel: CopyPeer, isCurrent: () => boolean): Promise<void> {
    const step = this.#store.committed;
    if (this.#step === step && this.#incarnation === kernel.incarnation) return;
    this.#step = undefined;
    this.#incarnation = kernel.incarnation;
    await this.#copy(kernel, 'write', step, this.#store.generationOf(step), isCurrent);
    this.#step = step;
  }

  /** Called before each step. @throws ContextLost */
  beginStep(kernel: CopyPeer): void {
    this.#step = undefined;
    this.#checkContext(kernel);
  }

  /** RESIDENT-2, for the steps after `from` up to `to`. @throws ContextLost */
  async commit(
    kernel: CopyPeer,
    from: number,
    to: number,
    isCurrent: () => boolean,
  ): Promise<void> {
    await this.#copy(kernel, 'read', to, this.#store.spare, isCurrent);
    if (!isCurrent()) return;
    this.#store.commitSpare(from, to);
    this.#step = to;
  }

  async #copy(
    kernel: CopyPeer,
    direction: 'write' | 'read',
    step: number,
    host: GenerationBlocks,
    isCurrent: () => boolean,
  ): Promise<void> {
    const buffers = blocksOf(this.#generations[step % 2 === 0 ? 0 : 1]).map(bufferOf);
    for (const [index, block] of blocksOf(host).entries()) {
      if (!isCurrent()) return;
      const buffer = buffers[index] as ResidentBuffer; // all generations are alike
      const answer = await kernel.ask[direction]({ buffer, block });
      if ('refused' in answer && answer.refused.code === 'GPU_STALE_SLOT') throw new ContextLost();
      resultOf(answer);
    }
    this.#checkContext(kernel);
  }

  #checkContext({ incarnation }: CopyPeer): void {
    if (incarnation !== this.#incarnation) throw new ContextLost();
  }
}

function bufferOf({ offset, sizeBytes }: Block): ResidentBuffer {
  return { resident: offset, sizeBytes };
}
