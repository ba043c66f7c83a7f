/** What a `Storage` must have kept when the power comes back. */
import assert from 'node:assert/strict';

import type { Storage } from '../contract.js';
import type { ConformanceCase } from './conformance.js';
import { appendAll, bytes, contents, LIMITS, text } from './storage-scene.js';
import type { StorageSubject } from './storage-scene.js';

/** What was not synced may survive by chance. */
const ROUNDS = 16;

function acrossCrash(
  name: string,
  before: (storage: Storage) => Promise<void>,
  after: (storage: Storage) => Promise<void>,
): ConformanceCase<StorageSubject> {
  return {
    name,
    requires: (subject) => subject.crash !== undefined,
    run: async (subject) => {
      assert.ok(subject.crash !== undefined, 'the subject can crash');
      for (let round = 0; round < ROUNDS; round += 1) {
        const storage = await subject.create(LIMITS);
        await before(storage);
        await after(await subject.crash(storage));
      }
    },
  };
}

async function recordsOf(storage: Storage): Promise<string[]> {
  const log = await storage.openLog('log');
  const records = await contents(log);
  await log.close();
  return records;
}

export const crashCases: readonly ConformanceCase<StorageSubject>[] = [
  acrossCrash('LOG-1, -2: a crash leaves what was synced, and a prefix of the rest', async (
    storage,
  ) => {
    const log = await storage.openLog('log');
    appendAll(log, ['a', 'b']);
    await log.sync();
    appendAll(log, ['c', 'd']);
  }, async (storage) => {
    const records = await recordsOf(storage);
    assert.deepEqual(records, ['0:a', '1:b', '2:c', '3:d'].slice(0, Math.max(records.length, 2)));
  }),
  acrossCrash('LOG-1: a sync covers what was appended while another was under way', async (
    storage,
  ) => {
    const log = await storage.openLog('log');
    const syncs: Promise<void>[] = [];
    for (const record of ['a', 'b', 'c']) {
      appendAll(log, [record]);
      syncs.push(log.sync());
      await contents(log);
    }
    await Promise.all(syncs);
  }, async (storage) => assert.deepEqual(await recordsOf(storage), ['0:a', '1:b', '2:c'])),
  acrossCrash('LOG: what was truncated does not come back with a crash', async (storage) => {
    const log = await storage.openLog('log');
    appendAll(log, ['a', 'b']);
    await log.sync();
    await log.truncate(1);
  }, async (storage) => assert.deepEqual(await recordsOf(storage), ['0:a'])),
  acrossCrash('STORAGE: what was replaced stays so in a crash', async (storage) => {
    await storage.replace('file', bytes('old'));
    await storage.replace('file', bytes('new'));
  }, async (storage) => assert.equal(text(await storage.read('file')), 'new')),
  acrossCrash('STORAGE: what was removed stays so in a crash', async (storage) => {
    await storage.replace('file', bytes('old'));
    await storage.remove('file');
  }, async (storage) => assert.equal(await storage.read('file'), undefined)),
];
