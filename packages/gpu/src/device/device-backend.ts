import { ProgramBackend } from '../binding/program-backend.js';
import { Scratch } from '../binding/scratch.js';
import type {
  Backend, BackendCapabilities, BackendComponents, BackendFactory,
} from '../contract.js';
import type { Device, DeviceFactory } from '../contract/device.js';
import { OP_KINDS } from '../operands.js';
import { DTYPES } from '../shape.js';
import { viewsInPlace } from '../views-in-place.js';
import type { DeviceMemory } from './device-memory.js';
import { DeviceHeap } from './device-memory.js';
import { DeviceRunner } from './device-runner.js';
import { HostMemory } from './host-memory.js';
import { LabelCheck } from './label-check.js';
import { LoadedKernels } from './loaded-kernels.js';

/** The backend of every device that runs kernels: programs are lowered to them. */

/**
 * `deviceBackend('opencl', open)`; the device is opened when the backend is made, and closed with
 * it.
 */
export function deviceBackend<const Name extends string>(
  name: Name,
  open: DeviceFactory,
): BackendFactory<Name> {
  const create = ({ arenas }: BackendComponents): Backend<Name> => {
    const device = open();
    const heap = new DeviceHeap(device);
    const hosted = new HostMemory(device, heap, arenas);
    const scratch = new Scratch<DeviceMemory>((sizeBytes) => heap.take(sizeBytes));
    const [kernels, labels] = [new LoadedKernels(device), new LabelCheck(device)];
    return new ProgramBackend({
      name,
      info: device.info,
      capabilities: capabilitiesOf(device),
      scratch,
      take: (sizeBytes) => heap.take(sizeBytes),
      wrap: (block) => hosted.wrap(block),
      write: ({ buffer, start, host }, bytes, at) => {
        if (host === undefined) device.write(buffer, start + at, bytes);
        else host.set(bytes, at);
      },
      read: ({ buffer, start, host }, into, at) => {
        if (host === undefined) device.read(buffer, start + at, into);
        else into.set(host.subarray(at, at + into.length));
      },
      // Whether a factor of bf16 runs on tensor cores, and so its bits, depends on how it lies.
      rewrite: (program) => viewsInPlace(program, { dtypes: ['f32'], mapStepMax: Infinity }),
      createRunner: (program) => new DeviceRunner(program, { device, kernels, scratch, labels }),
      synchronize: () => device.synchronize(),
      close: () => device.close(),
    });
  };
  return Object.freeze(Object.assign(create, { backendName: name }));
}

/** Bits are those of native cpu kernels where the device keeps every promise and tunes nothing. */
function capabilitiesOf({ info, importMemory, lacks = [], tuning }: Device): BackendCapabilities {
  const portable = lacks.length === 0 ? 'fma-f32' : `${info.backend}-f32`;
  return Object.freeze({
    dtypes: DTYPES,
    ops: OP_KINDS,
    threads: 'owner' as const,
    hostMemory: importMemory !== undefined,
    numericProfile: tuning === undefined ? portable : `${portable}+${tuning.profile}`,
    lacks,
  });
}
