/** The kit of seats: both of ours pass it, and seats that break a rule do not. */
import { joinCluster, seeds } from '@ganglion/distribution';
import { seededRandom } from '@ganglion/runtime';
import { SimulatedHost, SimulatedNetwork, virtualTime } from '@ganglion/runtime/testing';
import { describe, expect, it } from 'vitest';
import type { ClusterSeat, SeatHandler, SeatStatus } from './contract/cluster.js';
import { seatIn } from './remote/seat.js';
import { seatConformance } from './testing/index.js';
import type { SeatGroup, SeatSubject } from './testing/index.js';
import { SteppedSeats } from './testing/stepped-seats.js';

const IDS = ['a', 'b', 'c'] as const;
const LOAD = { cpuUsage: 0, memoryUsage: 0, gpuUsage: [], networkBandwidth: 0 };
const STEPPED = { refuses: false, stopsReceiving: true };

async function members(): Promise<SeatGroup> {
  const { clock, timers, run } = virtualTime();
  const random = seededRandom(1);
  const network = new SimulatedNetwork({ timers, random });
  const join = async (id: string): Promise<ClusterSeat> => {
    const host = new SimulatedHost({ name: id, clock, timers, network, random: random.fork(id) });
    const parts = host.start();
    const member = await joinCluster({
      ...parts, id, cluster: 'c', address: id, discovery: seeds(['a']), bootstrap: id === 'a',
      probe: { sample: async () => LOAD },
    });
    return seatIn(member, { ...parts, data: id, emit: () => undefined });
  };
  const joined = Promise.all([join('a'), join('b'), join('c')]);
  await run(15_000);
  const isolate = (id: string): (() => void) => {
    for (const other of IDS) {
      network.cut(id, other);
      network.cut(other, id);
    }
    return () => network.heal();
  };
  return { seats: await joined, pass: run, isolate };
}

async function stepped(): Promise<SeatGroup> {
  const time = virtualTime();
  const seats = new SteppedSeats(time);
  return {
    seats: [seats.sit('a'), seats.sit('b'), seats.sit('c')],
    pass: (ms) => {
      seats.deliver();
      return time.run(ms);
    },
    isolate: (id) => {
      seats.change(id, 'suspect');
      return () => seats.change(id, 'alive');
    },
  };
}

describe.each<[string, SeatSubject]>([
  ['a member of joinCluster', { open: members, refuses: true, stopsReceiving: true }],
  ['a stepped seat', { ...STEPPED, open: stepped }],
])('%s', (_name, subject) => {
  const cases = seatConformance.filter(({ requires }) => requires?.(subject) !== false);
  it.each(cases)('$name', async ({ run }) => {
    expect(await run(subject)).toBe(undefined);
  });
});

/** What a faulty seat tells instead. */
type Fault = (handler: SeatHandler) => Partial<SeatHandler>;

function faulty(fault: Fault): SeatSubject {
  const open = async (): Promise<SeatGroup> => {
    const group = await stepped();
    for (const seat of group.seats) {
      const take = seat.take.bind(seat);
      seat.take = (handler) => take({
        attachments: handler.attachments,
        receive: (...letter) => handler.receive(...letter),
        returned: (...letter) => handler.returned(...letter),
        changed: (neighbour) => handler.changed(neighbour),
        ended: (reason) => handler.ended(reason),
        ...fault(handler),
      });
    }
    return group;
  };
  return { ...STEPPED, open };
}

it.each<[string, (seat: ClusterSeat) => Partial<SeatStatus>, string]>([
  ['takes itself for the leader', ({ id }) => ({ leader: id }), 'all name the same'],
  ['names a leader that has left', () => ({ leader: 'a' }), 'all name the same'],
  ['has the wrong role', () => ({ role: 'leader' }), 'it alone has the role'],
])('SEAT-5: a seat that %s is found', async (_name, fault, sentence) => {
  const open = async (): Promise<SeatGroup> => {
    const group = await stepped();
    for (const seat of group.seats) {
      const status = seat.status.bind(seat);
      seat.status = () => ({ ...status(), ...fault(seat) });
    }
    return group;
  };
  const rule = seatConformance.find(({ name }) => name.startsWith('SEAT-5'));
  await expect(rule?.run({ ...STEPPED, open })).rejects.toThrow(sentence);
});

it('SEAT-6: a seat that goes on receiving is found', async () => {
  const group = await stepped();
  for (const seat of group.seats) seat.stopReceiving = () => undefined;
  const open = async (): Promise<SeatGroup> => group;
  const rule = seatConformance.find(({ name }) => name.startsWith('SEAT-6'));
  await expect(rule?.run({ ...STEPPED, open })).rejects.toThrow('no frame arrives after the stop');
});

const twice = <Of extends unknown[]>(call: (...of: Of) => void) => (...of: Of): void => {
  call(...of);
  call(...of);
};

it.each<[string, Fault, string]>([
  ['repeats frames', (to) => ({ receive: twice(to.receive.bind(to)) }), 'arrives once'],
  [
    'changes frames',
    (to) => ({ receive: (from, frame) => to.receive(from, frame.toReversed()) }),
    'is another than was sent',
  ],
  ['returns nothing', () => ({ returned: () => undefined }), 'arrives or comes back'],
  ['returns twice', (to) => ({ returned: twice(to.returned.bind(to)) }), 'comes back twice'],
  ['tells of an end twice', (to) => ({ changed: twice(to.changed.bind(to)) }), 'after it was gone'],
  [
    'frees no attachment',
    (to) => ({ attachments: { ...to.attachments, free: () => undefined } }),
    'frees it once',
  ],
])('a seat that %s is found', async (_name, fault, sentence) => {
  const cases = seatConformance.filter(({ requires }) => requires === undefined);
  const failures: string[] = [];
  for (const { run } of cases) {
    await Promise.resolve(run(faulty(fault))).catch((error: Error) => failures.push(error.message));
  }
  expect(failures).toContainEqual(expect.stringContaining(sentence));
});
