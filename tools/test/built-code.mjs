/**
 * Tests run the built code, which Node loads by itself as it does for users. Through vitest's own
 * loader every use of an import is a getter, and what computes takes twice as long.
 */
import { execFileSync } from 'node:child_process';
import { dirname, relative, resolve } from 'node:path';
import { inRoot, root } from '../bootstrap/paths.mjs';

/** The file in `dist` for a test's import of a file in `src`; undefined for any other import. */
export function builtFileOf(specifier, importer) {
  if (importer === undefined || !/^\..*\.js$/.test(specifier)) return undefined;
  const source = relative(root, resolve(dirname(importer), specifier));
  const built = source.replace(/^((?:[\w-]+\/){1,2})src\//, '$1dist/');
  return built === source ? undefined : inRoot(built);
}

/** A plugin of vite. */
export const builtCode = { name: 'built-code', enforce: 'pre', resolveId: builtFileOf };

/** vitest's `globalSetup`: compiles what has changed. */
export function setup() {
  execFileSync(process.execPath, [inRoot('tools/compile.mjs'), '--all'], { stdio: 'inherit' });
}
