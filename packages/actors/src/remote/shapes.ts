import type { BehaviourDirectory } from '../behaviour-directory.js';
import type { BehaviourShape } from '../behaviour-shape.js';

/** The shapes of behaviours, read once. */
export class Shapes {
  readonly #directory: BehaviourDirectory;
  readonly #known = new Map<number, BehaviourShape | undefined>();

  constructor(directory: BehaviourDirectory) {
    this.#directory = directory;
  }

  /** Undefined for a behaviour that cannot be reached from other nodes. */
  of(behaviour: number): BehaviourShape | undefined {
    const known = this.#known.get(behaviour);
    if (known !== undefined || this.#known.has(behaviour)) return known;
    const shape = this.#directory.shapeAt(behaviour);
    this.#known.set(behaviour, shape);
    return shape;
  }
}
