/**
 * Writes the folder of one target, which native/src/precompiled.ts reads. It is its own cache: a
 * kernel is compiled again only when its text or the compiler's recipe has changed.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { hashOf, INDEX_FILE } from '../../native/dist/precompiled.js';
import { ROUNDING } from './targets.mjs';

/** nvcc takes as long to start as for ten kernels, and a device loads a module for each. */
const KERNELS_PER_MODULE = 24;

/**
 * Makes the target's folder in `root` hold `kernels`, each `{ name, text }`, and no others.
 * Resolves to their `entries` of the index, and to how many were `compiled`.
 */
export async function updateStore(root, { target, compiler, kernels, batch = KERNELS_PER_MODULE }) {
  const folder = join(root, target.platform, target.name);
  mkdirSync(folder, { recursive: true });
  const recipe = hashOf(compiler.recipe);
  const wanted = new Map(kernels.map((kernel) => [hashOf(kernel.text), kernel]));
  const entries = new Map(intactEntries(folder, recipe).filter(([key]) => wanted.has(key)));
  const queue = [...wanted].filter(([key]) => !entries.has(key))
    .map(([key, kernel]) => ({ ...kernel, key, symbol: `${kernel.name}_${key}` }));
  const compiled = queue.length;
  const work = async () => {
    while (queue.length > 0) {
      const some = queue.splice(0, batch);
      const { code, spills } = await compiler.compile(some.map(isolated).join(''));
      const module = hashOf(code);
      writeFileSync(join(folder, module), code);
      for (const { key, symbol } of some) {
        if (!spills.has(symbol)) throw new Error(`${compiler.version} says nothing of ${symbol}`);
        entries.set(key, { module, symbol, spillBytes: spills.get(symbol) });
      }
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  const used = new Set([...entries.values()].map(({ module }) => module));
  for (const file of readdirSync(folder)) if (!used.has(file)) rmSync(join(folder, file));
  const rounding = ROUNDING[target.platform];
  const index = { recipe, rounding, kernels: Object.fromEntries(entries) };
  writeFileSync(join(folder, INDEX_FILE), JSON.stringify(index));
  return { entries: [...entries.values()], compiled };
}

/** Kernels of one name differ, and so may the functions that they bring. */
function isolated({ name, text, symbol }) {
  return `namespace of_${symbol} {\n${text.replace(` ${name}(`, ` ${symbol}(`)}\n}\n`;
}

function intactEntries(folder, recipe) {
  const read = (file) => readFileSync(join(folder, file));
  let index;
  try {
    index = JSON.parse(read(INDEX_FILE));
  } catch {
    return []; // none yet, or half of one
  }
  if (index?.recipe !== recipe) return [];
  const intact = new Set(readdirSync(folder).filter((file) => hashOf(read(file)) === file));
  return Object.entries(index.kernels).filter(([, { module }]) => intact.has(module));
}
