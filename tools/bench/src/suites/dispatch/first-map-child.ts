/**
 * The first launch of a GELU on a new cpu backend without the addon, which has to emit its code.
 * Argument: elements. The results must have the bits of plain TypeScript.
 */
import { createHash } from 'node:crypto';
import { cpu, createTape, element, expression } from '@ganglion/gpu';
import { createAllocator, createHostArena } from '@ganglion/memory';
import { serveSamples } from '../../child/serve-samples.js';
import { bindProgram } from '../kernels/bound-program.js';

const ARENA_BYTES = 2 ** 26;

const count = Number(process.argv[2]);
const arena = createHostArena({ id: 1, sizeBytes: ARENA_BYTES });
const components = { arenas: [arena], allocator: createAllocator({ arena }) };

/** V8 does not compile the same bytes twice, so each sample has a factor of its own. */
function geluOn(wasm: boolean, factor: number) {
  const tape = createTape();
  const chain = expression((x) => element.gelu(element.multiply(x, factor)));
  for (const result of tape.map(chain, [tape.input([count])])) tape.output(result);
  const backend = cpu({ wasm })(components);
  const { launch, spoil, results } = bindProgram(backend, tape.program(), 1);
  spoil();
  const hash = (): string =>
    createHash('sha256').update(Buffer.concat(results())).digest('hex').slice(0, 16);
  return { factor, backend, launch, hash };
}

let timed = geluOn(true, 1);

await serveSamples({
  note: timed.backend.info.name,
  prepare: () => {
    timed.backend.close();
    timed = geluOn(true, timed.factor + 1 / 1_024);
  },
  run: () => Promise.resolve(timed.launch()),
  judge: () => {
    const plain = geluOn(false, timed.factor);
    plain.launch();
    const [found, expected] = [timed.hash(), plain.hash()];
    plain.backend.close();
    const refused = `results ${found} where TypeScript has ${expected}`;
    return found === expected ? { completed: count, check: 'the bits of TypeScript' } : { refused };
  },
  stop: () => Promise.resolve(timed.backend.close()),
});
