/** Decision 0046: what every thread imports, and what it leaves to those that need it. */
import { execFileSync } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { inRoot } from '../bootstrap/paths.mjs';

/** The entry of a thread throws on the main thread, once all its imports are loaded. */
const IMPORT = `import { writeSync } from 'node:fs';
  import { registerHooks } from 'node:module';
  registerHooks({ load: (url, context, next) => (writeSync(1, url + '\\n'), next(url, context)) });
  await import(process.argv[1]).catch(() => undefined);`;

function modulesOf(entry) {
  const args = ['--input-type=module', '--eval', IMPORT, pathToFileURL(inRoot('packages', entry))];
  return execFileSync(process.execPath, args.map(String), { encoding: 'utf8' }).split('\n');
}

const LEFT_OUT = new RegExp([
  '/node_modules/ws/', '^node:https?$', '/distribution/dist/(cluster|etcd|membership|raft)/',
  '/remote/exchange.js', '/trainer/trainer.js',
].join('|'));

test.for([
  ['actors/dist/control/entry.js', 'control/watchdog.js'],
  ['actors/dist/worker/entry.js', 'worker/turns.js'],
  ['actors/dist/index.js', 'behaviour.js'],
  ['app/dist/index.js', 'layers/gpt.js'],
])('%s imports no WebSocket, no cluster and no trainer', ([entry, own]) => {
  const modules = modulesOf(entry);
  expect(modules).toContainEqual(expect.stringContaining(own));
  expect(modules.filter((url) => LEFT_OUT.test(url))).toEqual([]);
});
