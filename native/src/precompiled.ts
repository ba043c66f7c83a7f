import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { OpenDevice } from './device.js';
import { NativeError } from './errors.js';

/**
 * Reads ahead-of-time code of CUDA and ROCm, which `npm run kernels` writes: a folder
 * PLATFORM/TARGET has modules of several kernels, each named by the hash of its bytes, and an index
 * that finds a kernel by the hash of its text.
 */

export const INDEX_FILE = 'index.json';

interface Index {
  /** The compiler's options for rounding. A device refuses others than its own (NUMERICS-N2). */
  readonly rounding: readonly string[];
  readonly kernels: Readonly<Record<string, { readonly module: string; readonly symbol: string }>>;
}

/** 128 bits of SHA-256, in hexadecimal. */
export function hashOf(content: string | Uint8Array): string {
  return createHash('sha256').update(content).digest('hex').slice(0, 32);
}

/**
 * Targets whose code runs on a device like sm_86 or gfx90a:xnack-, the best first. A cubin runs on
 * later minor versions, one for sm_90a on sm_90 alone, and PTX on every later device. Code for AMD
 * that names no feature runs with any.
 */
export function targetsFor(architecture: string): readonly string[] {
  if (!architecture.startsWith('sm_')) return architecture.split(':', 1);
  const capability = Number.parseInt(architecture.slice('sm_'.length), 10);
  if (capability < 80) return [];
  if (capability < 90) return ['sm_80', 'compute_80'];
  return capability === 90 ? ['sm_90a', 'compute_80'] : ['compute_80'];
}

/** Where `root` has code of the platform, if it has any. */
export function precompiledFolder(root: string, platform: string): string | undefined {
  const folder = join(root, platform);
  return root !== '' && existsSync(folder) ? folder : undefined;
}

/**
 * `device.build` that takes from `folder` what the run-time compiler cannot give: there is none,
 * or it fits neither device nor driver. Where the folder has not the kernel, the refusal stands.
 */
export function precompiledBuild(device: OpenDevice, folder: string): OpenDevice['build'] {
  const build = device.build.bind(device);
  const [architecture = ''] = device.info.features;
  const places = targetsFor(architecture).map((target) => join(folder, target))
    .filter((place) => existsSync(join(place, INDEX_FILE)));
  let indexes: ReadonlyMap<string, Index> | undefined;
  return (code, name, shape) => {
    try {
      return build(code, name, shape);
    } catch (error) {
      const isRefused = (error as NativeError).code === 'DEVICE_CODE_REFUSED';
      if (!isRefused || typeof code !== 'string') throw error;
      indexes ??= new Map(places.map((place) => [place, readIndex(place)]));
      for (const [place, { rounding, kernels }] of indexes) {
        const kernel = kernels[hashOf(code)];
        if (kernel === undefined) continue;
        // As `binaryOf` begins: `Context::recipe` in core/cuda/context.cc.
        const recipe = Buffer.from(`${[architecture, ...rounding].join(' ')}\0`);
        const binary = Buffer.concat([recipe, readModule(place, kernel.module)]);
        return build(binary, kernel.symbol, shape);
      }
      throw error;
    }
  };
}

function readIndex(place: string): Index {
  const file = join(place, INDEX_FILE);
  try {
    const { rounding, kernels } = JSON.parse(readFileSync(file, 'utf8')) as Partial<Index>;
    if (Array.isArray(rounding) && kernels instanceof Object) return { rounding, kernels };
  } catch (cause) {
    throw damaged(file, { cause });
  }
  throw damaged(file);
}

/** Drivers take a module without its length, and would read past the end of half a file. */
function readModule(place: string, module: string): Uint8Array {
  const file = join(place, module);
  const bytes = existsSync(file) ? readFileSync(file) : undefined;
  if (bytes === undefined || hashOf(bytes) !== module) throw damaged(file);
  return bytes;
}

function damaged(file: string, options?: ErrorOptions): NativeError {
  const message = `${file} is missing or damaged: unpack the bundle again, or \`npm run kernels\``;
  return new NativeError('DEVICE_CODE_REFUSED', message, options);
}
