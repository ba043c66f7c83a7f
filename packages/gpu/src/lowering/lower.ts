import type { Op, Program } from '../contract.js';
import type { Tuning } from '../contract/tuning.js';
import { isIdle } from '../idle-op.js';
import { lowerAttention } from './attention.js';
import { lowerCast, widened } from './casts.js';
import {
  lowerConvolution, lowerFilterGradient, lowerImageGradient,
} from './convolutions.js';
import { lowerArgmax, lowerCrossEntropy, lowerScatter } from './labels.js';
import { lowerMap } from './maps.js';
import { lowerConcat, lowerGather, lowerPack, lowerView } from './moves.js';
import { lowerPool, lowerPoolGradient } from './pools.js';
import { lowerBatchMatmul, lowerMatmul, lowerShardMatmul } from './products.js';
import { lowerRows } from './rows.js';
import { lowerColumnSum } from './shards.js';
import type { Lowered, Schedule } from './step.js';
import { Lowering } from './step.js';
import { lowerUniform } from './uniforms.js';
import { lowerUpdate } from './updates.js';
import { lowerViewGradient } from './view-gradients.js';

/** Programs as launches of kernels (KERNELS-K1). */

type Lower = (to: Lowering, op: never, index: number) => void;

const LOWERED: Readonly<Record<Op['kind'], Lower>> = Object.freeze({
  matmul: lowerMatmul,
  batchMatmul: lowerBatchMatmul,
  shardMatmul: lowerShardMatmul,
  pack: lowerPack,
  shardColumnSum: lowerColumnSum,
  map: lowerMap,
  softmaxCrossEntropy: lowerCrossEntropy,
  argmax: lowerArgmax,
  reduce: lowerRows,
  softmax: lowerRows,
  softmaxGradient: lowerRows,
  normalize: lowerRows,
  normalizeGradient: lowerRows,
  gather: lowerGather,
  shardScatter: lowerScatter,
  attention: lowerAttention,
  attentionGradient: lowerAttention,
  conv2d: lowerConvolution,
  conv2dGradient: lowerImageGradient,
  shardConv2d: lowerFilterGradient,
  pool2d: lowerPool,
  pool2dGradient: lowerPoolGradient,
  view: lowerView,
  viewGradient: lowerViewGradient,
  concat: lowerConcat,
  uniform: lowerUniform,
  cast: lowerCast,
  sgd: lowerUpdate,
  adamw: lowerUpdate,
});

/** @param program validated. */
export function lowerProgram(program: Program, schedule: Schedule, tuning?: Tuning): Lowered {
  const to = new Lowering(program, schedule);
  program.ops.forEach((op, index) => {
    if (isIdle(program, op)) return;
    to.begin();
    if (tuning?.lower(to, op) === true) return;
    LOWERED[op.kind](to, widened(to, op) as never, index); // the table's entry of its kind
  });
  return to.lowered;
}
