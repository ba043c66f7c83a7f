import type { Pooling, PoolOp, Program, ValueId } from './contract.js';
import { windowFields } from './windows.js';

/** All that kernels need to know of a pooling or its gradient, beside where the values lie. */
export interface PoolSize extends Pooling {
  readonly isGradient: boolean;
  /** Of the images. */
  readonly batch: number;
  readonly height: number;
  readonly width: number;
  readonly channels: number;
  /** Windows of an image. */
  readonly rows: number;
  readonly columns: number;
  /** Places of a window. */
  readonly area: number;
}

/** The values of (B,H,W,C) and of (B,H',W',C). */
export function poolSides(op: PoolOp): readonly [images: ValueId, pooled: ValueId] {
  return op.kind === 'pool2d' ? [op.image, op.out] : [op.out, op.gradient];
}

/** @param program valid. */
export function poolSize({ values }: Program, op: PoolOp): PoolSize {
  const [images, pooled] = poolSides(op);
  const [batch = 0, height = 0, width = 0, channels = 0] = values[images]?.shape ?? [];
  const [, rows = 0, columns = 0] = values[pooled]?.shape ?? [];
  const sizes = { batch, height, width, channels, rows, columns, area: op.size[0] * op.size[1] };
  return { ...windowFields(op), ...sizes, how: op.how, isGradient: op.kind === 'pool2dGradient' };
}
