/**
 * What a run takes of the native addon, a module that no layer imports: found by its URL, taken as
 * a value.
 */
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';

import type { NativeKernels } from '@ganglion/gpu/contract';
import type { NativeDriver } from '@ganglion/gpu/kernels';

/**
 * Imports `module` and returns `native().kernels`.
 * @throws whatever the module throws, or TypeError if it is not such a module.
 */
export async function loadKernels(module: string): Promise<NativeKernels> {
  const { kernels } = await load<{ readonly kernels?: NativeKernels }>(module);
  if (typeof kernels?.run !== 'function') throw new TypeError(`${module} gives no kernels`);
  return kernels;
}

/** As `loadKernels`, of the driver that has this name there. */
export async function loadDriver(module: string, name: string): Promise<NativeDriver> {
  const driver = (await load<Readonly<Record<string, NativeDriver | undefined>>>(module))[name];
  if (typeof driver?.open !== 'function') throw new TypeError(`${module} gives no driver ${name}`);
  return driver;
}

async function load<Parts>(module: string): Promise<Parts> {
  const { native } = (await import(module)) as { readonly native?: unknown };
  if (typeof native !== 'function') throw new TypeError(`${module} exports no function native`);
  return native() as Parts;
}

/** URL of a module as seen from `from`, or else from this package. */
export function resolveModule(specifier: string, from: string): string {
  if (/^(file|data|node):/.test(specifier)) return specifier;
  try {
    return pathToFileURL(createRequire(from).resolve(specifier)).href;
  } catch {
    return import.meta.resolve(specifier);
  }
}
