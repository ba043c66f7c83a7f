import { createHash } from 'node:crypto';
import type { Cache } from '@ganglion/runtime/contract';
import type { NativeDevice } from '../contract/device.js';

/**
 * `native.build` that first looks for what a device of this name and driver has compiled before.
 * The code stands for the kernel: it is all that the driver gets of it, and it also changes with
 * how kernels are written for the driver.
 */
export function cachedBuild(native: NativeDevice, cache: Cache): NativeDevice['build'] {
  const { name: device, driver } = native.info;
  return (code, name, shape) => {
    const hash = createHash('sha256').update(code).digest('hex');
    const key = JSON.stringify(['kernel', device, driver, name, hash]);
    const binary = cache.read(key);
    if (binary !== undefined) {
      try {
        return native.build(binary, name, shape);
      } catch {
        // A driver may refuse its own binaries, in words of its own. A device that has failed says
        // so again below.
      }
    }
    const kernel = native.build(code, name, shape);
    try {
      const compiled = native.binaryOf(kernel);
      if (compiled.length > 0) cache.write(key, compiled);
    } catch (error) {
      native.release(kernel);
      throw error;
    }
    return kernel;
  };
}
