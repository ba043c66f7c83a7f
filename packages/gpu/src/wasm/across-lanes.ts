/** What joins the four lanes of a vector. */
import type { Block } from './block.js';
import type { Binary, Code } from './instructions.js';
import { lanes } from './instructions.js';

/** `join` over all lanes, in every lane. */
export function acrossLanes(block: Block, x: Code, join: Binary): Code {
  const two = block.let(join(x, block.let(lanes.arrange(x, [2, 3, 0, 1]))));
  return block.let(join(two, block.let(lanes.arrange(two, [1, 0, 3, 2]))));
}

/** The tree of NUMERICS-N2 over 16 lanes, in every lane. */
export function treeSum(block: Block, [a = [], b = [], c = [], d = []]: readonly Code[]): Code {
  const four = block.let(lanes.add(lanes.add(a, c), lanes.add(b, d)));
  const one = acrossLanes(block, four, lanes.add);
  return block.let(lanes.arrange(one, [0, 0, 0, 0]));
}
