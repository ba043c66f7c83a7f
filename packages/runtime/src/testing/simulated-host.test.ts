import { expect, it } from 'vitest';
import type { ConnectionHandler } from '../contract.js';
import { seededRandom } from '../random.js';
import { SimulatedHost } from './simulated-host.js';
import { SimulatedNetwork } from './simulated-network.js';
import { virtualTime } from './virtual-time.js';

const FULL = { code: 'RUNTIME_STORAGE_FAILED' };

/** The hosts `own` and `other`, of which each listens at its name. */
async function scene(seed = 1) {
  const time = virtualTime();
  const { clock, timers } = time;
  const random = seededRandom(seed);
  const network = new SimulatedNetwork({ timers, random, delayMsMax: 0 });
  const host = new SimulatedHost({ name: 'own', clock, timers, random, network });
  const [own, other] = [host.start(), network.transport('other')];
  const heard: string[] = [];
  const hear = (what: string): void => void heard.push(`${what} at ${clock.monotonicMs()}`);
  const handler: ConnectionHandler = {
    onFrame: (frame) => hear(`${frame.length} bytes`),
    onProgress: () => hear('a part'),
    onClose: () => hear('close'),
  };
  await own.transport.listen('own', () => handler);
  await other.listen('other', () => handler);
  const soon = <T>(promise: Promise<T>): Promise<T> =>
    Promise.allSettled([promise, time.run(100)]).then(() => promise);
  const quiet = { onFrame: () => undefined, onClose: () => undefined };
  const dial = (to: string) => soon((to === 'own' ? other : own.transport).connect(to, quiet));
  return { time, host, own, heard, hear, soon, dial };
}

it('a narrow line carries both directions, a packet of each connection in turn', async () => {
  const { time, host, heard, dial } = await scene();
  const [out, into] = [await dial('other'), await dial('own')];
  host.degrade({ bytesPerMs: 10 });
  out.send(new Uint8Array(3_000));
  out.send(new Uint8Array(20));
  into.send(new Uint8Array(100));
  await time.run(1_000);
  expect(heard).toEqual([
    'a part at 346', '100 bytes at 356', 'a part at 502', '3000 bytes at 510', '20 bytes at 512',
  ]);
});

it('what waits for a narrow line goes in its order when that ends', async () => {
  const { time, host, heard, dial } = await scene();
  const out = await dial('other');
  host.degrade({ bytesPerMs: 10 });
  out.send(new Uint8Array(2_000));
  host.degrade({});
  out.send(new Uint8Array(20));
  await time.run(1_000);
  expect(heard).toEqual(['a part at 246', '2000 bytes at 246', '20 bytes at 246']);
});

it('THAW-1: timers, frames and the disk wait for a frozen process', async () => {
  const orders = new Set<string>();
  for (let seed = 1; seed <= 20; seed += 1) {
    const { time, host, own, heard, hear, dial } = await scene(seed);
    const timers = [1, 2, 3].map((ms) => own.timers.after(ms, () => hear(`timer ${ms}`)));
    void own.storage.read('file').then(() => hear('disk'));
    host.freeze();
    const into = await dial('own');
    into.send(new Uint8Array(1));
    into.close();
    await time.run(900);
    expect([heard, host.awakeMs, own.clock.monotonicMs()]).toEqual([[], 0, 1_000]);
    timers[1]?.cancel();
    host.thaw();
    await time.run(1);
    expect([heard.length, host.awakeMs]).toEqual([5, 1]);
    const all = heard.join();
    expect(all).toMatch(/timer 1 at 1000.*timer 3 at 1000/);
    expect(all).toMatch(/1 bytes at 1000.*close at 1000/);
    orders.add(heard.filter((what) => !what.startsWith('disk')).join());
  }
  expect(orders.size).toBeGreaterThan(2);
});

it('nothing reaches a process that has crashed while frozen, and the next runs', async () => {
  const { time, host, own, heard, hear } = await scene();
  own.timers.after(1, () => hear('the first'));
  host.freeze();
  await time.run(10);
  await host.crash();
  host.start().timers.after(1, () => hear('the next'));
  await time.run(10);
  expect([heard, host.isFrozen]).toEqual([['the next at 11'], false]);
});

it('a full disk keeps what it has, and a log that has met it stays failed', async () => {
  const lengths = new Set<number>();
  for (let seed = 1; seed <= 20; seed += 1) {
    const { host, own: { storage }, soon } = await scene(seed);
    await soon(storage.replace('file', Uint8Array.of(1)));
    const log = await soon(storage.openLog('log'));
    log.append(Uint8Array.of(1));
    await soon(log.sync());
    host.degrade({ fullShare: 1 });
    await expect(soon(storage.replace('file', Uint8Array.of(2)))).rejects.toMatchObject(FULL);
    log.append(Uint8Array.of(2));
    await expect(soon(log.sync())).rejects.toMatchObject(FULL);
    host.degrade({});
    expect(() => log.append(Uint8Array.of(3))).toThrow(expect.objectContaining(FULL));
    await soon(log.close());
    expect(await soon(storage.read('file'))).toEqual(Uint8Array.of(1));
    lengths.add((await soon(storage.openLog('log'))).length);
  }
  expect(lengths).toEqual(new Set([1, 2]));
});
