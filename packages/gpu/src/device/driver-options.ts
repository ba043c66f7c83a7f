import type { Cache } from '@ganglion/runtime/contract';
import type { NativeDriver } from '../contract/device.js';
import { checkOptions } from '../operand-check.js';

/** Options of the backends that run on a driver of the native addon. */
export interface DriverOptions {
  /** That of `native()` of @ganglion/native which has the backend's name. */
  readonly driver: NativeDriver;
  /**
   * Which of `driver.devices()`.
   * @default 0
   */
  readonly device?: number | undefined;
  /**
   * Where compiled kernels are kept for other processes, such as `nodeCache` of @ganglion/runtime.
   * Whoever can write there has the device run what they like. For drivers that keep none: PoCL
   * does, and compiles a kernel twice to give it away; llvmpipe gives nothing that saves time.
   * @default none
   */
  readonly cache?: Cache | undefined;
}

type Resolved = Required<Omit<DriverOptions, 'cache'>> & Pick<DriverOptions, 'cache'>;

/**
 * @param own options that the backend has beside these, and resolves itself.
 * @throws GpuError GPU_OPTION_INVALID
 */
export function resolveDriverOptions(
  backend: string,
  options: DriverOptions,
  own: readonly string[] = [],
): Resolved {
  const { driver, device = 0, cache } = options;
  checkOptions(backend, options, ['driver', 'device', 'cache', ...own]);
  return { driver, device, cache };
}
