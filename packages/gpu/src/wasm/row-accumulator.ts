import type { RowFunction } from '../contract.js';
import { treeSum } from './across-lanes.js';
import type { Block } from './block.js';
import { larger } from './element-step.js';
import type { Local } from './frame.js';
import type { Code } from './instructions.js';
import { lanes } from './instructions.js';

/** What a row gives a function of it: whole vectors first, then single elements. */
export interface RowAccumulator {
  /** Four elements. */
  add(block: Block, x: Code): void;
  /** One element, in every lane of x: the one after `single` others that follow the vectors. */
  addSingle(block: Block, x: Code, single: number): void;
  /** Pushes the result in every lane. */
  end(block: Block): Code;
}

/** One that has nothing yet. */
export function rowAccumulator(block: Block, kind: RowFunction): RowAccumulator {
  return kind === 'rowSum' ? sum(block) : largest(block);
}

/**
 * The 16 lanes of a sum (NUMERICS-N2) in four vectors. The next elements belong to the first, and
 * then each takes the place of the one before. Wherever the first lanes are in the end, vectors two
 * places apart are those that the tree adds, and f32 addition commutes.
 */
function sum(begin: Block): RowAccumulator {
  const [a, b, c, d] = [0, 0, 0, 0].map((x) => begin.variable(lanes.constant(x))) as [
    Local, Local, Local, Local,
  ];
  return {
    add: (block, x) => {
      const next = block.let(lanes.add(a.get, x));
      block.add(a.set(b.get));
      block.add(b.set(c.get));
      block.add(c.set(d.get));
      block.add(d.set(next));
    },
    addSingle: (block, x, single) => {
      const own = lanes.choose(lanes.mask(single), x, lanes.constant(0));
      block.add(a.set(lanes.add(a.get, own)));
    },
    end: (block) => treeSum(block, [a.get, b.get, c.get, d.get]),
  };
}

function largest(begin: Block): RowAccumulator {
  const held = begin.variable(lanes.constant(-Infinity));
  const take = (block: Block, x: Code): void =>
    block.add(held.set(larger(x, held.get)));
  return {
    add: take,
    addSingle: take,
    end: (block) => {
      take(block, block.let(lanes.arrange(held.get, [2, 3, 0, 1])));
      take(block, block.let(lanes.arrange(held.get, [1, 0, 3, 2])));
      return block.let(lanes.add(held.get, lanes.constant(0))); // of zeros +0
    },
  };
}
