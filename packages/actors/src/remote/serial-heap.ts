/** Items by serial, the lowest first: a leftist heap (Knuth, TAOCP 5.2.3). */

/** An item in a heap. */
export interface Ranked<T> {
  readonly item: T;
  readonly serial: number;
}

interface Node<T> extends Ranked<T> {
  left: Node<T> | undefined;
  right: Node<T> | undefined;
  /** Length of the path to the right. */
  distance: number;
}

/** See the file's header. */
export class SerialHeap<T> {
  #root: Node<T> | undefined;

  get top(): Ranked<T> | undefined {
    return this.#root;
  }

  /** The serial that would be on top after a pop; Infinity if none. */
  get secondSerial(): number {
    return Math.min(this.#root?.left?.serial ?? Infinity, this.#root?.right?.serial ?? Infinity);
  }

  push(item: T, serial: number): void {
    this.#root = meld(this.#root, { item, serial, left: undefined, right: undefined, distance: 1 });
  }

  pop(): void {
    this.#root = meld(this.#root?.left, this.#root?.right);
  }
}

function meld<T>(one: Node<T> | undefined, other: Node<T> | undefined): Node<T> | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  if (other.serial < one.serial) return meld(other, one);
  one.right = meld(one.right, other);
  if (distanceOf(one.left) < distanceOf(one.right)) [one.left, one.right] = [one.right, one.left];
  one.distance = distanceOf(one.right) + 1;
  return one;
}

function distanceOf<T>(node: Node<T> | undefined): number {
  return node?.distance ?? 0;
}
