import type { Expression } from '../contract.js';
import type { Term } from '../expression.js';
import { element, inputTerm, traceTerms } from '../expression.js';

/**
 * Optimiser steps as chains of elements, the operations of plain-update.ts in the same order. They
 * have more inputs than a `map` may have, for each hyperparameter is one, broadcast.
 */

const { add, subtract, multiply, divide, squareRoot, pick } = element;

/** Of parameter, gradient, velocity and `hyper`; gives nextParameter and nextVelocity. */
export const sgdChain: Expression = trace((p, g, velocity, learningRate, momentum, decay) => {
  const v = flush(add(add(multiply(momentum, velocity), g), multiply(decay, p)));
  return [subtract(p, multiply(learningRate, v)), v];
});

/** Of parameter, gradient, first, second and `hyper`; gives the next of all but the gradient. */
export const adamwChain: Expression = trace((
  p, g, first, second,
  learningRate, beta1, beta2, epsilon, weightDecay, firstCorrection, secondCorrection,
) => {
  const m = flush(add(multiply(beta1, first), multiply(subtract(1, beta1), g)));
  const squares = add(multiply(beta2, second), multiply(multiply(subtract(1, beta2), g), g));
  const v = whereTiny(m, flush(squares), squares);
  const root = add(multiply(squareRoot(v), secondCorrection), epsilon);
  const step = divide(multiply(m, firstCorrection), root);
  const decayed = subtract(p, multiply(multiply(learningRate, weightDecay), p));
  return [subtract(decayed, multiply(learningRate, step)), m, v];
});

/** `tiny` where x is below the least normal number in size, else `other`. */
function whereTiny(x: Term, tiny: Term | number, other: Term): Term {
  return pick(2 ** -126, x, pick(x, -(2 ** -126), tiny, other), other);
}

function flush(state: Term): Term {
  return whereTiny(state, 0, state);
}

function trace(build: (...inputs: Term[]) => readonly Term[]): Expression {
  const inputs = Array.from({ length: build.length }, (_, index) => inputTerm(index));
  return traceTerms(inputs.length, build(...inputs));
}
