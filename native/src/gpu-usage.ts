import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { DeviceInfo, ReadUsage } from './device.js';

/** How busy the GPUs of a driver are, by their PCI addresses, which no order of devices changes. */

type UsageOf = (busId: string) => Promise<number | undefined>;

/** Asks for one card at a time: a driver that hangs then holds one thread of libuv, not all. */
export function usageReader(devices: () => readonly DeviceInfo[], usageOf: UsageOf): ReadUsage {
  let found: readonly DeviceInfo[] | undefined;
  return async () => {
    const shares = [];
    for (const { busId } of (found ??= devices())) shares.push(await usageOf(busId));
    return shares;
  };
}

/** What Linux's amdgpu driver says of a card; nothing for one that sleeps or has no such sensor. */
export async function amdgpuUsage(
  busId: string,
  folder = '/sys/bus/pci/devices',
): Promise<number | undefined> {
  const file = join(folder, busId.toLowerCase(), 'gpu_busy_percent');
  const percent = Number.parseInt(await readFile(file, 'utf8').catch(() => ''), 10);
  return percent >= 0 && percent <= 100 ? percent / 100 : undefined;
}
