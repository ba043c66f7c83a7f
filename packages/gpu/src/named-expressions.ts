import type { Expression } from './contract.js';
import { asLarge } from './derivative.js';
import { element, expression } from './expression.js';

/** Expressions that this layer itself records. */

export const COPY: Expression = expression((x) => x);

/** 1 for every element. */
export const ONE: Expression = expression((_x) => 1);

export const ADD: Expression = expression((x, y) => element.add(x, y));

export const RELU: Expression = expression((x) => element.relu(x));

/** The activations of a product that are recorded as a map after it. */
export const ACTIVATIONS: Readonly<Record<'gelu' | 'silu' | 'tanh', Expression>> = Object.freeze({
  gelu: expression((x) => element.gelu(x)),
  silu: expression((x) => element.silu(x)),
  tanh: expression((x) => element.tanh(x)),
});

/** Of relu, by what it gave: the gradient flows where that is above 0. */
export const RELU_GRADIENT: Expression = expression((gradient, output) =>
  element.pick(output, 0, gradient, 0));

export const MULTIPLY: Expression = expression((x, y) => element.multiply(x, y));

export const LOGARITHM: Expression = expression((x) => element.log(x));

export const DIVIDE: Expression = expression((x, y) => element.divide(x, y));

export const ROW_SUM: Expression = expression((x) => element.rowSum(x));

export const AS_LARGE: Expression = expression(asLarge);
