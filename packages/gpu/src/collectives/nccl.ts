import type { Channel, Collectives, Membership, Transfer } from '../contract/collectives.js';
import type { Device, NativeChannels } from '../contract/device.js';
import { OpenDevice, translated } from '../device/native-device.js';
import { GpuError } from '../errors.js';

/**
 * NCCL, for devices of `cudaDevice`, each on a GPU of its own. Its library is looked for where
 * those of the device are. NCCL has no authentication: use it on a network that you trust.
 */
export function nccl(): Collectives {
  return { createGroup: (device) => call(device, (native) => native.createGroup()), connect };
}

function connect({ group, device, rank, worldSize }: Membership): Channel {
  const channel = call(device, (native) => native.connect(group, rank, worldSize));
  return {
    exchange: (sends, receives) =>
      call(device, (native) => native.exchange(channel, wordsOf(sends), wordsOf(receives))),
    sum: ({ buffer, first, length }) =>
      call(device, (native) => native.sum(channel, buffer, first, wordOf(length))),
    poll: () => call(device, (native) => native.poll(channel)),
    close: () => call(device, (native) => native.disconnect(channel)),
  };
}

function wordsOf(transfers: readonly Transfer[]): Uint32Array {
  return Uint32Array.from(
    transfers.flatMap(({ buffer, first, length, peer }) => [buffer, first, wordOf(length), peer]));
}

/** The largest buffer has one element more than a word counts. */
function wordOf(length: number): number {
  if (length < 2 ** 32) return length;
  throw new GpuError('GPU_NOT_SUPPORTED', `${length} elements at once, the limit is 2^32 - 1`);
}

function call<Result>(device: Device, run: (native: NativeChannels) => Result): Result {
  const { backend, name } = device.info;
  const native = OpenDevice.nativeOf(device);
  if (native === undefined)
    throw new GpuError('GPU_NOT_SUPPORTED', `NCCL joins CUDA devices, and ${name} is none`);
  return translated(backend, () => run(native));
}
