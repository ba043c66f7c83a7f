import { requireLayers } from '../definition/layers.js';
import type { Layer } from '../definition/layers.js';

/**
 * The layer with less memory and the same bits: of what it computes only the result is kept until
 * gradients go back, and then the rest is computed again (Chen and others 2016, "Training deep nets
 * with sublinear memory cost"). It is worth most around a `residual` of several layers.
 */
export function checkpoint(layer: Layer): Layer {
  requireLayers('checkpoint', [layer]);
  return Object.freeze({ ...layer, parts: [layer], checkpoint: true });
}
