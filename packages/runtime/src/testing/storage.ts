/** What every implementation of `Storage` and `Log` must do, seen through the contract alone. */
import assert from 'node:assert/strict';

import type { Storage } from '../contract.js';
import type { ConformanceCase } from './conformance.js';
import { noBytes } from './no-bytes.js';
import { crashCases } from './storage-crashes.js';
import { logCases } from './storage-logs.js';
import { binary, bytes, LIMITS, text, withStorage } from './storage-scene.js';
import type { StorageSubject } from './storage-scene.js';

const REFUSED_NAMES: readonly string[] = [
  '', '/', '/a', 'a/', 'a//b', '.', '..', '../a', 'a/../b', 'a/.b', '.a', 'a\\b', 'a b', 'ä', 'a\0',
  'C:a', 'n'.repeat(129),
];

const fileCases: readonly ConformanceCase<StorageSubject>[] = [
  withStorage('STORAGE: a file that is not there reads as undefined', async (storage) => {
    assert.equal(await storage.read('absent'), undefined);
    assert.equal(await storage.read('no/such/folder'), undefined);
  }),
  withStorage('STORAGE: replace replaces the whole file', async (storage) => {
    await storage.replace('a/b.txt', bytes('long content'));
    await storage.replace('a/b.txt', bytes('short'));
    assert.equal(text(await storage.read('a/b.txt')), 'short');
    await storage.replace('a/b.txt', new Uint8Array());
    assert.equal(text(await storage.read('a/b.txt')), '');
  }),
  withStorage('STORAGE: operations on a name take effect in order of calls', async (storage) => {
    const first = storage.replace('a', bytes('first'));
    const between = storage.read('a');
    const second = storage.replace('a', bytes('second'));
    const removed = storage.remove('a');
    const third = storage.replace('a', bytes('third'));
    await Promise.all([first, second, removed, third]);
    assert.equal(text(await between), 'first');
    assert.equal(text(await storage.read('a')), 'third');
  }),
  withStorage('STORAGE: what is no bytes is refused, and changes no file', async (storage) => {
    await storage.replace('a', bytes('content'));
    for (const wrong of noBytes()) for (const method of ['replace', 'append'] as const)
      await assert.rejects(storage[method]('a', wrong), { code: 'RUNTIME_OPTION_INVALID' });
    assert.equal(text(await storage.read('a')), 'content');
  }),
  withStorage('STORAGE: the caller owns what read gave', async (storage) => {
    await storage.replace('a', bytes('content'));
    (await storage.read('a'))?.fill(0);
    assert.equal(text(await storage.read('a')), 'content');
  }),
  withStorage('STORAGE: any bytes are kept, and are the caller\'s again afterwards', async (
    storage, subject,
  ) => {
    for (const method of ['replace', 'append'] as const) {
      const given = binary();
      await storage[method](method, given);
      given.fill(7);
      assert.deepEqual([...await storage.read(method) ?? []], [...binary()], method);
    }
    const later = await subject.reopen(storage);
    assert.deepEqual([...await later.read('replace') ?? []], [...binary()]);
  }),
  withStorage('STORAGE: names are plain text to list and remove, not folders or patterns', async (
    storage,
  ) => {
    const names = ['a-b', 'a.b', 'a/b', 'a_b', 'ab', 'abc', 'ba'];
    for (const name of names) await storage.replace(name, bytes(name));
    assert.deepEqual(await storage.list('a'), names.slice(0, -1));
    assert.deepEqual(await storage.list('a_'), ['a_b']);
    assert.deepEqual(await storage.list('a.'), ['a.b']);
    await storage.remove('ab');
    assert.deepEqual(await storage.list('ab'), ['abc']);
  }),
  withStorage('STORAGE: files survive the process', async (storage, subject) => {
    await storage.replace('a', bytes('content'));
    await storage.replace('b', bytes('content'));
    await storage.remove('b');
    const later = await subject.reopen(storage);
    assert.equal(text(await later.read('a')), 'content');
    assert.deepEqual(await later.list(''), ['a']);
  }),
  withStorage('STORAGE: remove of a file that is not there is allowed', async (storage) => {
    await storage.remove('absent');
    await storage.remove('no/such/folder');
    assert.deepEqual(await storage.list(''), []);
  }),
  withStorage('STORAGE: list gives the sorted names with the prefix', async (storage) => {
    for (const name of ['b', 'a/2', 'a/10', 'ab', 'a/d/e', 'B']) {
      await storage.replace(name, bytes(name));
    }
    await (await storage.openLog('a/log')).close();
    assert.deepEqual(await storage.list(''), ['B', 'a/10', 'a/2', 'a/d/e', 'a/log', 'ab', 'b']);
    assert.deepEqual(await storage.list('a/'), ['a/10', 'a/2', 'a/d/e', 'a/log']);
    assert.deepEqual(await storage.list('none'), []);
  }),
  withStorage('STORAGE: a file over the limit is refused and the old one kept', async (storage) => {
    await storage.replace('a', new Uint8Array(LIMITS.fileBytesMax));
    const tooLarge = new Uint8Array(LIMITS.fileBytesMax + 1);
    await assert.rejects(storage.replace('a', tooLarge), { code: 'RUNTIME_STORAGE_LIMIT' });
    assert.equal((await storage.read('a'))?.length, LIMITS.fileBytesMax);
  }),
  ...REFUSED_NAMES.map((name) => (
    withStorage(`STORAGE: the name ${JSON.stringify(name)} is refused`, async (storage) => {
      const refused = { code: 'RUNTIME_STORAGE_NAME' };
      await assert.rejects(storage.read(name), refused);
      await assert.rejects(storage.replace(name, bytes('x')), refused);
      await assert.rejects(storage.append(name, bytes('x')), refused);
      await assert.rejects(storage.remove(name), refused);
      await assert.rejects(storage.openLog(name), refused);
      await assert.rejects(storage.lock(name), refused);
      assert.deepEqual(await storage.list(''), []);
    })
  )),
];

const appendCases: readonly ConformanceCase<StorageSubject>[] = [
  withStorage('APPEND-1: appends add in order of the calls, and survive the process', async (
    storage, subject,
  ) => {
    await Promise.all(['a', '', 'bc'].map((part) => storage.append('a/file', bytes(part))));
    assert.equal(text(await storage.read('a/file')), 'abc');
    await storage.append('empty', new Uint8Array());
    const later = await subject.reopen(storage);
    await later.append('a/file', bytes('d'));
    assert.equal(text(await later.read('a/file')), 'abcd');
    assert.deepEqual(await later.list(''), ['a/file', 'empty']);
  }),
  withStorage('APPEND-1: appends take their turn among other operations', async (storage) => {
    const steps = [
      storage.append('a', bytes('gone')),
      storage.replace('a', bytes('1')),
      storage.append('a', bytes('2')),
      storage.append('a', bytes('3')),
    ];
    const between = storage.read('a');
    steps.push(storage.remove('a'), storage.append('a', bytes('4')));
    await Promise.all(steps);
    assert.equal(text(await between), '123');
    assert.equal(text(await storage.read('a')), '4');
  }),
  withStorage('APPEND-1: an append over the limit is refused and adds nothing', async (storage) => {
    const refused = { code: 'RUNTIME_STORAGE_LIMIT' };
    const tooLarge = new Uint8Array(LIMITS.fileBytesMax + 1);
    await assert.rejects(storage.append('a', tooLarge), refused);
    assert.equal(await storage.read('a'), undefined);
    await storage.append('a', new Uint8Array(LIMITS.fileBytesMax - 1));
    await assert.rejects(storage.append('a', new Uint8Array(2)), refused);
    await storage.append('a', new Uint8Array(1));
    assert.equal((await storage.read('a'))?.length, LIMITS.fileBytesMax);
  }),
  withStorage('APPEND-1: nothing is appended to a log that is open', async (storage) => {
    const log = await storage.openLog('log');
    await assert.rejects(storage.append('log', bytes('x')), { code: 'RUNTIME_LOG_OPEN' });
    await log.close();
  }),
];

/** Takes the lock; fails if another has it. */
async function take(storage: Storage): Promise<() => Promise<void>> {
  const attempt = await storage.lock('a/lock');
  if (attempt.kind === 'taken') return () => attempt.release();
  throw new assert.AssertionError({ message: `${attempt.holder} has the lock` });
}

async function assertHeld(storage: Storage): Promise<void> {
  const attempt = await storage.lock('a/lock');
  assert.equal(attempt.kind, 'held');
  if (attempt.kind === 'held') assert.notEqual(attempt.holder, '');
}

const lockCases: readonly ConformanceCase<StorageSubject>[] = [
  withStorage('LOCK-1: a lock that is taken is given to nobody', async (storage, subject) => {
    const beside = await subject.beside(storage);
    const release = await take(storage);
    await assertHeld(storage);
    await assertHeld(beside);
    assert.deepEqual(await beside.list('a/'), ['a/lock']);
    await release();
    assert.deepEqual(await beside.list(''), []);
    const releaseBeside = await take(beside);
    await assertHeld(storage);
    await releaseBeside();
  }),
  withStorage('LOCK-1: of attempts at the same time one takes it', async (storage, subject) => {
    const others = await Promise.all(Array.from({ length: 5 }, () => subject.beside(storage)));
    const everybody = [storage, storage, ...others, ...others];
    const attempts = await Promise.all(everybody.map((one) => one.lock('a/lock')));
    assert.equal(attempts.filter(({ kind }) => kind === 'taken').length, 1);
  }),
  withStorage('LOCK-1: locks of two names are two locks', async (storage) => {
    const release = await take(storage);
    const other = await storage.lock('a/other');
    assert.equal(other.kind, 'taken');
    if (other.kind === 'taken') await other.release();
    await assertHeld(storage);
    await release();
  }),
  withStorage('LOCK-1: a release is one of its own lock, and twice is allowed', async (storage) => {
    const release = await take(storage);
    await release();
    const releaseAgain = await take(storage);
    await release();
    await assertHeld(storage);
    await releaseAgain();
    assert.deepEqual(await storage.list(''), []);
  }),
  {
    ...withStorage('LOCK-2: a lock whose process has ended is free', async (storage, subject) => {
      await take(storage);
      const later = await subject.reopen(storage);
      assert.deepEqual(await later.list(''), ['a/lock']);
      const release = await take(later);
      await assertHeld(later);
      await release();
      assert.deepEqual(await later.list(''), []);
    }),
    requires: ({ outlivesProcess }) => outlivesProcess,
  },
];

/** The conformance kit of `Storage` and its logs. */
export const storageConformance: readonly ConformanceCase<StorageSubject>[] = [
  ...fileCases, ...appendCases, ...lockCases, ...logCases, ...crashCases,
];
