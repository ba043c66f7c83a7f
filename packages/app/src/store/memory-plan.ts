/**
 * Where everything of a run lies in its arena: decided once, before the arena is made, and sent to
 * every actor as plain data. The run owns the memory; actors hold this description (KERNELS-M4).
 *
 * PLAN-1: blocks are 64-byte aligned and do not overlap.
 * PLAN-2: a resident run has its gradients and logits, and two more generations, on the device
 *   alone. Each such block is a buffer of its own there, and is bound whole.
 */
import { ARENA_BYTES_MAX } from '@ganglion/memory';
import type { Block } from '@ganglion/memory';
import { byteLength, cpuTemporaryBytes } from '@ganglion/gpu';
import type { Op, Program } from '@ganglion/gpu/contract';

import { AppError } from '../errors.js';
import { commitBytes } from './layout.js';
import type { KernelPrograms } from './run-programs.js';

/** Parameters and optimiser state after one step, in order of the parameters. */
export interface GenerationBlocks {
  readonly parameters: readonly Block[];
  /** By state, then by parameter. */
  readonly states: readonly (readonly Block[])[];
}

export type Generations = readonly [GenerationBlocks, GenerationBlocks];

/** Samples (rows, …sample) and labels (rows, …label) i32. */
export interface SampleBlocks {
  readonly samples: Block;
  readonly labels: Block;
}

/** A batch: its samples, and i32 (batch, 2) that tells the random numbers of each. */
export interface BatchBlocks extends SampleBlocks {
  readonly draws: Block;
}

/** Memory of one kernel actor. */
export interface KernelBlocks {
  /** In order of `gradientOutputs`. */
  readonly gradients: readonly Block[];
  /** Logits of the largest forward launch. */
  readonly logits: Block;
  /** What its backend allocates from. */
  readonly device: Block;
}

/** Every block of a run. */
export interface StoreBlocks {
  readonly commit: Block;
  /** The word at which kernel actors wait for each other's gradients. */
  readonly barrier: Block;
  readonly generations: Generations;
  /** Those that programs are bound to instead, in a resident run. */
  readonly resident?: Generations;
  /** Hyper vector of the optimiser, f32 (8). */
  readonly hyper: Block;
  readonly data: SampleBlocks;
  /** Two, filled in turn. */
  readonly batches: readonly [BatchBlocks, BatchBlocks];
  /** f32 (batch, …label). */
  readonly losses: Block;
  /** f32 (LOSSES_KEPT), by the number of the step. */
  readonly stepLosses: Block;
  /** f32 (batch, …label, classes). */
  readonly logits: Block;
  /** i32 (heldOut, …label). */
  readonly predictions: Block;
  readonly kernels: readonly KernelBlocks[];
}

/** What the memory is for. */
export interface MemoryNeeds {
  /** Elements of each parameter, in order. */
  readonly parameterSizes: readonly number[];
  readonly states: number;
  readonly sampleSize: number;
  readonly labelsPerSample: number;
  readonly classes: number;
  readonly count: number;
  readonly heldOut: number;
  readonly batch: number;
  readonly programs: readonly KernelPrograms[];
  /** Whether the state stays on the device between steps; there is one kernel actor then. */
  readonly isResident: boolean;
  /** Whether the cpu backend computes without native kernels, which have scratch of their own. */
  readonly isPlain: boolean;
}

/** Id of the run's arena. */
export const RUN_ARENA = 0;
/** Stands for the device in a block that lies there; its offset tells it from the others. */
export const DEVICE_ARENA = -1;

/** Bytes of a backend's own memory beside the temporaries of its programs. */
const DEVICE_SLACK_BYTES = 4 * 1_024 * 1_024;
const HYPER_ELEMENTS = 8;
/** Words of a row of draws. */
export const DRAWS_WIDTH = 2;
/** Steps whose mean losses are kept. */
export const LOSSES_KEPT = 16_384;
const ALIGN_BYTES = 64;
const WIDE = 'f32' as const;

/** @throws AppError APP_RUN_TOO_LARGE if one arena cannot hold it. */
export function planMemory(needs: MemoryNeeds): {
  readonly blocks: StoreBlocks;
  readonly sizeBytes: number;
} {
  const cursor = new Cursor(RUN_ARENA);
  const blocks = placeBlocks(cursor, needs);
  const { sizeBytes } = cursor;
  if (sizeBytes <= ARENA_BYTES_MAX) return { blocks, sizeBytes };
  const message = `the run needs ${sizeBytes} bytes of tensor memory, the limit is ` +
    `${ARENA_BYTES_MAX}; use fewer samples, a smaller batch or a smaller model`;
  throw new AppError('APP_RUN_TOO_LARGE', message);
}

/** The blocks of a generation that have elements, in order. */
export function blocksOf({ parameters, states }: GenerationBlocks): readonly Block[] {
  return [...parameters, ...states.flat()].filter(({ sizeBytes }) => sizeBytes > 0);
}

class Cursor {
  readonly arena: number;
  sizeBytes = 0;

  constructor(arena: number) {
    this.arena = arena;
  }

  take(sizeBytes: number): Block {
    const block = { arena: this.arena, offset: this.sizeBytes, sizeBytes, generation: 0 };
    this.sizeBytes = alignUp(this.sizeBytes + Math.max(sizeBytes, 1));
    return block;
  }

  takeWords(count: number): Block {
    return this.take(4 * count);
  }
}

function alignUp(bytes: number): number {
  return Math.ceil(bytes / ALIGN_BYTES) * ALIGN_BYTES;
}

function placeBlocks(cursor: Cursor, needs: MemoryNeeds): StoreBlocks {
  const { parameterSizes, states, sampleSize, count, heldOut, batch, programs } = needs;
  const { labelsPerSample, classes, isResident, isPlain } = needs;
  const device = isResident ? new Cursor(DEVICE_ARENA) : cursor;
  const arrays = (from: Cursor): Block[] => parameterSizes.map((size) => from.takeWords(size));
  const generation = (from: Cursor): GenerationBlocks => ({
    parameters: arrays(from),
    states: Array.from({ length: states }, () => arrays(from)),
  });
  const samples = (rows: number): SampleBlocks => ({
    samples: cursor.takeWords(rows * sampleSize),
    labels: cursor.takeWords(rows * labelsPerSample),
  });
  const batchBlocks = (): BatchBlocks =>
    ({ ...samples(batch), draws: cursor.takeWords(batch * DRAWS_WIDTH) });
  const ownBytes = (kernel: KernelPrograms): number =>
    (isResident ? 0 : backendBytes(kernel) + (isPlain ? scratchBytes(kernel.stage.program) : 0));
  return {
    commit: cursor.take(commitBytes(programs.length)),
    barrier: cursor.takeWords(1),
    generations: [generation(cursor), generation(cursor)],
    ...(isResident ? { resident: [generation(device), generation(device)] } : {}),
    hyper: cursor.takeWords(HYPER_ELEMENTS),
    data: samples(count),
    batches: [batchBlocks(), batchBlocks()],
    losses: cursor.takeWords(batch * labelsPerSample),
    stepLosses: cursor.takeWords(LOSSES_KEPT),
    logits: device.takeWords(batch * labelsPerSample * classes),
    predictions: cursor.takeWords(heldOut * labelsPerSample),
    kernels: programs.map((kernel) => ({
      ...placeOutputs(device, kernel, labelsPerSample * classes),
      device: cursor.take(alignUp(ownBytes(kernel) + DEVICE_SLACK_BYTES)),
    })),
  };
}

/** @param logits of one sample */
function placeOutputs(
  cursor: Cursor,
  { stage, chunks, gradientOutputs }: KernelPrograms,
  logits: number,
): Omit<KernelBlocks, 'device'> {
  const gradients = gradientOutputs.map((value) => cursor.take(valueBytes(stage.program, value)));
  const rows = Math.max(0, ...chunks.map(({ first, end }) => end - first));
  return { gradients, logits: cursor.takeWords(rows * logits) };
}

function backendBytes({ stage, update, chunks }: KernelPrograms): number {
  const forwards = new Set(chunks.map(({ forward }) => forward.program));
  const programs = [stage.program, update.program, ...forwards];
  // A program that finds no room beside the one that it replaces is given that one's.
  return programs.reduce((sum, program) => sum + cpuTemporaryBytes(program), 0);
}

function scratchBytes(program: Program): number {
  const needs = program.ops.map((op) =>
    waitingBytes(program, op) + windowBytes(program, op) + keyBytes(program, op));
  // Scratch that grows is taken beside the one before it, and a gap too small for it.
  return 3 * needs.reduce((most, bytes) => Math.max(most, bytes), 0);
}

/** For sums over shards that wait for their other half: one for each level of the tree. */
function waitingBytes(program: Program, op: Op): number {
  const isSum = (op.kind === 'shardMatmul' || op.kind === 'shardConv2d') && op.sum;
  return isSum ? Math.log2(op.edges.length - 1) * valueBytes(program, op.out) : 0;
}

/** A convolution holds one window however large; several only where the slack has room for them. */
function windowBytes(program: Program, op: Op): number {
  if (op.kind !== 'conv2d' && op.kind !== 'conv2dGradient' && op.kind !== 'shardConv2d') return 0;
  const filter = program.values[op.kind === 'shardConv2d' ? op.out : op.filter];
  return byteLength([filter?.shape.at(-2) ?? 0], WIDE);
}

/** Attention holds the keys and values of one head of one sample: less than those with queries. */
function keyBytes(program: Program, op: Op): number {
  if (op.kind !== 'attention') return 0;
  return byteLength(program.values[op.qkv]?.shape.slice(1) ?? [], WIDE) / op.heads;
}

function valueBytes(program: Program, value: number): number {
  const spec = program.values[value];
  return spec === undefined ? 0 : byteLength(spec.shape, spec.dtype);
}
