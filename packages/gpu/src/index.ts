/** Programs and gradients over swappable device backends. */

export { averagePool2d, conv2d, maxPool2d } from './convolution.js';
export type { ConvolutionOptions, ImageTape, WindowOptions } from './convolution.js';
export { counterNormal, counterRandom, counterUniform, MAX_COORDINATES } from './counter-random.js';
export { crossEntropy } from './cross-entropy.js';
export type { CrossEntropyOptions } from './cross-entropy.js';
export { cpu, cpuTemporaryBytes } from './cpu/cpu.js';
export { cpuDefaults, resolveCpuOptions } from './cpu/options.js';
export type { CpuOptions, ResolvedCpuOptions } from './cpu/options.js';
export { canRunWasm } from './cpu/wasm-kernels.js';
export { cuda, rocm } from './device/cuda.js';
export { gpusOf, gpuUsageOf } from './device/discovery.js';
export type { DriverOptions } from './device/driver-options.js';
export { metal } from './device/metal.js';
export { opencl } from './device/opencl.js';
export { vulkan } from './device/vulkan.js';
export { dropout } from './dropout.js';
export type { DropoutOptions } from './dropout.js';
export { createEager } from './eager.js';
export type { Eager, EagerOf, EagerTensor } from './eager.js';
export { GpuError, type GpuErrorCode } from './errors.js';
export { element, expression, MAX_EXPRESSION_STEPS, MAX_EXPRESSION_VALUES } from './expression.js';
export type { ElementFunctions, Term, TermLike } from './expression.js';
export { fuseMaps } from './fuse-maps.js';
export {
  adamwDefaults, adamwHyper, resolveAdamwOptions, resolveSgdOptions, sgdDefaults, sgdHyper,
} from './hyper.js';
export type { AdamwOptions, SgdOptions } from './hyper.js';
export { defineOperation } from './operation.js';
export type { Operation, OperationDefinition, OperationGradient } from './operation.js';
export { operandsOf, type Operands } from './operands.js';
export type { Precision } from './precision.js';
export { hashProgram } from './program-hash.js';
export {
  additionsToRoot, additionsWithin, MAX_SHARDS, shardEdges, shardsOfWorker, subtreesOf,
} from './reduction-tree.js';
export type { TreeAddition, TreeNode } from './reduction-tree.js';
export { scatter, type ScatterOptions } from './scatter.js';
export { recordSegment } from './segment.js';
export type { ParameterNumbers } from './segment-replay.js';
export type { Segment, SegmentBuilder, SegmentParameter, SegmentRecording } from './segment.js';
export { backends, type BackendSet } from './selection.js';
export { byteLength, elementCount, MAX_ELEMENTS, MAX_RANK } from './shape.js';
export { linkForward, linkStage } from './stage.js';
export type { ForwardStage, GradientSum, Stage, StageLoss, StageOptions } from './stage.js';
export { mean, sum } from './sums.js';
export { createTape } from './tape.js';
export type { GradientRequest, MatmulOptions, Tape, Tensor, UniformOptions } from './tensor.js';
export { adamwProgram, sgdProgram } from './update.js';
export type { ParameterUpdate, Update, UpdateOptions } from './update.js';
export { MAX_PROGRAM_OPS, MAX_PROGRAM_VALUES, validateProgram } from './validate.js';
export type { View } from './view.js';
export { broadcastTo, concat, pad, reshape, slice, transpose } from './views.js';
export type { PadOptions, SliceOptions, ViewTape } from './views.js';
