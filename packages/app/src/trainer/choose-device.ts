/** Chooses what a run computes on, before any thread is started. */
import type { GpuInfo } from '@ganglion/distribution/contract';
import { canRunWasm } from '@ganglion/gpu';
import { createAllocator, createHostArena } from '@ganglion/memory';

import { DEFAULT_NATIVE, DRIVERS, isDriver } from '../drivers.js';
import type { DriverName } from '../drivers.js';
import { AppError, textOf } from '../errors.js';
import { loadKernels, resolveModule } from '../native-module.js';

/** How a device is asked for. */
export interface DeviceRequest {
  /**
   * 'auto' and 'cpu': native kernels where they load, else WebAssembly. Others: the first device of
   * that driver. 'auto' takes none of them: no driver says whether its device is faster than the
   * kernels, and no GPU has been measured yet.
   */
  readonly device: DeviceName;
  /** Module of the addon, or false for none; `undefined`: the default, which may be missing. */
  readonly native: string | false | undefined;
  /** URL of the training script, from where `native` is looked for. */
  readonly module: string;
  /** Threads that each worker computes on. */
  readonly threads: number;
  readonly oversubscribe: boolean;
  /** Whether workers lend their CPUs to each other (decision 0035). */
  readonly lends: boolean;
  /** Whether the run has products of bf16. */
  readonly hasBf16: boolean;
}

/** Names that `--device` takes. */
export type DeviceName = 'auto' | 'cpu' | DriverName;
export const DEVICE_NAMES: readonly DeviceName[] = Object.freeze([
  'auto', 'cpu', ...(Object.keys(DRIVERS) as DriverName[]),
]);

/** A device as kernel actors are told of it. */
export interface ChosenDevice {
  readonly backend: { readonly module: string; readonly name: string };
  /** Its supervisor in the tree of the run. */
  readonly name: 'cpu' | DriverName;
  /** For people: `native avx2`, `WebAssembly SIMD`, or name and driver of a device. */
  readonly title: string;
  /** The device, unless it is the cpu. */
  readonly gpus: readonly GpuInfo[];
  /** Whether it computes in the memory of the host. */
  readonly hostMemory: boolean;
  /** Numeric profile and level, so that a resumed run can be refused (NUMERICS-N6). */
  readonly profile: string;
  /** Why native kernels are not used, where they were looked for. */
  readonly note: string | undefined;
}

const FACTORY = 'device';
const CPU = { name: 'cpu', gpus: [], hostMemory: true } as const;
const PLAIN: Omit<ChosenDevice, 'note'> = {
  ...CPU,
  backend: { module: new URL('../device.js', import.meta.url).href, name: FACTORY },
  title: canRunWasm() ? 'WebAssembly SIMD' : 'plain TypeScript',
  profile: 'plain-f32',
};

/**
 * @throws AppError APP_DEVICE_UNAVAILABLE if kernels or a device that were named are not there, or
 *   kernels that were found do not have the level that the environment names; APP_OPTION_INVALID
 *   for more threads than one without kernels, and for a driver of the addon without the addon.
 */
export async function chooseDevice(request: DeviceRequest): Promise<ChosenDevice> {
  const { device } = request;
  return isDriver(device) ? chooseDriver(device, request) : chooseCpu(request);
}

/** Opens the device for a moment, so that one that is not there is refused here. */
async function chooseDriver(
  name: DriverName,
  { native, module: from, hasBf16 }: DeviceRequest,
): Promise<ChosenDevice> {
  const driver = DRIVERS[name];
  const isNative = driver.package === DEFAULT_NATIVE;
  if (isNative && native === false) {
    const message = `device is ${name}, which needs the native addon: it cannot be left out`;
    throw new AppError('APP_OPTION_INVALID', message);
  }
  const module = installed((isNative && native) || driver.package, from, name);
  try {
    const factory = await driver.load(module, hasBf16);
    const arena = createHostArena({ id: 0, sizeBytes: 1 });
    const backend = factory({ arenas: [arena], allocator: createAllocator({ arena }) });
    const { info, capabilities } = backend;
    backend.close();
    const device = new URL('../device.js', import.meta.url);
    device.searchParams.set('driver', name);
    device.searchParams.set('module', module);
    if (hasBf16) device.searchParams.set('bf16', 'true');
    return {
      backend: { module: device.href, name: FACTORY },
      name,
      title: `${info.name}, ${info.driver}`,
      gpus: [info],
      hostMemory: capabilities.hostMemory,
      profile: capabilities.numericProfile,
      note: undefined,
    };
  } catch (error) {
    const message = `the device ${name} cannot be used: ${firstLine(error)}`;
    throw new AppError('APP_DEVICE_UNAVAILABLE', message, { cause: error });
  }
}

function installed(specifier: string, from: string, device: DriverName): string {
  try {
    return resolveModule(specifier, from);
  } catch (error) {
    const message = `the device ${device} needs the package ${specifier}, which is not installed`;
    throw new AppError('APP_DEVICE_UNAVAILABLE', message, { cause: error });
  }
}

async function chooseCpu(request: DeviceRequest): Promise<ChosenDevice> {
  const { native, module, threads, oversubscribe, lends, hasBf16 } = request;
  if (native === false) return plain(threads, undefined);
  try {
    const url = resolveModule(native ?? DEFAULT_NATIVE, module);
    const kernels = await loadKernels(url);
    const usesAmx = hasBf16 && kernels.runsAmx?.() === true;
    const device = new URL('../device.js', import.meta.url);
    device.searchParams.set('native', url);
    if (threads > 1) device.searchParams.set('threads', String(threads));
    if (oversubscribe) device.searchParams.set('oversubscribe', 'true');
    if (lends) device.searchParams.set('lends', 'true');
    if (usesAmx) device.searchParams.set('amx', 'true');
    const backend = { module: device.href, name: FACTORY };
    const title = `native ${kernels.level}${threads === 1 ? '' : ` on ${threads} threads`}`;
    const profile = usesAmx ? 'fma-f32+amx-bf16' : 'fma-f32';
    return { ...CPU, backend, title, profile, note: undefined };
  } catch (error) {
    const line = firstLine(error);
    if (native === undefined && !isChoice(error)) {
      return plain(threads, `native kernels are not used: ${line}`);
    }
    const message = `the native kernels of ${native ?? DEFAULT_NATIVE} cannot be loaded: ${line}`;
    throw new AppError('APP_DEVICE_UNAVAILABLE', message, { cause: error });
  }
}

function firstLine(error: unknown): string {
  return textOf(error).split('\n', 1)[0] ?? '';
}

function plain(threads: number, note: string | undefined): ChosenDevice {
  if (threads === 1) return { ...PLAIN, note };
  const because = note === undefined ? '' : `; ${note}`;
  const message =
    `threads is ${threads}: without native kernels cpu computes on one thread${because}`;
  throw new AppError('APP_OPTION_INVALID', message);
}

/** Whether kernels are there and refuse what the environment asks of them. */
function isChoice(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'NATIVE_LEVEL_UNKNOWN';
}
