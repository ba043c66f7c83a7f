import { describe, expect, it } from 'vitest';

import { readLimits } from './cgroup.js';

const ROOT = '/sys/fs/cgroup';
const NONE = { cpuQuotas: [], memoryUsage: 0 };

type Texts = Readonly<Record<string, string | undefined>>;

/** The files of a group that has used 2.5 s, and 600 bytes of which 200 are inactive cache. */
function group(path: string, cpuMax: string, memoryMax: string): Texts {
  return {
    [`${ROOT}${path}/cpu.max`]: `${cpuMax}\n`,
    [`${ROOT}${path}/cpu.stat`]: 'usage_usec 2500000\nuser_usec 2000000\nsystem_usec 500000\n',
    [`${ROOT}${path}/memory.max`]: `${memoryMax}\n`,
    [`${ROOT}${path}/memory.current`]: '600\n',
    [`${ROOT}${path}/memory.stat`]: 'anon 300\nfile 300\ninactive_file 200\nactive_file 100\n',
  };
}

function limitsOf(own: string | undefined, files: Texts): Promise<unknown> {
  const texts: Texts = { '/proc/self/cgroup': own, ...files };
  return readLimits(async (path) => texts[path] ?? Promise.reject(new Error('ENOENT')));
}

describe('ARCHITECTURE-D6: readLimits', () => {
  const container = group('', '50000 100000', '1000');
  const quota = { group: ROOT, cpus: 0.5, usedMs: 2_500 };

  it('finds those of a container at the root, and counts no inactive cache', async () => {
    expect(await limitsOf('0::/\n', container)).toEqual({ cpuQuotas: [quota], memoryUsage: 0.4 });
  });

  it('finds those of the groups above, each with its own use', async () => {
    const limits = await limitsOf('1:name=systemd:/other\n0::/pods/a pod/node\n', {
      ...group('/pods', '40000 10000', '2000'),
      [`${ROOT}/pods/cpu.stat`]: 'usage_usec 9000000\n',
      [`${ROOT}/pods/memory.current`]: '1700\n',
      ...group('/pods/a pod', 'max 100000', 'max'),
      ...group('/pods/a pod/node', '50000 100000', '1000'),
    });
    expect(limits).toEqual({
      cpuQuotas: [
        { group: `${ROOT}/pods`, cpus: 4, usedMs: 9_000 },
        { ...quota, group: `${ROOT}/pods/a pod/node` },
      ],
      memoryUsage: 0.75,
    });
  });

  it.each([
    ['without cgroups', undefined, container],
    ['with cgroup v1 alone', '10:memory:/\n1:cpu:/\n', container],
    ['outside the group of its namespace', '0::/../other\n', container],
    ['where none is set', '0::/\n', group('', 'max 100000', 'max')],
  ])('finds none %s', async (_, own, files) => {
    expect(await limitsOf(own, files)).toEqual(NONE);
  });

  it.each([
    ['cpu.stat', { cpuQuotas: [], memoryUsage: 0.4 }],
    ['memory.current', { cpuQuotas: [quota], memoryUsage: 0 }],
    ['memory.stat', { cpuQuotas: [quota], memoryUsage: 0 }],
  ])('passes over a limit whose %s cannot be read or understood', async (file, limits) => {
    for (const text of [undefined, '', 'what\n'])
      expect(await limitsOf('0::/\n', { ...container, [`${ROOT}/${file}`]: text })).toEqual(limits);
  });
});
