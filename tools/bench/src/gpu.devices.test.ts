import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, onTestFinished, test } from 'vitest';

const beside = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const FAKES = beside('../../../native/build/fakes/cuda');
const PRODUCT = /^sum 0\.478 error 0\.0e\+0+$/;

const linesOf = (text: Buffer): readonly unknown[] =>
  String(text).trim().split('\n').map((line): unknown => JSON.parse(line));

describe.for([
  ['gemm', 'bf16-4096', ['throughput'], PRODUCT],
  ['attention', 'bf16', ['throughput', 'forward', 'backward'], /^error \d\.\de-[3-8]$/],
] as const)('%s/%s', ([suite, name, metrics, check]) => {
  const bench = (words: string, ...more: readonly string[]): readonly unknown[] => {
    const args = [suite, '--case', name, '--size', 'small', '--samples', '1', '--json', ...more];
    const env = {
      ...process.env,
      GANGLION_CUDA_LIBRARIES: FAKES, GANGLION_FAKE_CUDA: words, CUDA_VISIBLE_DEVICES: '',
    };
    return linesOf(execFileSync(process.execPath, [beside('../dist/main.js'), ...args], { env }));
  };

  test('has the right results on the fake', ({ skip }) => {
    skip(!existsSync(FAKES), 'no fakes: build the addon on Linux');
    expect(bench('', '--peer', 'none')).toMatchObject(metrics.map((metric) =>
      ({ metric, value: expect.any(Number), check: expect.stringMatching(check) })));
  });

  test('is a skipped line for each side without a GPU', () => {
    const line = { skipped: expect.any(String) };
    expect(bench('initialize=100')).toMatchObject([line, line]);
  });
});

test('the peer calls cuBLASLt as its headers say, and has the same product', ({ skip }) => {
  const headers = join(process.env['GANGLION_CUDA_LIBRARIES'] ?? '/usr/local/cuda/lib64', '..');
  skip(!existsSync(`${headers}/include/cublasLt.h`), 'no cublasLt.h: install the CUDA toolkit');
  const folder = mkdtempSync(join(tmpdir(), 'cublaslt-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [source, fake] = [beside('./fixtures/fake_cublaslt.cc'), join(folder, 'libcuda.so.1')];
  execFileSync('g++', ['-O1', '-shared', '-fPIC', `-I${headers}/include`, source, '-o', fake]);
  symlinkSync(fake, join(folder, 'libcublasLt.so.13'));
  const output = execFileSync('python3', [beside('../peers/cublaslt/gemm.py'), '128', '2'], {
    env: { ...process.env, GANGLION_CUDA_LIBRARIES: folder }, input: 'sample\n',
  });
  expect(linesOf(output))
    .toMatchObject([{ ready: true }, { completed: 2, check: expect.stringMatching(PRODUCT) }]);
});
