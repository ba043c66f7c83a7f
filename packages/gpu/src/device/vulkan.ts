import type { BackendFactory } from '../contract.js';
import type { DeviceFactory } from '../contract/device.js';
import { exactOn } from '../kernel/spirv-trial.js';
import type { SpirvDevice } from '../kernel/spirv-writer.js';
import { writeSpirv } from '../kernel/spirv-writer.js';
import { deviceBackend } from './device-backend.js';
import type { DriverOptions } from './driver-options.js';
import { resolveDriverOptions } from './driver-options.js';
import { nativeDevice } from './native-device.js';

/**
 * Programs on a device of this machine that has Vulkan 1.2 or later.
 * @throws GpuError GPU_OPTION_INVALID
 */
export function vulkan(options: DriverOptions): BackendFactory<'vulkan'> {
  return deviceBackend('vulkan', vulkanDevice(options));
}

/** The device itself, for kernels of one's own. @throws GpuError GPU_OPTION_INVALID */
export function vulkanDevice(options: DriverOptions): DeviceFactory {
  // Of a device that is opened again, it is known.
  let exact: SpirvDevice['exact'] | undefined;
  return nativeDevice({
    backend: 'vulkan',
    ...resolveDriverOptions('vulkan', options),
    lacks: () => (exact?.includes('subnormal') === true ? [] : ['subnormal']),
    cutsLoops: ({ name }) => name.startsWith('llvmpipe'),
    writerFor: (native) => {
      exact ??= exactOn(native);
      const { features, subgroupSize } = native.info;
      const device = { features, subgroupSize, exact };
      return (kernel) => writeSpirv(kernel, device);
    },
  });
}
