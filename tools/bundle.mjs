/**
 * Packs what runs into one archive for machines without Node, npm or a compiler: this Node, the
 * built packages with the addon, ahead-of-time kernels, the kits of backends and the benchmarks.
 * The archive unpacks to a folder; `ganglion` in it needs the C and C++ libraries, in the
 * versions of the machine that made it or later ones.
 */
import { statSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { packBundle, SUFFIXES } from './bundle/pack.mjs';
import { fail, readOptions } from './command/options.mjs';
import { root } from './bootstrap/paths.mjs';
import {
  buildKernels, KERNELS_FOLDER, SCRIPT_OPTIONS, SCRIPT_USAGE, toolchainOf,
} from './kernels/build.mjs';
import { TARGETS } from './kernels/targets.mjs';

const TARGET = 'linux-x64';
const USAGE = `npm run bundle -- [--target ${TARGET}] [--out FILE] [--script FILE] [--workers N]

Writes ganglion-${TARGET}.tar.gz; the end of FILE says how it is compressed: ${SUFFIXES.join(', ')}.
It has the kernels that npm run kernels compiles, and with
${SCRIPT_USAGE}
On the other machine: tar -xf FILE, then
  ganglion-${TARGET}/ganglion kits [--short] [BACKEND …]   the conformance kit
  ganglion-${TARGET}/ganglion bench SUITE …                the benchmarks
  ganglion-${TARGET}/ganglion results                      both on a GPU, for docs/results.md
  ganglion-${TARGET}/ganglion quickstart                   the demonstration
  ganglion-${TARGET}/ganglion train …                      as the ganglion command`;

const options = { ...SCRIPT_OPTIONS, target: { type: 'string' }, out: { type: 'string' } };
const values = readOptions(USAGE, options, check);
const { target = TARGET, out = `ganglion-${TARGET}.tar.gz` } = values;

function check({ target: asked = TARGET, out: file }) {
  const here = `${process.platform}-${process.arch}`;
  if (asked !== TARGET) return `--target ${asked} is not supported: known is ${TARGET}`;
  if (here !== TARGET) return `a bundle for ${TARGET} is made there, and this is ${here}`;
  if (file !== undefined && !SUFFIXES.some((suffix) => file.endsWith(suffix)))
    return `--out ${file} must end with ${SUFFIXES.join(', ')}`;
  return undefined;
}

try {
  const file = resolve(out);
  await buildKernels(values);
  packBundle(root, { name: `ganglion-${target}`, file, kernels: KERNELS_FOLDER });
  const megabytes = (statSync(file).size / 1e6).toFixed(1);
  const lacked = TARGETS.filter((each) => typeof toolchainOf(each) === 'string')
    .map(({ name }) => name).join(', ');
  const caveat = lacked && `, without kernels for ${lacked}: such a host needs NVRTC or hipRTC`;
  process.stdout.write(`${basename(file)}: ${megabytes} MB${caveat}\n`);
} catch (error) {
  fail(`no bundle: ${error.message}`, 1);
}
