import type { GpuInfo, NodeLoad } from '@ganglion/distribution/contract';
import type { NativeDriver } from '../contract/device.js';

/**
 * The devices of drivers by the names of their backends: what a node tells its cluster of itself,
 * as `gpus` of `joinCluster`.
 */
export function gpusOf(drivers: Readonly<Record<string, NativeDriver>>): readonly GpuInfo[] {
  return Object.entries(drivers).flatMap(([backend, driver]) =>
    driver.devices().map(({ name, driver: version, memoryBytes }) =>
      ({ backend, name, memoryBytes, driver: version })));
}

/** Reads how busy those of `gpusOf` are, in their order: `readGpuUsage` of a node's load probe. */
export function gpuUsageOf(
  drivers: Readonly<Record<string, NativeDriver>>,
): () => Promise<NodeLoad['gpuUsage']> {
  const readers = Object.values(drivers).map((driver) => {
    const unknown = driver.devices().map(() => undefined);
    return driver.readUsage ?? (() => unknown);
  });
  return async () => readers.flatMap((read) => read());
}
