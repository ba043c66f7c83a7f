import { nodeThreads } from '@ganglion/runtime';
import { expect, test } from 'vitest';

import { resolveTrainOptions } from './options.js';
import { prepare } from './prepare.js';

const GPT = new URL('../../dist/fixtures/tiny-gpt.js', import.meta.url);
const native = 'data:text/javascript,export const native = () => ({ kernels: { run() {} } })';

test.each([
  [{ observer: () => 0 }, 'observer has no function onEvent'],
  [{ signal: new AbortController() }, 'signal is none, such as that of an AbortController'],
  [{ name: 5 }, 'name is no string'],
  [{ runs: new URL('file:///runs') }, 'runs is no string'],
  [{ kills: [null] }, expect.stringContaining('atStep of a kill is undefined')],
])('refuses %o of a caller without types', (options, message) => {
  expect(() => resolveTrainOptions(options as never))
    .toThrow(expect.objectContaining({ code: 'APP_OPTION_INVALID', message }));
});

test.each([
  { workers: 1, threads: 1, lends: false },
  { workers: 2, threads: 1, lends: true },
  { workers: 2, threads: 2, lends: true },
  { workers: 2, threads: 3, lends: false },
])('on 4 CPUs, $workers workers of $threads threads lend: $lends', async ({ lends, ...counts }) => {
  const options = resolveTrainOptions({ ...counts, native, oversubscribe: true, name: 'unmade' });
  const { device } = await prepare(GPT, options, { ...nodeThreads(), cpuCount: 4 });
  expect(new URL(device.backend.module).searchParams.has('lends')).toBe(lends);
});
