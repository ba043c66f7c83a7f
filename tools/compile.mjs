/**
 * Compiles src/**\/*.ts to dist/**\/*.js with swc (types come from `tsc -b`). Tests and benchmarks
 * stay uncompiled. In a package's folder it compiles that one, with `--all` every one.
 */
import { transformFile } from '@swc/core';
import { mkdir, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { workspaceFolders } from './bootstrap/build.mjs';
import { inRoot, root } from './bootstrap/paths.mjs';

const OPTIONS = {
  swcrc: false,
  sourceMaps: true,
  jsc: { target: 'esnext', parser: { syntax: 'typescript' }, keepClassNames: true,
    rewriteRelativeImportExtensions: true, transform: { useDefineForClassFields: false } },
  module: { type: 'nodenext' },
};
const EXCLUDED = /\.(test|bench|test-d)\.ts$|\.d\.ts$/;

async function compileFile(source, target) {
  const age = await stat(target).then((s) => s.mtimeMs, () => -1);
  if (age > (await stat(source)).mtimeMs) return;
  const sourceFileName = relative(dirname(target), source);
  const { code, map } = await transformFile(source, { ...OPTIONS, sourceFileName });
  await mkdir(dirname(target), { recursive: true });
  await writeFile(`${target}.map`, map);
  await writeFile(target, `${code}\n//# sourceMappingURL=${basename(target)}.map\n`);
}

async function compilePackage(folder) {
  const [src, dist] = [join(folder, 'src'), join(folder, 'dist')];
  const sources = (await readdir(src, { recursive: true }))
    .filter((name) => name.endsWith('.ts') && !EXCLUDED.test(name));
  const expected = new Set(sources.map((name) => name.replace(/\.ts$/, '.js')));
  await mkdir(dist, { recursive: true });
  for (const name of await readdir(dist, { recursive: true })) {
    if (name.endsWith('.js') && !expected.has(name)) await rm(join(dist, name));
  }
  await Promise.all(sources.map((name) =>
    compileFile(join(src, name), join(dist, name.replace(/\.ts$/, '.js')))));
}

const isAll = process.argv.includes('--all');
const folders = isAll ? workspaceFolders(root).map((folder) => inRoot(folder)) : ['.'];
for (const folder of folders) await compilePackage(folder);
