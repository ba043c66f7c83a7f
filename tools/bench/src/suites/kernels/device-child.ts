/**
 * One contestant of the kernels suite: every result has the bits of the cpu backend, or does not
 * count. Arguments: a backend, the name of a work, columns of the matrices, how often a sample
 * runs each program, threads of the cpu backend.
 */
import { createHash } from 'node:crypto';
import type { Backend, BackendFactory } from '@ganglion/gpu/contract';
import { createAllocator, createHostArena } from '@ganglion/memory';
import { serveSamples } from '../../child/serve-samples.js';
import type { BoundProgram } from './bound-program.js';
import { bindProgram } from './bound-program.js';
import type { BackendName } from './devices.js';
import { factoryOf } from './devices.js';
import type { Work } from './works.js';
import { WORKS } from './works.js';

const ARENA_BYTES = 2 ** 29;
const MICROSECONDS = 1_000;

const name = process.argv[2] as BackendName;
const [n = 0, runs = 0, threads = 0] = process.argv.slice(4).map(Number);
const programs = WORKS[process.argv[3] as Work](n);

const [factory, cpu] = [factoryOf(name, threads), factoryOf('cpu', threads)];
if (typeof factory === 'string' || typeof cpu === 'string') {
  process.stdout.write(`${JSON.stringify({ skipped: factory })}\n`);
} else {
  await serve(open(factory, 2), hashesOf(open(cpu, 1)));
}

function open(create: BackendFactory, id: number): Backend {
  const arena = createHostArena({ id, sizeBytes: ARENA_BYTES });
  return create({ arenas: [arena], allocator: createAllocator({ arena }) });
}

function bind(backend: Backend): ReadonlyMap<string, BoundProgram> {
  return new Map(Object.entries(programs).map(([kind, program]) =>
    [kind, bindProgram(backend, program, n / 4)]));
}

function hashOf(program: BoundProgram): string {
  const hash = createHash('sha256');
  for (const bytes of program.results()) hash.update(bytes);
  return hash.digest('hex').slice(0, 16);
}

/** Of what the cpu backend computes, which is closed then, with its threads. */
function hashesOf(backend: Backend): ReadonlyMap<string, string> {
  const hashes = new Map<string, string>();
  for (const [kind, program] of bind(backend)) {
    program.launch();
    hashes.set(kind, hashOf(program));
  }
  backend.close();
  return hashes;
}

async function serve(backend: Backend, expected: ReadonlyMap<string, string>): Promise<void> {
  const bound = bind(backend);
  for (const program of bound.values()) program.launch(); // memory is touched, threads are awake
  backend.synchronize();
  const figures: Record<string, number> = {};
  await serveSamples({
    note: `${backend.info.name}, ${backend.info.driver}, threads ${threads}`,
    prepare: () => {
      for (const program of bound.values()) program.spoil();
    },
    run: () => {
      for (const [kind, program] of bound) {
        const start = performance.now();
        for (let i = 0; i < runs; i += 1) program.launch();
        backend.synchronize();
        figures[kind] = ((performance.now() - start) * MICROSECONDS) / runs;
      }
      return Promise.resolve(runs * bound.size);
    },
    judge: (completed) => {
      const hashes = [...bound].map(([kind, program]) => [kind, hashOf(program)] as const);
      const wrong = hashes.filter(([kind, hash]) => hash !== expected.get(kind));
      if (wrong.length > 0) {
        return { refused: `other bits than on cpu: ${wrong.map(([kind]) => kind).join(', ')}` };
      }
      const check = createHash('sha256').update(hashes.join()).digest('hex').slice(0, 16);
      return { completed, check: `results ${check}`, figures };
    },
    stop: () => {
      backend.close();
      return Promise.resolve();
    },
  });
}
