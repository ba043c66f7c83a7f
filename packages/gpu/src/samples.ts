import type { Shape } from './contract.js';
import { mismatch } from './operand-check.js';
import { formatShape } from './shape.js';

/** Which rows of a value are those of which sample of the batch, for gradients shard by shard. */

/** @throws GpuError GPU_SHAPE_MISMATCH */
export function checkEdges(edges: readonly number[]): void {
  const ascends = edges.every((edge, at) => Number.isInteger(edge) && edge >= (edges[at - 1] ?? 0));
  if (edges.length >= 2 && edges[0] === 0 && ascends) return;
  mismatch(`gradients: edges ${formatShape(edges)} are not two or more whole numbers that ascend ` +
    'from 0 to the samples of the batch');
}

/** Whether the first axis has as many rows for every sample of the batch. */
export function isOfSamples([rows = 1]: Shape, edges: readonly number[]): boolean {
  const batch = edges.at(-1) ?? 0;
  return batch === 0 ? rows === 0 : rows % batch === 0;
}

/**
 * Whether rows of a value that is read as another shape are still those of their samples: samples
 * may become one row, as for a loss of them all, but what is in it no samples again.
 */
export function areSamplesApart(from: Shape, to: Shape, edges: readonly number[]): boolean {
  return isOfSamples(from, edges) || !isOfSamples(to, edges);
}

/** Edges over `rows`, of which each sample of the batch has as many; one shard has all. */
export function rowEdges(edges: readonly number[], rows: number): readonly number[] {
  if (edges.length === 2) return [0, rows];
  const batch = edges.at(-1) ?? 0;
  return edges.map((edge) => (batch === 0 ? 0 : (edge * rows) / batch));
}
