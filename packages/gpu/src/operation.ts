import { checkArgument, checkOperands } from './argument-check.js';
import type { Tape, Tensor } from './tensor.js';

/** Operations of users: what they record, with a gradient of their own. */

/** What `backward` is given. */
export interface OperationGradient {
  /** The gradient by the result, of its shape. */
  readonly upstream: Tensor;
  readonly result: Tensor;
  /** Shard edges over `rows` rows, of which each sample of the batch has as many. */
  edges(rows: number): readonly number[];
}

export interface OperationDefinition {
  /** For messages. */
  readonly name: string;
  /**
   * Records the operation; returns a result of what it recorded, and keeps no other. A tensor that
   * it reads beside its inputs must need no gradient, or `gradients` refuses.
   */
  forward(tape: Tape, ...inputs: readonly Tensor[]): Tensor;
  /**
   * Records the gradients by the inputs, in their order: of the shape of an input whose rows are
   * those of the batch; of a parameter one for each shard, (S, …shape) (NUMERICS-N3); undefined
   * where none goes back. Over one shard either shape will do; where all inputs depend on
   * parameters alone, it is called for each shard as if that were the only one. It is not asked
   * where no parameter is behind the inputs.
   */
  backward(
    tape: Tape,
    gradient: OperationGradient,
    ...inputs: readonly Tensor[]
  ): readonly (Tensor | undefined)[];
}

/** Records an operation that was defined. Inputs are of the tape. */
export type Operation = (tape: Tape, ...inputs: readonly Tensor[]) => Tensor;

/**
 * An operation whose gradient is what `backward` records, not that of the operations in `forward`.
 * It is recorded on tapes; segments, which are plain data, cannot hold it.
 */
export function defineOperation(definition: OperationDefinition): Operation {
  checkArgument('defineOperation: definition', definition, 'an object');
  return (tape, ...inputs) => {
    checkOperands(definition.name, tape);
    return tape.apply(definition, inputs);
  };
}
