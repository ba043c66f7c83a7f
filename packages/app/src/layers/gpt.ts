import { sequential } from '../definition/layers.js';
import type { Layer, Model } from '../definition/layers.js';
import { refuseUnknownKeys, requireFlag, requireInteger } from '../options.js';
import { gelu } from './activations.js';
import { causalAttention } from './attention.js';
import { checkpoint } from './checkpoint.js';
import { dropout } from './dropout.js';
import { embedding } from './embedding.js';
import { linear, unembedding } from './linear.js';
import { layerNorm } from './normalization.js';
import { residual } from './residual.js';

/** Sizes of a GPT. */
export interface GptOptions {
  /** Different tokens: the classes of the data. */
  readonly vocabulary: number;
  /** Tokens of a sample. */
  readonly context: number;
  readonly layers: number;
  readonly heads: number;
  /** Numbers of a token; a multiple of `heads`. */
  readonly size: number;
  /**
   * Rate of the dropouts after the embedding and before each residual sum; attention's shares are
   * never dropped. @default 0
   */
  readonly dropout?: number;
  /** Whether the insides of residual sums are computed again for gradients. @default false */
  readonly checkpoint?: boolean;
}

const DEVIATION = 0.02;

/**
 * A GPT (Radford et al. 2019) without biases: norms before attention and the
 * feed-forward part, each in a residual sum, GELU, and the table of the tokens as the last weights.
 * Weights into a residual sum begin smaller the more layers there are.
 * @throws AppError APP_OPTION_INVALID
 */
export function gpt(options: GptOptions): Model {
  refuseUnknownKeys('gpt', options, [
    'vocabulary', 'context', 'layers', 'heads', 'size', 'dropout', 'checkpoint',
  ]);
  const { vocabulary, context, layers, heads, size, dropout: rate = 0 } = options;
  requireInteger('layers of gpt', layers, { min: 1, max: 64 });
  requireFlag('checkpoint of gpt', options.checkpoint ?? false);
  const tokens = embedding({ count: vocabulary, size, tokens: context });
  const weight = { kind: 'normal', deviation: DEVIATION } as const;
  const output = { kind: 'normal', deviation: DEVIATION / Math.sqrt(2 * layers) } as const;
  const norm = (): Layer => layerNorm(size, { bias: false });
  const dropped = (): readonly Layer[] => (rate === 0 ? [] : [dropout(rate)]);
  const block = (): readonly Layer[] => [
    residual(norm(), causalAttention({ size, heads, weight, output }), ...dropped()),
    residual(
      norm(),
      linear(size, 4 * size, { bias: false, weight }),
      gelu(),
      linear(4 * size, size, { bias: false, weight: output }),
      ...dropped(),
    ),
  ];
  const blocks = Array.from({ length: layers }, block).flat()
    .map((layer) => (options.checkpoint === true ? checkpoint(layer) : layer));
  return sequential(tokens, ...dropped(), ...blocks, norm(), unembedding(tokens));
}
