/**
 * nvcc and clang as compilers of modules. A compiler has a `version`, a `recipe` that changes with
 * whatever changes its code, and `compile(source)`. That resolves to the module's `code`, and to
 * `spills`: for each kernel by its symbol, the bytes of registers that a work-item puts in memory.
 */
import { execFile, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { ROUNDING } from './targets.mjs';

const HEADER = fileURLToPath(new URL('./hip_words.h', import.meta.url));
const LIMITS = Object.freeze({ timeout: 600_000, maxBuffer: 2 ** 24 });
const CLANGS = ['clang-21', 'clang-20', 'clang-19', 'clang-18', 'clang-17', 'clang'];
/** The first that know gfx942 and sm_90a. */
const OLDEST = Object.freeze({ clang: 17, nvcc: 12 });

/** The compiler of a target, or how to get one. */
export function compilerOf({ name, platform }) {
  return platform === 'cuda' ? nvcc(name) : clang(name);
}

const outputOf = (command, option) =>
  spawnSync(command, [option], { encoding: 'utf8', ...LIMITS }).stdout?.trim() ?? '';

function nvcc(target) {
  const [, version] = /, V([\d.]+)/.exec(outputOf('nvcc', '--version')) ?? [];
  if (!(Number.parseInt(version, 10) >= OLDEST.nvcc))
    return `no nvcc: install the CUDA toolkit, ${OLDEST.nvcc} or later`;
  const isPtx = target.startsWith('compute_');
  const kind = isPtx ? ['-ptx'] : ['-cubin', '--resource-usage'];
  const options = [`-arch=${target}`, ...kind, ...ROUNDING.cuda, '-w'];
  return {
    version: `nvcc ${version}`,
    recipe: [version, ...options].join(' '),
    async compile(source) {
      const { code, log } = await run('nvcc', options, source);
      // PTX has as many registers as it likes.
      const found = isPtx
        ? String(code).matchAll(/\.entry (\w+)/g)
        : log.matchAll(/Function properties for (\w+)\n.*?(\d+) bytes spill stores/g);
      const spills = [...found].map(([, symbol, bytes = 0]) => [symbol, Number(bytes)]);
      return { code, spills: new Map(spills) };
    },
  };
}

function clang(target) {
  const command = CLANGS.find((name) =>
    Number.parseInt(outputOf(name, '-dumpversion'), 10) >= OLDEST.clang &&
    outputOf(outputOf(name, '-print-prog-name=ld.lld'), '--version') !== '');
  if (command === undefined) return 'no clang with its linker: apt-get install clang-19 lld-19';
  const version = outputOf(command, '-dumpversion');
  const options = [
    '-x', 'hip', `--offload-arch=${target}`, '--offload-device-only', '--no-gpu-bundle-output',
    '-nogpulib', '-nogpuinc', '-O3', ...ROUNDING.rocm,
    '-mcode-object-version=4', // the last that HIP 5.2 loads
    '-Rpass-analysis=kernel-resource-usage', '-fno-caret-diagnostics',
  ];
  return {
    version: `clang ${version}`,
    recipe: [version, ...options, readFileSync(HEADER, 'utf8')].join(' '),
    async compile(source) {
      const { code, log } = await run(command, [...options, '-include', HEADER], source);
      const found = log.matchAll(/Function Name: (\w+).*?SGPRs Spill: (\d+).*?Spill: (\d+)/gs);
      const spills = [...found].map(([, symbol, scalars, vectors]) =>
        [symbol, 4 * (Number(scalars) + Number(vectors))]);
      return { code, spills: new Map(spills) };
    },
  };
}

async function run(command, options, source) {
  const cwd = mkdtempSync(join(tmpdir(), 'ganglion-kernels-'));
  try {
    writeFileSync(join(cwd, 'kernels.cu'), source);
    const args = [...options, 'kernels.cu', '-o', 'module'];
    const { stdout, stderr } = await promisify(execFile)(command, args, { cwd, ...LIMITS });
    return { code: readFileSync(join(cwd, 'module')), log: stdout + stderr };
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}
