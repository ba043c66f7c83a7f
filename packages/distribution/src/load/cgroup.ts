/**
 * The limits that cgroup v2 sets for this process, and their use. What is missing or cannot be read
 * is no limit. The files are those of the kernel's Documentation/admin-guide/cgroup-v2.rst.
 */
import type { CpuQuota, ReadText } from './proc-texts.js';

/** Of the process's own group and those above it. */
export interface Limits {
  readonly cpuQuotas: readonly CpuQuota[];
  /** Share in use of the memory limit that is fullest; 0 if there is none. */
  readonly memoryUsage: number;
}

const MOUNT = '/sys/fs/cgroup';

/** Folders from the root, which in a container is the container's group, down to the own. */
function groupsOf(text: string): readonly string[] {
  const names = /^0::(\/.*)$/m.exec(text)?.[1]?.split('/').filter((name) => name !== '');
  // A process outside its namespace's group is below none that it can see.
  if (names === undefined || names.includes('..')) return [];
  return [MOUNT, ...names.map((_, index) => [MOUNT, ...names.slice(0, index + 1)].join('/'))];
}

async function cpuQuotaOf(group: string, read: ReadText): Promise<CpuQuota | undefined> {
  const [, quota, period] = /^(\d+) (\d+)$/m.exec(await read(`${group}/cpu.max`)) ?? [];
  if (quota === undefined) return undefined;
  const used = /^usage_usec (\d+)$/m.exec(await read(`${group}/cpu.stat`))?.[1];
  if (used === undefined) return undefined;
  return { group, cpus: Number(quota) / Number(period), usedMs: Number(used) / 1_000 };
}

async function memoryUsageOf(group: string, read: ReadText): Promise<number> {
  const bytes = async (file: string, pattern = /^(\d+)$/m): Promise<number> =>
    Number(pattern.exec(await read(`${group}/${file}`))?.[1]);
  const limit = await bytes('memory.max');
  if (Number.isNaN(limit)) return 0;
  // The cache of files grows up to the limit, and the kernel takes its inactive part back first.
  const [current, inactive] =
    await Promise.all([bytes('memory.current'), bytes('memory.stat', /^inactive_file (\d+)$/m)]);
  const usage = (current - inactive) / limit;
  return Number.isNaN(usage) ? 0 : usage;
}

/** Reads all anew: a limit may be changed, and a process moved, while it runs. Never rejects. */
export async function readLimits(readText: ReadText): Promise<Limits> {
  const read: ReadText = (path) => readText(path).catch(() => '');
  const groups = groupsOf(await read('/proc/self/cgroup'));
  const [quotas, usages] = await Promise.all([
    Promise.all(groups.map((group) => cpuQuotaOf(group, read))),
    Promise.all(groups.map((group) => memoryUsageOf(group, read))),
  ]);
  return {
    cpuQuotas: quotas.filter((quota) => quota !== undefined),
    memoryUsage: Math.max(0, ...usages),
  };
}
