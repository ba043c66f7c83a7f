import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { inRoot, root } from '../bootstrap/paths.mjs';
import { isStandaloneNode, packBundle } from '../bundle/pack.mjs';

const canPack = `${process.platform}-${process.arch}` === 'linux-x64' && isStandaloneNode();

const refusalOf = (...args) =>
  spawnSync(process.execPath, [inRoot('tools', 'bundle.mjs'), ...args], { encoding: 'utf8' });

describe.skipIf(!canPack)('a bundle in an empty folder, with an empty PATH', () => {
  let folder;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'ganglion-bundle-'));
    const file = join(folder, 'bundle.tar');
    packBundle(root, { name: 'ganglion', file });
    spawnSync('tar', ['-xf', file, '-C', folder]);
    rmSync(file);
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  const run = (...args) => {
    const options = { cwd: folder, env: { PATH: '' }, encoding: 'utf8' };
    const { status, stdout } = spawnSync(join(folder, 'ganglion', 'ganglion'), args, options);
    return { status, stdout };
  };

  test('runs the kit', { tags: 'long' }, () => {
    const { status, stdout } = run('kits', '--short', 'reference');
    expect(stdout).toMatch(/^# pass [1-9]\d+$/m);
    expect([status, /^# fail .*$/m.exec(stdout)?.[0]]).toEqual([0, '# fail 0']);
  }, 120_000);

  test('takes no libatomic from the host', () => {
    const options = { env: { LD_DEBUG: 'libs' }, encoding: 'utf8' };
    const { stderr } = spawnSync(join(folder, 'ganglion', 'ganglion'), ['--help'], options);
    const libraries = stderr.match(/(?<=calling init: ).*/g);
    expect(libraries).toContainEqual(expect.stringContaining('libstdc++'));
    expect(libraries.filter((path) => /libatomic/.test(path) && !path.startsWith(folder)))
      .toEqual([]);
  });

  test('fails for a backend that is not known', () => {
    const { status, stdout } = run('kits', 'abacus');
    expect([status, stdout]).toEqual([1, expect.stringContaining('known are reference, ')]);
  });

  test('measures, and has the command', () => {
    const args = ['--case', 'slab', '--peer', 'none', '--size', 'small', '--samples', '1'];
    const { status, stdout } = run('bench', 'memory', ...args, '--json');
    expect([status, JSON.parse(stdout.split('\n')[0])]).toMatchObject([0, { case: 'slab' }]);
    expect(run('--help')).toEqual({ status: 0, stdout: expect.stringContaining('ganglion train') });
  });
});

test('what it cannot make is refused in a sentence', () => {
  expect(refusalOf('--target', 'plan9')).toMatchObject({
    status: 2, stderr: '--target plan9 is not supported: known is linux-x64\n',
  });
  expect(refusalOf('--out', 'bundle.zip')).toMatchObject({
    status: 2, stderr: '--out bundle.zip must end with .tar.gz, .tar.xz, .tar\n',
  });
});

test.each([
  [{ node_shared: false, node_shared_libuv: false, node_use_openssl: true }, true],
  [{ node_shared_zlib: false, node_shared_zlib_include_dirs: [] }, true],
  [{ node_shared: true }, false],
  [{ node_shared: false, node_shared_openssl: true }, false],
])('a Node built with %o is all that a bundle needs of it: %s', (variables, isEnough) => {
  expect(isStandaloneNode(variables)).toBe(isEnough);
});
