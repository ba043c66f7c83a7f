/**
 * The device module of a run: what kernel actors import to make their backend. This module's own
 * URL says which.
 *
 * `?driver=NAME&module=<URL>` is the first device of a driver, with `bf16` for a run that has
 * such products. Without it the backend is the cpu:
 * `?native=<URL>` names the kernels to inject, with `threads=N`, `oversubscribe`, `lends` and `amx`
 * as `cpu` takes them; without them it runs WebAssembly and TypeScript (decision 0003).
 */
import { cpu } from '@ganglion/gpu';
import type { BackendFactory } from '@ganglion/gpu/contract';

import { DRIVERS, isDriver } from './drivers.js';
import { loadKernels } from './native-module.js';

const { searchParams } = new URL(import.meta.url);

async function cpuDevice(): Promise<BackendFactory> {
  const native = searchParams.get('native');
  return cpu({
    kernels: native === null ? undefined : await loadKernels(native),
    threads: Number(searchParams.get('threads') ?? 1),
    oversubscribe: searchParams.has('oversubscribe'),
    lends: searchParams.has('lends'),
    amx: searchParams.has('amx'),
  });
}

const driver = searchParams.get('driver') ?? '';

/** The backend of this thread. */
export const device: BackendFactory = isDriver(driver)
  ? await DRIVERS[driver].load(searchParams.get('module') ?? '', searchParams.has('bf16'))
  : await cpuDevice();
