import type { SegmentBuilder, Tensor } from '@ganglion/gpu';

import { requireLayers } from '../definition/layers.js';
import type { Layer } from '../definition/layers.js';
import { AppError } from '../errors.js';

/**
 * x + the layers of x, one after the other, as one layer of the tree; they give the shape that they
 * take. Parameters are called `<index>.<name>`. If one of them is a `checkpoint`, the whole is.
 * @throws AppError APP_OPTION_INVALID for no layer, too many, or what is none.
 */
export function residual(...layers: readonly Layer[]): Layer {
  requireLayers('residual', layers);
  return Object.freeze({
    kind: 'residual',
    description: layers.map(({ kind, description }) => ({ kind, description })),
    parameters: layers.flatMap(({ parameters }, index) =>
      parameters.map((parameter) => ({ ...parameter, name: `${index}.${parameter.name}` }))),
    parts: layers,
    checkpoint: layers.some(({ checkpoint }) => checkpoint),
    build: (builder: SegmentBuilder, input: Tensor): Tensor => {
      let output = input;
      for (const [index, layer] of layers.entries()) {
        output = layer.build({
          ...builder,
          parameter: (name, shape) => builder.parameter(`${index}.${name}`, shape),
        }, output);
      }
      const [takes, gives] = [input, output].map(({ shape }) => shape.slice(1).join(', '));
      if (takes === gives) return builder.add(input, output);
      const message = `residual is given samples of shape (${takes}), its layers give (${gives})`;
      throw new AppError('APP_SHAPE_MISMATCH', message);
    },
  });
}
