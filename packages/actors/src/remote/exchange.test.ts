/** One node among others that are a test's: full links, late answers, malformed frames. */
import type { Lease } from '@ganglion/distribution/contract';
import { msgpackCodec, seededRandom } from '@ganglion/runtime';
import { expect, test, vi } from 'vitest';
import { packShape, shapeOf } from '../behaviour-shape.js';
import type { ActorRef } from '../contract/ref.js';
import { textOf } from '../errors.js';
import {
  FAR, far, fillHeap, near, settled, standIn, Total,
} from '../fixtures/near-node.js';
import { systemStats } from '../inspect.js';
import { reasonNumber } from '../phases.js';
import type { ActorRefObject } from '../ref-object.js';
import { encodeFrame, FrameKind, HEAD_BYTES } from './frame.js';
import { FLOOD_BYTES } from './peer.js';

test('what a full link refused goes out when it has room again', async () => {
  const node = near();
  const total = await standIn(node, 7);
  node.link.isFull = true;
  total.tell.add({ by: 1 });
  total.tell.add({ by: 2 });
  await node.system.settle();
  node.link.isFull = false;
  await node.system.time.run(100);
  await node.system.settle();
  const tells = node.link.sent.filter(({ kind }) => kind === FrameKind.tell);
  expect(tells.map(({ payload }) => payload[0])).toEqual([1, 2]);
});

test('so does the refusal of an ask that came while the control thread was awake', async () => {
  const { link, system } = near();
  await system.settle();
  link.isFull = true;
  link.receive(FrameKind.ask, { low: 9, high: 1 << 16, number: 1, detail: 1 });
  await system.settle();
  link.isFull = false;
  await system.time.run(100);
  await system.settle();
  expect(link.last(FrameKind.reply)).toMatchObject({ number: 1 });
});

test('an answer that comes after its ask has failed answers no later one', async () => {
  const node = near({ slots: 300 });
  const { link, system } = node;
  const total = await standIn(node, 7);
  const answer = (number: number, result: number): void => {
    const payload = new Uint8Array([result, 0, 0, 0, 0, 0, 0, 0]);
    link.receive(FrameKind.reply, { number, payload });
  };
  const early = total.ask.get().catch(textOf);
  await system.settle();
  const { number: late } = link.last(FrameKind.ask);
  link.handler?.changed({ id: 'far', number: FAR, state: 'suspect' });
  await system.settle();
  expect(await early).toContain('is out of reach');
  link.handler?.changed({ id: 'far', number: FAR, state: 'alive' });
  const results = new Set<number>();
  // More than there are slots, so that each is taken again.
  for (let n = 0; n < 400; n++) {
    const asked = total.ask.get();
    await system.settle();
    answer(late, 99);
    answer(link.last(FrameKind.ask).number, 5);
    await system.settle();
    results.add(await asked);
  }
  expect([...results]).toEqual([5]);
});

test('an answer that cannot be read fails its ask', async () => {
  const node = near();
  const total = await standIn(node, 7);
  const asked = total.ask.text();
  asked.catch(() => undefined);
  await node.system.settle();
  const { number } = node.link.last(FrameKind.ask);
  node.link.receive(FrameKind.reply, {
    number, detail: 2 ** 28, payload: new Uint8Array([0xc1]),
  });
  await node.system.settle();
  await expect(asked).rejects.toThrow('cannot be taken');
});

test('ACTORS_HEAP_EXHAUSTED: so does an answer for which there is no room', async () => {
  const node = near();
  const asked = (await standIn(node, 7)).ask.text();
  asked.catch(() => undefined);
  await node.system.settle();
  fillHeap(node.system);
  const { number } = node.link.last(FrameKind.ask);
  const payload = msgpackCodec().encode('x'.repeat(900_000));
  node.link.receive(FrameKind.reply, { number, payload });
  await node.system.settle();
  await expect(asked).rejects.toMatchObject({ code: 'ACTORS_HEAP_EXHAUSTED' });
});

test('a value that waited still says that it holds references', async () => {
  const node = near();
  const { link, system } = node;
  const total = await standIn(node, 7);
  link.isFull = true;
  for (let n = 0; n < 1_000; n++) total.tellWait.add({ by: 1 }).catch(() => undefined);
  const sent = total.tellWait.note([total] as never);
  await system.settle();
  link.isFull = false;
  for (let n = 0; n < 10; n++) {
    await system.time.run(16);
    await system.settle();
  }
  await sent;
  expect(link.last(FrameKind.tell).detail).toBe(2 ** 28 + 2);
});

test('what finds no room in the heap takes no slot while it waits', async () => {
  const node = near({ heapMiB: 1 });
  const { link, system } = node;
  await standIn(node, 7);
  const total = system.spawn(0, Total);
  await system.settle();
  const { low } = total as ActorRef as ActorRefObject;
  const own = { low, high: 1 << 16 };
  link.receive(FrameKind.behaviour, link.last(FrameKind.behaviour));
  const { heap } = system.main;
  const blocks = fillHeap(system);
  const before = systemStats(system.main).slots.used;
  const payload = msgpackCodec().encode('x'.repeat(5_000));
  link.receive(FrameKind.ask, { ...own, number: 1, detail: 5, fromLow: 5_000, payload });
  await system.settle();
  expect(systemStats(system.main).slots.used).toBe(before);
  for (const block of blocks) heap.free(block);
  heap.trim();
  await system.time.run(10);
  await system.settle();
  expect(link.last(FrameKind.reply)).toMatchObject({ number: 1, detail: 0 });
  expect(systemStats(system.main).slots.used).toBe(before);
});

test.each([
  ['that no codec made', new Uint8Array([0xc1])],
  ['with a reference that its word does not tell of', new Uint8Array([0xd4, 0x47, 0, 0x92, 1, 0])],
  ['larger than any block', msgpackCodec().encode('x'.repeat(2 ** 20))],
])('INCOMING-2: a value %s is refused and harms nobody', async (_name, payload) => {
  const node = near();
  const { link, system } = node;
  await standIn(node, 7);
  const total = system.spawn(0, Total, { sum: 3 });
  await system.settle();
  const { low } = total as ActorRef as ActorRefObject;
  const own = { low, high: 1 << 16 };
  link.receive(FrameKind.ask, { ...own, number: 1, detail: 5, payload });
  link.receive(FrameKind.tell, { ...own, detail: 2, payload });
  link.receive(FrameKind.ask, { ...own, number: 2, detail: 1 });
  await system.settle();
  const [refused, answered] = link.sent.filter(({ kind }) => kind === FrameKind.reply);
  expect(new TextDecoder().decode(refused?.payload)).toContain('cannot be taken');
  expect(answered).toMatchObject({ number: 2, detail: 0 });
  expect(link.last(FrameKind.bounce)).toMatchObject(own);
  expect(system.exits).toEqual([]);
});

const FLOODS = [[FrameKind.tell, 1], [FrameKind.tell, 2], [FrameKind.seek, 3]] as const;

test.each(FLOODS)('no frame from %i on throws or keeps a slot', async (first, seed) => {
  const node = near();
  const { link, system } = node;
  await standIn(node, 7);
  const here = system.spawn(0, Total, { sum: 3 });
  await system.settle();
  const before = systemStats(system.main).slots.used;
  const { low } = here as ActorRef as ActorRefObject;
  const random = seededRandom(seed);
  const any = (...given: readonly number[]): number =>
    random.below(4) === 0 ? random.below(2 ** 32) | 0 : (given[random.below(given.length)] ?? 0);
  const bytes = (): Uint8Array =>
    Uint8Array.from({ length: [0, 4, 8, 12, 300][random.below(5)] ?? 0 }, () => random.below(256));
  const berth = (): Uint8Array | undefined => link.handler?.attachments.allocate(random.below(500));
  link.receive(FrameKind.behaviour, link.last(FrameKind.behaviour));
  for (let n = 0; n < 6_000; n++) {
    const kind = first + random.below(20);
    if (kind === FrameKind.signal) continue;
    link.receive(kind, {
      low: any(low, 7, 8), high: any(1 << 16, FAR << 16), number: any(0, 1, 2),
      detail: any(0, 1, 2, 3, 4, 5, 2 ** 16, 2 ** 28, 2 ** 29, 2 ** 30),
      fromLow: any(low, 7, 8), fromHigh: any(1 << 16, FAR << 16), payload: bytes(), rest: bytes(),
    }, n % 5 === 0 ? berth()?.fill(1) : undefined);
    link.handler?.receive('far', bytes(), n % 3 === 0 ? berth() : undefined);
    if (n % 100 === 0) await system.settle();
  }
  await system.settle();
  link.handler?.changed({ id: 'far', number: FAR, state: 'gone' });
  await system.time.run(5_000); // for letters to nodes that are never met (STRANGER-1)
  const next = system.spawn(0, Total, { sum: 4 });
  expect(await settled(system, next.ask.text())).toBe('sum 4');
  expect(systemStats(system.main).slots.used).toBe(before);
}, 20_000);

test('an actor that was found when its request had come back lives on', async () => {
  const { link, system } = near();
  const sought = system.actorOn('far', 'total', Total);
  const started = system.spawnOn('far', Total);
  await system.settle();
  for (const kind of [FrameKind.find, FrameKind.spawn]) {
    const frame = link.last(kind);
    link.handler?.returned('far', encodeFrame(kind, frame), 'unknown');
    await system.settle();
    const detail = kind === FrameKind.spawn ? 1 : 0;
    link.receive(FrameKind.found, { ...far(kind), number: frame.number, detail });
    await system.settle();
  }
  expect([sought.alive, started.alive]).toEqual([false, false]);
  const killed = link.sent.filter(({ kind }) => kind === FrameKind.signal);
  expect(killed.map(({ low }) => low)).toEqual([FrameKind.spawn]);
});

test('BORDER-2: another version of a behaviour is refused, and harms no own one', async () => {
  const node = near();
  const { link, system } = node;
  await standIn(node, 7);
  const told = link.last(FrameKind.behaviour);
  const shape = shapeOf(Total);
  const other = packShape({ ...shape, hash: 5, state: { bytes: 4_096, refs: [] } });
  link.receive(FrameKind.behaviour, { ...told, number: 9, rest: other });
  link.receive(FrameKind.spawn, { number: 1, detail: 9, payload: new Uint8Array(4_096) });
  const own = system.spawn(0, Total, { sum: 3 });
  expect(await settled(system, own.ask.get())).toBe(3);
  await vi.waitFor(async () => {
    await system.settle();
    expect(system.exits).toMatchObject([{ reason: 'behaviourUnknown' }]);
  });
  expect(system.exits[0]?.text).toContain('has other state or messages on this node');
  expect(link.last(FrameKind.end)).toMatchObject({ detail: reasonNumber('behaviourUnknown') });
});

test('a singleton that finds no block to start in starts when there is one', async () => {
  const { link, system } = near({ maxActors: 4 });
  const lease = {
    name: 'one',
    epoch: 1,
    isHeld: () => true,
    validForMs: () => Infinity,
    release: async () => undefined,
  };
  const grants: ((granted: Lease) => void)[] = [];
  link.lease = () => new Promise((resolve) => void grants.push(resolve));
  const one = system.singleton('one', Total, { sum: 3 });
  await system.settle();
  const others = Array.from({ length: 3 }, () => system.spawn(0, Total));
  await system.settle();
  for (const grant of grants) grant(lease);
  await system.settle();
  for (const other of others) system.exit(other, 'normal');
  await system.settle();
  await system.time.run(2_000);
  for (const grant of grants) grant({ ...lease, epoch: 2 });
  expect(await settled(system, one.ask.get())).toBe(3);
});

test('CLUSTER-NAME-2: a registration that fails leaves the line for the lease', async () => {
  const { link, system } = near();
  const signals: (AbortSignal | undefined)[] = [];
  const refusals: (() => void)[] = [];
  link.lease = (_name?: string, signal?: AbortSignal) => new Promise((_, reject) => {
    signals.push(signal);
    refusals.push(reject);
  });
  const failure = system.registerInCluster('one', system.spawn(0, Total)).catch(String);
  await system.settle();
  expect(signals.map((signal) => signal?.aborted)).toEqual([false]);
  await system.time.run(6_000);
  expect(await settled(system, failure)).toMatch('has not decided');
  system.registerInCluster('one', system.spawn(0, Total)).catch(String);
  await system.settle();
  // While the first call has not ended, the next registration takes no second place.
  expect(signals.map((signal) => signal?.aborted)).toEqual([true]);
  for (const refuse of refusals) refuse();
  await system.settle();
  expect(signals.map((signal) => signal?.aborted)).toEqual([true, false]);
});

test('actors of a node that is gone end, though no heap is free for their mail', async () => {
  const node = near({ heapMiB: 1 });
  const { link, system } = node;
  const total = await standIn(node, 7);
  link.isFull = true;
  total.tell.note('x'.repeat(5_000));
  await system.settle();
  fillHeap(system);
  link.handler?.changed({ id: 'far', number: FAR, state: 'gone' });
  await system.settle();
  expect(total.alive).toBe(false);
});

test('INCOMING-2: what is for an earlier start of a node is a dead letter', async () => {
  const node = near();
  const { link, system } = node;
  link.receive(FrameKind.tell, { low: 9, high: 7 << 16, payload: new Uint8Array(4) });
  link.receive(FrameKind.ask, { low: 9, high: 7 << 16, number: 3, detail: 1 });
  await system.settle();
  expect(link.last(FrameKind.bounce)).toMatchObject({ low: 9, high: 7 << 16 });
  expect(link.last(FrameKind.reply)).toMatchObject({ number: 3, detail: 1 });
  const total = await standIn(node, 7);
  total.tell.add({ by: 1 });
  await system.settle();
  const told = link.last(FrameKind.tell);
  link.handler?.changed({ id: 'far', number: FAR, state: 'gone' });
  link.handler?.changed({ id: 'far', number: 3, state: 'alive' });
  link.receive(FrameKind.bounce, told);
  await system.settle();
  expect(systemStats(system.main).deadLetters.waiting).toBe(1);
});

test('INCOMING-1: a full mailbox pauses the other node, and nothing is lost', async () => {
  const node = near();
  const { link, system } = node;
  await standIn(node, 7);
  link.receive(FrameKind.behaviour, link.last(FrameKind.behaviour));
  const total = system.spawn(0, Total);
  const { low } = total as ActorRef as ActorRefObject;
  const payload = new Uint8Array([1, 0, 0, 0]);
  const told = (): number => link.sent.filter(({ kind }) => kind === FrameKind.pause).length;
  const tell = (times: number): void => {
    for (let n = 0; n < times; n++)
      link.receive(FrameKind.tell, { low, high: 1 << 16, payload });
  };
  tell(1_000);
  expect(told()).toBe(0);
  tell(1_000);
  expect(told()).toBe(1);
  await system.settle();
  expect(await settled(system, total.ask.get())).toBe(2_000);
  expect(link.last(FrameKind.resume)).toMatchObject({ low, high: 1 << 16 });
});

test('WHEREABOUTS-1: a node that is new hears what is followed here', async () => {
  const { link, system } = near();
  system.actorInCluster('total', Total);
  await system.settle();
  const sought = (): readonly string[] => link.sent
    .filter(({ kind, detail }) => kind === FrameKind.seek && detail === 1)
    .map(({ payload }) => new TextDecoder().decode(payload));
  expect(sought()).toEqual(['name/total']);
  link.handler?.changed({ id: 'new', number: 3, state: 'alive' });
  await system.settle();
  expect(sought()).toEqual(['name/total', 'name/total']);
});

test('WHEREABOUTS-2: what is told late of an earlier actor changes nothing', async () => {
  const node = near();
  const { link, system } = node;
  await standIn(node, 7);
  const total = system.actorInCluster('total', Total);
  await system.settle();
  const { number: behaviour } = link.last(FrameKind.behaviour);
  link.receive(FrameKind.behaviour, link.last(FrameKind.behaviour));
  const payload = new TextEncoder().encode('name/total');
  for (const [low, number, detail] of [[8, 5, 1], [9, 4, 9], [10, 5, 1], [11, 5, 2]] as const) {
    link.receive(FrameKind.located, { ...far(low), number, detail, fromLow: behaviour, payload });
    await system.settle();
    expect(total.id.index).toBe(low < 11 ? 8 : 11);
  }
});

test.for([[4, 1], [5, 0]])('HANDOVER-1: a move in epoch %i, of 5', async ([number, sent]) => {
  const node = near();
  const { link, system } = node;
  await standIn(node, 7);
  const total = system.actorInCluster('total', Total);
  await system.settle();
  const told = link.last(FrameKind.behaviour);
  link.receive(FrameKind.behaviour, told);
  const payload = new TextEncoder().encode('name/total');
  link.receive(FrameKind.located, { ...far(8), number: 5, fromLow: told.number, payload });
  link.receive(FrameKind.moving, { number, payload });
  total.tell.add({ by: 1 });
  await system.settle();
  expect(link.sent.filter(({ kind }) => kind === FrameKind.tell)).toHaveLength(sent);
  expect(link.last(FrameKind.kept).payload).toEqual(payload);
});

test('WHEREABOUTS-5: mail is refused for the latest actor alone, until its end', async () => {
  const { link, system } = near();
  const total = system.actorInCluster('total', Total);
  await system.settle();
  const payload = new TextEncoder().encode('name/total');
  const tell = async (low: number, detail: number): Promise<number> => {
    total.tell.add({ by: 1 });
    link.receive(FrameKind.located, { ...far(low), number: 1, detail, fromLow: 9, payload });
    await system.settle();
    return systemStats(system.main).deadLetters.notDelivered;
  };
  expect([await tell(8, 2), await tell(7, 1), await tell(8, 2)]).toEqual([1, 1, 3]);
  expect([await tell(0, 3), await tell(0, 3)]).toEqual([3, 3]);
});

/** Held for good by whoever asks first. */
const held: Lease = {
  name: '', epoch: 1, isHeld: () => true, validForMs: () => Infinity,
  release: async () => undefined,
};

test('CLUSTER-NAME-2: who loses a race for a name hears it from who has it', async () => {
  const { link, system } = near();
  const payload = new TextEncoder().encode('name/total');
  const lost = system.registerInCluster('total', system.spawn(0, Total));
  lost.catch(() => undefined);
  await system.settle();
  // Asked when nobody had it yet, and told when somebody had.
  link.receive(FrameKind.located, { ...far(7), number: 1, detail: 1, payload });
  await expect(settled(system, lost)).rejects.toMatchObject({ code: 'ACTORS_NAME_TAKEN' });
  link.lease = async () => held;
  await settled(system, system.registerInCluster('other', system.spawn(0, Total)));
  expect(new TextDecoder().decode(link.last(FrameKind.located).payload)).toBe('name/other');
});

test('what is sent outside of a step and meets a full link goes out when it has room', async () => {
  const { link, system } = near();
  link.lease = async () => held;
  link.receive(FrameKind.seek, { detail: 1, payload: new TextEncoder().encode('name/total') });
  await settled(system, system.registerInCluster('total', system.spawn(0, Total)));
  link.isFull = true;
  await settled(system, system.unregisterInCluster('total'));
  link.isFull = false;
  await system.time.run(10);
  await system.settle();
  expect(link.last(FrameKind.located)).toMatchObject({ low: 0, high: 0 });
});

test.each([
  'data:text/javascript,export const Total = 1', 'node:repl', 'https://far/total.js', '//far/t.js',
  'file:////far/t.js',
])('BORDER-3: no actor is started of the module %s', async (module) => {
  const { link, system } = near();
  const payload = new TextEncoder().encode(`${module}\nTotal`);
  link.receive(FrameKind.behaviour, { number: 9, payload, rest: packShape(shapeOf(Total)) });
  link.receive(FrameKind.spawn, { number: 1, detail: 9, payload: new Uint8Array(4) });
  await system.settle();
  expect(link.sent).toMatchObject([
    { kind: FrameKind.missing, detail: reasonNumber('behaviourUnknown') },
  ]);
});

test('OUTGOING-1: only tells of one message are repeats of each other', async () => {
  const node = near();
  const total = await standIn(node, 7);
  node.link.sent.length = 0;
  for (const by of [1, 2]) total.tell.add({ by });
  total.tell.line({ length: 3 });
  void total.ask.line({ length: 4 });
  total.tell.add({ by: 5 });
  await node.system.settle();
  const { tell, ask } = FrameKind;
  expect(node.link.sent.map(({ kind, detail, payload }) => [kind, detail, payload[0]]))
    .toEqual([[tell, 0, 1], [tell, 0, 2], [tell, 6, 3], [ask, 6, 4], [tell, 0, 5]]);
});

test('INCOMING-1: repeats wait for room as other tells do', async () => {
  const { link, system } = near();
  const total = system.spawn(0, Total);
  const { low } = total as ActorRef as ActorRefObject;
  const first = encodeFrame(FrameKind.tell, { low, high: 1 << 16, payload: new Uint8Array(4) });
  const repeats = Array.from({ length: 20_000 }, (_, n) => [FrameKind.repeat, n + 1]).flat();
  link.handler?.receive('far', Buffer.concat([first, Buffer.from(new Int32Array(repeats).buffer)]));
  await system.settle();
  expect(await settled(system, total.ask.get())).toBe(200_010_000);
  expect(link.sent.map(({ kind }) => kind)).toEqual([FrameKind.pause, FrameKind.resume]);
});

test('INCOMING-1: a node that sends on is told of the pause at each multiple', () => {
  const { link, system } = near();
  const { low } = system.spawn(0, Total) as ActorRef as ActorRefObject;
  for (let n = 0; n < 160 + 2 * 1_024; n++)
    link.receive(FrameKind.tell, { low, high: 1 << 16, payload: new Uint8Array(4) });
  expect(link.sent.map(({ kind }) => kind)).toEqual([FrameKind.pause, FrameKind.pause]);
});

test('INCOMING-7: the mail of one node does not wait for all that another has sent', async () => {
  const { link, system } = near();
  link.handler?.changed({ id: 'third', number: FAR + 1, state: 'alive' });
  const total = system.spawn(0, Total);
  const own = { low: (total as ActorRef as ActorRefObject).low, high: 1 << 16 };
  for (let n = 0; n < 5_000; n++)
    link.receive(FrameKind.tell, { ...own, payload: new Uint8Array([1, 0, 0, 0]) });
  await system.time.run(1);
  link.handler?.receive('third', encodeFrame(FrameKind.ask, { ...own, detail: 1, fromLow: 5_000 }));
  await system.settle();
  const before = Buffer.from(link.last(FrameKind.reply).payload).readUInt32LE();
  expect(before, 'a mailbox that was full, and one turn').toBeLessThanOrEqual(2 * 256);
  expect(await settled(system, total.ask.get())).toBe(5_000);
});

test('INCOMING-6: a node is full that sends on and on, until its first pause has arrived', () => {
  const { link, system } = near();
  const { low } = system.spawn(0, Total) as ActorRef as ActorRefObject;
  const tell = (times: number, bytes = FLOOD_BYTES / 8): boolean | undefined => {
    for (let n = 0; n < times; n++)
      link.receive(FrameKind.tell, { low, high: 1 << 16, payload: new Uint8Array(bytes) });
    return link.handler?.isFull?.('far');
  };
  let arrived = 0;
  link.bufferedBytes = () => (link.sent.length - arrived) * HEAD_BYTES;
  tell(256, 4);
  expect([tell(8), tell(1)]).toEqual([false, true]);
  // Later ones may be behind mail that this very node is not acknowledged.
  arrived = 1;
  expect([tell(0), tell(8), tell(1)]).toEqual([false, false, true]);
});

test('a further stand-in for an actor that has no room waits with the first', async () => {
  const node = near();
  const { link, system } = node;
  const tells = (): number => link.sent.filter(({ kind }) => kind === FrameKind.tell).length;
  await standIn(node, 7);
  link.receive(FrameKind.pause, far(7));
  (await standIn(node, 7)).tell.add({ by: 1 });
  await system.settle();
  expect(tells()).toBe(0);
  link.receive(FrameKind.resume, far(7));
  await system.settle();
  expect(tells()).toBe(1);
});
