/** The training step of dispatch/launch-cuda and its like. */
import { createTape } from '@ganglion/gpu';
import type { Program, ValueId } from '@ganglion/gpu/contract';

/** With a weight and a bias each: the 148 parameters of GPT-2 124M. Their size costs no launch. */
const LAYERS = 74;
const WIDTH = 4;
const BATCH = 4;
const RATE = 0.01;

interface TrainingStep {
  readonly program: Program;
  readonly pairs: readonly (readonly [ValueId, ValueId])[];
}

/** Forward, backward and gradient descent; `pairs` are each parameter and its next generation. */
export function trainingStep(): TrainingStep {
  const tape = createTape();
  let x = tape.input([BATCH, WIDTH]);
  const parameters = Array.from({ length: LAYERS }, () => {
    const [weight, bias] = [tape.parameter([WIDTH, WIDTH]), tape.parameter([WIDTH])];
    x = tape.matmul(x, weight, { bias });
    return [weight, bias];
  }).flat();
  const { losses } = tape.softmaxCrossEntropy(x, tape.input([BATCH], 'i32'), { scale: -RATE });
  const descents = tape.gradients({ losses, of: parameters, edges: [0, BATCH] });
  const pairs = parameters.map((parameter, index): readonly [ValueId, ValueId] => {
    const next = tape.add(parameter, descents[index] as typeof x); // one for each
    tape.output(next);
    return [parameter.id, next.id];
  });
  return { program: tape.program(), pairs };
}
