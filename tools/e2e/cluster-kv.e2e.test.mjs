/** How a member of examples/cluster-kv catches up, where the test decides what comes when. */
import { globSync, readFileSync } from 'node:fs';
import { single } from '@ganglion/distribution';
import { memoryStorage } from '@ganglion/runtime';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Store } from '../../examples/cluster-kv/dist/store.js';
import { inRoot } from '../bootstrap/paths.mjs';

/** More than two parts, whose ends cut characters in two. */
const LARGE = '🦑'.repeat(140_000);

/**
 * A member with more values than its log retains. `beforePart` is awaited before each part that it
 * sends; `join` starts another one on the same log.
 */
async function ahead(beforePart) {
  const log = single({ id: 'a', retainedMax: 2 });
  const runs = [];
  const join = (storage, consensus = log) => {
    const store = new Store(consensus, storage);
    runs.push(store.run());
    return store;
  };
  const first = join(memoryStorage(), {
    committed: (from) => log.committed(from),
    propose: async (bytes) => {
      const command = JSON.parse(new TextDecoder().decode(bytes));
      if (command.kind === 'part') await beforePart(command, first);
      return log.propose(bytes);
    },
  });
  const stop = () => log.stop().then(() => Promise.all(runs));
  onTestFinished(stop);
  for (const key of ['large', 'colour', 'shape', 'size']) await first.set(key, LARGE);
  return { first, join, stop };
}

test('what is set while the parts come is kept, and all is saved at once', async () => {
  const { join } = await ahead(({ number }, first) => number === 1 && first.set('colour', 'blue'));
  const storage = memoryStorage();
  const late = join(storage);
  expect(await late.get('colour')).toBe('blue');
  expect(await late.get('large') === LARGE).toBe(true);
  await expect.poll(() => storage.list('')).toEqual(['values.json']);
});

test('the answer to an earlier question is not taken', async () => {
  const [asked, askedAgain, answered] = Array.from({ length: 3 }, () => Promise.withResolvers());
  let earlier;
  const { first, join } = await ahead(({ at }) => {
    const isEarlier = at === (earlier ??= at);
    (isEarlier ? asked : askedAgain).resolve();
    return (isEarlier ? askedAgain : answered).promise;
  });
  const late = join(memoryStorage());
  await asked.promise;
  await first.set('colour', 'blue');
  const later = join(memoryStorage());
  await late.get('colour').then(answered.resolve);
  expect((await later.get('colour')).slice(0, 4)).toBe('blue');
});

test('a member asks again when an answer breaks off', async () => {
  const repeat = setInterval;
  const hurried = vi.spyOn(globalThis, 'setInterval').mockImplementation((ask) => repeat(ask, 50));
  onTestFinished(() => hurried.mockRestore());
  let parts = 0;
  const { join } = await ahead(() => {
    if (++parts === 2) throw new Error('it has died');
  });
  expect(await join(memoryStorage()).get('shape') === LARGE).toBe(true);
});

test('a member that waits for its parts can be stopped', async () => {
  const asked = Promise.withResolvers();
  const { join, stop } = await ahead(() => new Promise(() => asked.resolve()));
  join(memoryStorage());
  await asked.promise;
  await expect(stop()).resolves.toHaveLength(2);
});

test('the example has under 150 lines', () => {
  const sources = globSync(inRoot('examples', 'cluster-kv', 'src', '*.ts'));
  const lines = sources.map((file) => readFileSync(file, 'utf8')).join('').split('\n').length - 1;
  expect(lines).toSatisfy((count) => count > 0 && count < 150);
});
