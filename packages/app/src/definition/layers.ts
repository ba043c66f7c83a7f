/**
 * Layers: what a model is made of. A layer is a description and a function that records its
 * operations for one sample; its weights live in the run's store, never in the layer. So one
 * that stands twice in a model has two sets of weights; `of` is what shares them.
 */
import type { SegmentBuilder, Tensor } from '@ganglion/gpu';

import type { Plain } from '../contract.js';
import { AppError } from '../errors.js';
import { requireInteger } from '../options.js';

/** How a parameter begins: uniform in [-bound, bound), normal around 0, zeros or ones. */
export type Initialiser =
  | { readonly kind: 'uniform'; readonly bound: number }
  | { readonly kind: 'normal'; readonly deviation: number }
  | { readonly kind: 'zeros' }
  | { readonly kind: 'ones' };

/** @throws AppError APP_OPTION_INVALID for what a caller without types has given instead. */
export function requireInitialiser(parameter: string, given: Initialiser): void {
  const kind = given?.kind;
  if (kind === 'zeros' || kind === 'ones') return;
  if (kind === 'uniform' && Number.isFinite(given.bound)) return;
  if (kind === 'normal' && Number.isFinite(given.deviation)) return;
  const message = `parameter ${parameter} begins as ${JSON.stringify(given)}, it must be of the ` +
    'kind zeros, ones, uniform with a finite bound or normal with a finite deviation';
  throw new AppError('APP_OPTION_INVALID', message);
}

/** One array of weights. */
export interface ParameterDefinition {
  readonly name: string;
  readonly shape: readonly number[];
  readonly initialiser: Initialiser;
  /** A layer of the same model, before this one, whose parameter `name` this is too. */
  readonly of?: { readonly layer: Layer; readonly name: string };
}

/** One layer of a model. */
export interface Layer {
  /** Names the layer in the tree and in checkpoints: 1 to 60 characters, no space or slash. */
  readonly kind: string;
  /** What it was made with. The definition's hash has its operations and parameters instead. */
  readonly description: Plain;
  readonly parameters: readonly ParameterDefinition[];
  /** Layers that it is made of, whose parameters are its own in their order. @default none */
  readonly parts?: readonly Layer[];
  /** Whether gradients compute the layer again instead of keeping its insides. @default false */
  readonly checkpoint?: boolean;
  /** Records the operations on `input` (rows, …sample); declares exactly `parameters`. */
  build(builder: SegmentBuilder, input: Tensor): Tensor;
}

/** Layers one after the other. */
export interface Model {
  readonly kind: 'sequential';
  readonly layers: readonly Layer[];
}

/** Layers that one model may have. */
export const MAX_LAYERS = 256;
/** With a dash and the layer's index it is the id of a supervisor's child. */
const KIND = /^[^/\s\p{Surrogate}]{1,60}$/u;

/** @throws AppError APP_OPTION_INVALID for no layer, too many, or what is none. */
export function requireLayers(owner: string, layers: readonly Layer[]): void {
  requireInteger(`layers of ${owner}`, layers.length, { min: 1, max: MAX_LAYERS });
  for (const [index, layer] of layers.entries()) {
    const argument = `argument ${index} of ${owner}`;
    if (typeof layer?.build !== 'function')
      throw new AppError('APP_OPTION_INVALID', `${argument} is no layer, such as relu() gives`);
    if (typeof layer.kind === 'string' && KIND.test(layer.kind)) continue;
    const message = `the kind of ${argument} is ${JSON.stringify(layer.kind)}, it must have 1 to ` +
      '60 characters and no space or slash';
    throw new AppError('APP_OPTION_INVALID', message);
  }
}

/** @throws AppError as `requireLayers` */
export function sequential(...layers: readonly Layer[]): Model {
  requireLayers('sequential', layers);
  return Object.freeze({ kind: 'sequential', layers: Object.freeze([...layers]) });
}
