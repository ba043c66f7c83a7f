import { setImmediate } from 'node:timers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Storage } from '../contract.js';
import { seededRandom } from '../random.js';
import { SimulatedDisk } from './simulated-disk.js';
import { SimulatedNetwork } from './simulated-network.js';
import { SimulatedProcess } from './simulated-process.js';
import { storageConformance } from './storage.js';
import type { StorageSubject } from './storage-scene.js';
import { transportConformance } from './transport.js';
import { virtualTime } from './virtual-time.js';

const time = virtualTime();
const parts = { timers: time.timers, random: seededRandom(1) };
const flow = { isOn: true };

/** Time passes while the cases wait in the event loop. */
function pass(): void {
  time.advance(1);
  if (flow.isOn) setImmediate(pass);
}
beforeAll(pass);
afterAll(() => {
  flow.isOn = false;
});

const network = new SimulatedNetwork(parts);
let made = 0;

describe.for([
  { what: 'SimulatedNetwork', bytesPerMs: Infinity },
  { what: 'a SimulatedProcess on a narrow line', bytesPerMs: 10_000 },
])('the transport of $what', ({ bytesPerMs }) => {
  const subject = {
    create: (limits = {}) => {
      const host = `host ${made += 1}`;
      const transport = network.transport(host, limits);
      if (bytesPerMs === Infinity) return transport;
      network.narrow(host, bytesPerMs);
      return new SimulatedProcess(parts.timers, parts.random).transport(transport);
    },
    freeAddress: () => `address ${made += 1}`,
    deadAddress: async () => 'nobody',
    malformedAddress: '',
  };
  it.for(transportConformance)('$name', async ({ requires, run }, { skip }) => {
    skip(requires?.(subject) === false, 'capability not declared');
    await expect((async () => run(subject))()).resolves.toBeUndefined();
  });
});

describe('SimulatedNetwork', () => {
  it('TRANSPORT-1: nothing arrives after a frame that met a cut, healed or not', async () => {
    const frames: number[] = [];
    const over = new Promise<Error | undefined>((onClose) => {
      const server = { onFrame: ([first = 0]: Uint8Array) => void frames.push(first), onClose };
      void network.transport('cut off').listen('cut off', () => server);
    });
    const client = { onFrame: () => undefined, onClose: () => undefined };
    const connection = await network.transport('cutter').connect('cut off', client);
    connection.send(Uint8Array.of(1));
    await time.timers.sleep(20);
    network.cut('cutter', 'cut off');
    connection.send(Uint8Array.of(2));
    await time.timers.sleep(20);
    network.heal();
    connection.send(Uint8Array.of(3));
    expect(await over).toMatchObject({ code: 'RUNTIME_CONNECTION_LOST' });
    expect(frames).toEqual([1]);
  });

  it('a silenced connection carries nothing and ends only where it is closed', async () => {
    const heard: string[] = [];
    const end = (name: string) => ({
      onFrame: () => void heard.push(`frame at ${name}`),
      onClose: () => void heard.push(`close at ${name}`),
    });
    await network.transport('silenced').listen('silenced', () => end('server'));
    const connect = () => network.transport('caller').connect('silenced', end('client'));
    const [open, closing] = [await connect(), await connect()];
    closing.close();
    network.silence('silenced');
    open.send(Uint8Array.of(1));
    await time.timers.sleep(2_000);
    expect(heard.splice(0)).toEqual(['close at client']);
    open.close();
    await time.timers.sleep(2_000);
    (await connect()).send(Uint8Array.of(1));
    await time.timers.sleep(20);
    expect(heard).toEqual(['close at client', 'frame at server']);
  });
});

describe('SimulatedDisk', () => {
  const disks = new Map<Storage, SimulatedDisk>();
  const use = (disk: SimulatedDisk): Storage => {
    const storage = disk.storage();
    disks.set(storage, disk);
    return storage;
  };
  const diskOf = (storage: Storage): SimulatedDisk => {
    const disk = disks.get(storage);
    if (disk === undefined) throw new Error('the storage is not of this test');
    return disk;
  };
  const crash = async (storage: Storage): Promise<Storage> => {
    await diskOf(storage).crash();
    return use(diskOf(storage));
  };
  const subject: StorageSubject = {
    outlivesProcess: true,
    create: async (limits) => use(new SimulatedDisk({ ...parts, ...limits })),
    reopen: crash,
    crash,
    beside: async (storage) => use(diskOf(storage)),
  };
  it.for(storageConformance)('$name', async ({ requires, run }, { skip }) => {
    skip(requires?.(subject) === false, 'capability not declared');
    await expect((async () => run(subject))()).resolves.toBeUndefined();
  });
});
