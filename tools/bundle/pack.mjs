/**
 * Makes the folder of a bundle, with the checkout's own layout, and archives it.
 *
 * BUNDLE-1: what is in it is what the packages declare that they need to run, and no source.
 * BUNDLE-2: compressed, it takes at most MAX_BYTES.
 */
import { spawnSync } from 'node:child_process';
import {
  chmodSync, copyFileSync, cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync,
  statSync, symlinkSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, relative } from 'node:path';
import { addonFile } from '../bootstrap/paths.mjs';

/** What tar understands by itself. */
export const SUFFIXES = Object.freeze(['.tar.gz', '.tar.xz', '.tar']);

const MAX_BYTES = 60_000_000;

const PACKAGES = ['runtime', 'distribution', 'memory', 'gpu', 'actors', 'app']
  .map((name) => `packages/${name}`);
const FOLDERS = [...PACKAGES, 'native', 'tools/bench', 'examples/quickstart'];
const SCRIPTS = [
  'tools/bundle/kits.mjs', 'tools/bundle/results.mjs', 'tools/bundle/results-table.mjs',
  'tools/command/options.mjs',
];
/** Data of the demonstration, which the packages leave to their users. */
const DATA = ['mnist'];
const LEFT_OUT = /\.(map|tsbuildinfo|md|markdown)$|\.d\.[cm]?ts$|\.test\.[cm]?js$/;

/**
 * @param name of the folder in the archive @param file the archive
 * @param kernels the folder of ahead-of-time code, which a machine without compilers has not
 */
export function packBundle(root, { name, file, kernels }) {
  const scratch = mkdtempSync(join(tmpdir(), 'ganglion-bundle-'));
  try {
    const target = join(scratch, name);
    copyNode(target);
    copyLibatomic(target);
    copyPackages(root, target);
    if (kernels !== undefined && existsSync(kernels))
      cpSync(kernels, join(target, 'kernels'), { recursive: true });
    copyFileSync(join(root, 'tools/bundle/ganglion.sh'), join(target, 'ganglion'));
    chmodSync(join(target, 'ganglion'), 0o755);
    const tar = ['--auto-compress', '--owner=0', '--group=0', '--sort=name', '-cf', file];
    run('tar', [...tar, '-C', scratch, name]);
    const bytes = statSync(file).size;
    if (!file.endsWith('.tar') && bytes > MAX_BYTES)
      throw new Error(`it has ${bytes} bytes, at most ${MAX_BYTES} are allowed`);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Those of Debian, conda and Homebrew leave libuv, OpenSSL or all of Node to shared libraries. */
export function isStandaloneNode(variables = process.config.variables) {
  return !Object.entries(variables)
    .some(([name, value]) => name.startsWith('node_shared') && value === true);
}

/** This Node, without its symbols where there is a `strip`. */
function copyNode(target) {
  if (!isStandaloneNode())
    throw new Error(`${process.execPath} needs shared libraries: use a Node from nodejs.org`);
  const node = join(target, 'bin', 'node');
  mkdirSync(dirname(node), { recursive: true });
  copyFileSync(process.execPath, node);
  chmodSync(node, 0o755);
  spawnSync('strip', [node]);
  const { stdout } = spawnSync(node, ['-p', '1 + 1'], { encoding: 'utf8', env: {} });
  if (stdout?.trim() !== '2') throw new Error(`a copy of ${process.execPath} does not run alone`);
}

/** Node is linked to it, and small systems and containers have none. */
function copyLibatomic(target) {
  const library = process.report.getReport().sharedObjects
    .find((path) => basename(path).startsWith('libatomic.so'));
  if (library === undefined) return;
  mkdirSync(join(target, 'lib'));
  copyFileSync(library, join(target, 'lib', basename(library)));
}

function copyPackages(root, target) {
  const done = new Set();
  for (const folder of FOLDERS) copyPackage(root, target, folder, done);
  for (const name of DATA) copyDependency(root, target, name, root, done);
  for (const script of SCRIPTS) copy(root, target, script);
  copy(root, target, 'tools/bench/peers');
  if (existsSync(join(root, addonFile))) copy(root, target, addonFile);
}

/** A package of the checkout, with a link to it where Node looks. */
function copyPackage(root, target, folder, done) {
  copy(root, target, `${folder}/dist`);
  copy(root, target, `${folder}/package.json`);
  const { name, dependencies = {} } = manifestIn(join(root, folder));
  const link = join(target, 'node_modules', name);
  mkdirSync(dirname(link), { recursive: true });
  symlinkSync(relative(dirname(link), join(target, folder)), link);
  done.add(name);
  for (const dependency of Object.keys(dependencies)) {
    if (!dependency.startsWith('@ganglion/'))
      copyDependency(root, target, dependency, join(root, folder), done);
  }
}

/** A package from elsewhere with all that it needs, as Node finds it from `from`. */
function copyDependency(root, target, name, from, done) {
  let at = from;
  while (!existsSync(join(at, 'node_modules', name))) {
    if (at === root) throw new Error(`${name} is not installed`);
    at = dirname(at);
  }
  const folder = join(at, 'node_modules', name);
  const place = relative(root, folder);
  if (done.has(place)) return;
  done.add(place);
  copy(root, target, place);
  const { dependencies = {} } = manifestIn(folder);
  for (const next of Object.keys(dependencies)) copyDependency(root, target, next, folder, done);
}

function copy(root, target, path) {
  const options = { recursive: true, filter: (source) => !LEFT_OUT.test(source) };
  cpSync(join(root, path), join(target, path), options);
}

const manifestIn = (folder) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));

function run(command, args) {
  const { status, error, stderr } = spawnSync(command, args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`${command}: ${error?.message ?? stderr.trim()}`);
}
