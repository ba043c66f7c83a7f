import type { Windows } from './convolution.js';
import type { ValueId } from './program.js';

/** What is taken of each channel of which windows. */
export interface Pooling extends Windows {
  readonly how: 'max' | 'average';
}

/** Pooling and its gradient. Their padding is below the size of a window. */
export type PoolOp =
  /**
   * out(B,H',W',C) = for each window and channel the largest of the image's own elements, as in
   * `reduce`; or the sum of all size₀ · size₁ numbers, row by row in the 16-lane order, divided by
   * that count.
   */
  | ({ readonly kind: 'pool2d'; readonly image: ValueId; readonly out: ValueId } & Pooling)
  /**
   * out(B,H,W,C) is zeros, to which window after window a share of g, its number of
   * gradient(B,H',W',C), is added in each of its places. Of an average that is g / (size₀ · size₁).
   * Of 'max', which alone has `image`, it is e · (g / Σ e): e is 1 where the element equals the
   * largest, else 0, and the sum is a chain. So a window with a NaN gives NaN to all its places.
   */
  | ({
      readonly kind: 'pool2dGradient';
      readonly gradient: ValueId;
      readonly image?: ValueId;
      readonly out: ValueId;
    } & Pooling);
