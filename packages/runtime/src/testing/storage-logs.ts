/** What every implementation of `Log` must do. */
import assert from 'node:assert/strict';

import type { Log, LogRecord } from '../contract.js';
import type { ConformanceCase } from './conformance.js';
import { noBytes } from './no-bytes.js';
import { appendAll, binary, bytes, contents, LIMITS, text, withStorage } from './storage-scene.js';
import type { StorageSubject } from './storage-scene.js';

/** More than the pages in which databases are commonly read. */
const LONG_LOG_RECORDS = 1_100;
/** They fit `logBufferBytesMax`. */
const SYNCED_TOGETHER = 4;

/** Looks at no record before it has them all. */
async function bytesOfAll(log: Log): Promise<number[][]> {
  const records: LogRecord[] = [];
  for await (const record of log.read()) records.push(record);
  return records.map((record) => [...record.bytes]);
}

export const logCases: readonly ConformanceCase<StorageSubject>[] = [
  withStorage('LOG-1: synced records survive the process in order', async (storage, subject) => {
    const log = await storage.openLog('log');
    assert.deepEqual(appendAll(log, ['a', '', 'c']), [0, 1, 2]);
    await log.sync();
    appendAll(log, ['d']);
    await log.close();
    const later = await (await subject.reopen(storage)).openLog('log');
    assert.equal(later.length, 4);
    assert.deepEqual(await contents(later), ['0:a', '1:', '2:c', '3:d']);
    assert.equal(later.append(bytes('e')), 4);
    await later.close();
  }),
  withStorage('LOG-1: a long log is read back to its end', async (storage, subject) => {
    const log = await storage.openLog('log');
    for (let index = 0; index < LONG_LOG_RECORDS; index += 1) {
      log.append(bytes(`${index}`));
      if (index % SYNCED_TOGETHER === 0) await log.sync();
    }
    await log.close();
    const later = await (await subject.reopen(storage)).openLog('log');
    const appended = Array.from({ length: LONG_LOG_RECORDS }, (_, index) => `${index}:${index}`);
    assert.deepEqual(await contents(later), appended);
    await later.close();
  }),
  withStorage('LOG-1: syncs that run at once all cover what was appended', async (storage) => {
    const log = await storage.openLog('log');
    appendAll(log, ['a']);
    const syncs = [log.sync()];
    appendAll(log, ['b', 'c']);
    syncs.push(log.sync(), log.sync());
    await Promise.all(syncs);
    assert.deepEqual(await contents(log), ['0:a', '1:b', '2:c']);
    await log.close();
  }),
  withStorage('LOG-3: a wrong call is refused, and harms no record', async (storage) => {
    const log = await storage.openLog('log');
    appendAll(log, ['a']);
    for (const wrong of noBytes())
      assert.throws(() => log.append(wrong), { code: 'RUNTIME_OPTION_INVALID' });
    await assert.rejects(storage.lock('log'), { code: 'RUNTIME_LOG_OPEN' });
    appendAll(log, ['b']);
    await log.close();
    const later = await storage.openLog('log');
    assert.deepEqual(await contents(later), ['0:a', '1:b']);
    await later.close();
  }),
  withStorage('LOG-3: append copies its bytes', async (storage) => {
    const log = await storage.openLog('log');
    const record = bytes('before');
    log.append(record);
    record.fill(0);
    assert.deepEqual(await contents(log), ['0:before']);
    await log.sync();
    assert.deepEqual(await contents(log), ['0:before']);
    await log.close();
  }),
  withStorage('LOG-3: any bytes are read back, and stay while the reader goes on', async (
    storage, subject,
  ) => {
    const log = await storage.openLog('log');
    const given = binary();
    log.append(given);
    log.append(given.fill(7));
    const appended = [[...binary()], [...given]];
    assert.deepEqual(await bytesOfAll(log), appended);
    await log.close();
    const later = await (await subject.reopen(storage)).openLog('log');
    assert.deepEqual(await bytesOfAll(later), appended);
    await later.close();
  }),
  withStorage('LOG-3: a reader owns the bytes that it gets', async (storage) => {
    const log = await storage.openLog('log');
    appendAll(log, ['a']);
    await log.sync();
    appendAll(log, ['b']);
    for await (const record of log.read()) record.bytes.fill(0);
    assert.deepEqual(await contents(log), ['0:a', '1:b']);
    await log.close();
  }),
  withStorage('LOG-3: read gives synced and other records from an index on', async (storage) => {
    const log = await storage.openLog('log');
    appendAll(log, ['a', 'b']);
    await log.sync();
    appendAll(log, ['c']);
    assert.deepEqual(await contents(log, 1), ['1:b', '2:c']);
    assert.deepEqual(await contents(log, 3), []);
    assert.deepEqual(await contents(log, 9), []);
    await log.close();
  }),
  withStorage('LOG: truncate drops records, synced or not', async (storage, subject) => {
    const log = await storage.openLog('log');
    appendAll(log, ['a', 'b', 'c']);
    await log.sync();
    appendAll(log, ['d', 'e']);
    await log.truncate(4);
    assert.deepEqual(await contents(log), ['0:a', '1:b', '2:c', '3:d']);
    await log.truncate(1);
    assert.equal(log.length, 1);
    assert.equal(log.append(bytes('B')), 1);
    await log.truncate(7);
    assert.deepEqual(await contents(log), ['0:a', '1:B']);
    await log.close();
    const later = await (await subject.reopen(storage)).openLog('log');
    assert.deepEqual(await contents(later), ['0:a', '1:B']);
    await later.truncate(0);
    assert.deepEqual(await contents(later), []);
    await later.close();
  }),
  withStorage('LOG: a record over the limit is refused', async (storage) => {
    const log = await storage.openLog('log');
    const append = (size: number): number => log.append(new Uint8Array(size));
    assert.equal(append(LIMITS.recordBytesMax), 0);
    assert.throws(() => append(LIMITS.recordBytesMax + 1), { code: 'RUNTIME_STORAGE_LIMIT' });
    assert.equal(log.length, 1);
    await log.close();
  }),
  withStorage('LOG: what waits for a sync is bounded, and a sync makes room', async (storage) => {
    const log = await storage.openLog('log');
    const append = (): number => log.append(new Uint8Array(LIMITS.recordBytesMax));
    assert.throws(() => {
      for (let count = 0; count <= LIMITS.logBufferBytesMax; count += 1) append();
    }, { code: 'RUNTIME_LOG_BUFFER_FULL' });
    const taken = log.length;
    assert.ok(taken >= 1 && taken <= LIMITS.logBufferBytesMax / LIMITS.recordBytesMax);
    await log.sync();
    assert.equal(append(), taken);
    await log.close();
  }),
  withStorage('LOG: one writer at a time', async (storage) => {
    const log = await storage.openLog('log');
    const open = { code: 'RUNTIME_LOG_OPEN' };
    await assert.rejects(storage.openLog('log'), open);
    await assert.rejects(storage.replace('log', bytes('x')), open);
    await assert.rejects(storage.remove('log'), open);
    await log.close();
    await (await storage.openLog('log')).close();
    await storage.remove('log');
    assert.deepEqual(await storage.list(''), []);
  }),
  withStorage('LOG: of two that open it at the same time one is the writer', async (storage) => {
    const attempts = await Promise.allSettled([storage.openLog('log'), storage.openLog('log')]);
    const logs = attempts.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    for (const log of logs) await log.close();
    assert.equal(logs.length, 1);
  }),
  withStorage('LOG: logs of two names are open at once and apart', async (storage) => {
    const [first, second] = [await storage.openLog('first'), await storage.openLog('second')];
    assert.deepEqual([first.append(bytes('a')), second.append(bytes('b'))], [0, 0]);
    assert.deepEqual([await contents(first), await contents(second)], [['0:a'], ['0:b']]);
    await Promise.all([first.close(), second.close()]);
  }),
  withStorage('LOG: one that was removed begins empty again', async (storage) => {
    const log = await storage.openLog('log');
    appendAll(log, ['a']);
    await log.close();
    await storage.remove('log');
    const again = await storage.openLog('log');
    assert.deepEqual([again.length, await contents(again)], [0, []]);
    await again.close();
  }),
  withStorage('LOG: a file that is no log is refused', async (storage) => {
    await storage.replace('file', bytes('this is a file and no log'));
    await assert.rejects(storage.openLog('file'), { code: 'RUNTIME_LOG_CORRUPT' });
    assert.equal(text(await storage.read('file')), 'this is a file and no log');
  }),
  withStorage('LOG: after close everything but close is refused', async (storage) => {
    const log = await storage.openLog('log');
    await log.close();
    await log.close();
    const closed = { code: 'RUNTIME_LOG_CLOSED' };
    assert.throws(() => log.append(bytes('x')), closed);
    await assert.rejects(log.sync(), closed);
    await assert.rejects(log.truncate(0), closed);
    await assert.rejects(contents(log), closed);
  }),
];
