/** The devices that a node tells its cluster of, as a part. */
import type { DriverName } from '../drivers.js';
import { AppError, textOf } from '../errors.js';
import { loadDriver, resolveModule } from '../native-module.js';
import { nodePart } from './part.js';
import type { PartFactory } from './part.js';
import { invalid, requireKnown } from './refusals.js';

/** Where devices are looked for. */
export interface GpusOptions {
  /** Drivers of the native addon. One that finds no device refuses the node. */
  readonly backends: readonly Exclude<DriverName, 'metal'>[];
  /** The addon's module, as seen from the node's `root`. @default '@ganglion/native' */
  readonly native?: string;
}

/** All devices of these backends. Those of `cuda` and `rocm` also say how busy they are. */
export const gpus: PartFactory<'gpu', GpusOptions> =
  nodePart('gpu', import.meta.url, 'gpus', async (options, { root }) => {
    requireKnown('gpus', options, ['backends', 'native']);
    // Here, so that a node without devices imports no backend.
    const { gpusOf, gpuUsageOf } = await import('@ganglion/gpu');
    const { DEFAULT_NATIVE, DRIVERS } = await import('../drivers.js');
    const known = Object.keys(DRIVERS).filter((name) => name !== 'metal');
    const { backends } = options;
    if (!Array.isArray(backends) || backends.some((name) => !known.includes(name)))
      throw invalid(`gpus has the backends ${backends}, must be a list of ${known.join(', ')}`);
    const found = await Promise.all(options.backends.map(async (name) => {
      try {
        const module = resolveModule(options.native ?? DEFAULT_NATIVE, root);
        const driver = await loadDriver(module, name);
        if (driver.devices().length === 0) throw new RangeError('its driver finds none');
        return [name, driver] as const;
      } catch (cause) {
        const message = `the node has no device of ${name}: ${textOf(cause)}`;
        throw new AppError('APP_DEVICE_UNAVAILABLE', message, { cause });
      }
    }));
    const drivers = Object.fromEntries(found);
    return { gpus: gpusOf(drivers), readUsage: gpuUsageOf(drivers) };
  });
