import type { Defined, Span } from './defined-gradient.js';
import type { Tensor } from './tensor.js';

/** Operations [from, to) of a tape that are undone together; others read `result` alone. */
export type Group = Defined | Checkpoint;

/** Operations that are recorded again before they are undone, so that nothing waits for that. */
export interface Checkpoint extends Span {
  /** @throws GpuError GPU_PROGRAM_INVALID if they are not the same. */
  readonly again: () => Tensor;
  /** Operations of users among them, which are no groups until they are recorded again. */
  readonly defined: readonly Defined[];
}

/** Operations of users that are within no other such, in checkpoints or not. */
export function definedIn(groups: readonly Group[]): readonly Defined[] {
  return groups.flatMap((group) => ('again' in group ? group.defined : [group]));
}

/**
 * The span that has operation `index`, found by bisection.
 * @param spans in the order in which they were recorded, none within another.
 */
export function spanAt<Kind extends Pick<Span, 'from' | 'to'>>(
  spans: readonly Kind[],
  index: number,
): Kind | undefined {
  let [low, high] = [0, spans.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    const span = spans[middle] as Kind; // in range
    if (index < span.from) high = middle;
    else if (index >= span.to) low = middle + 1;
    else return span;
  }
  return undefined;
}

/** The outermost operation of users that has operation `index`, in a checkpoint or not. */
export function definedAt(groups: readonly Group[], index: number): Defined | undefined {
  const group = spanAt(groups, index);
  return group !== undefined && 'again' in group ? spanAt(group.defined, index) : group;
}
