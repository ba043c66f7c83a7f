/** Lanes of a sum (NUMERICS-N2): element i goes to lane i % LANES. */
export const LANES = 16;

/**
 * The tree that ends a sum of `count` terms, in order. Lanes that no term reaches are left out:
 * they are +0, which changes no other, as none is −0.
 */
export function laneAdditions(count: number): readonly Readonly<Record<'to' | 'from', number>>[] {
  return [8, 4, 2, 1]
    .flatMap((width) => Array.from({ length: width }, (_, to) => ({ to, from: to + width })))
    .filter(({ from }) => from < count);
}
