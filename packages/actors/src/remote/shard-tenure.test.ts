/** Shards that move while some of their actors are busy. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorSystem } from '../contract/system.js';
import { ref, reply, u32, value } from '../kinds.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import { SteppedLeases } from '../testing/stepped-leases.js';
import { SteppedSeat } from '../testing/stepped-seats.js';
import { ShardActors } from './shard-actors.js';
import { homeOf, shardOf } from './shard-map.js';

let scene: Scene;

export const Room = actor(import.meta.url, 'Room', {
  init: (_self, key: string) => {
    scene.lives.push(`+${key}`);
    return key;
  },
  messages: { epoch: reply(u32), visit: reply(value<string>(), u32), quit: {} },
  receive: {
    epoch: (self, message) => message.reply(self.epoch),
    quit: (self) => self.stop(),
    visit: async (self, message) => {
      await scene.gate;
      message.reply(await scene.epochOf(message.value, self));
    },
  },
  terminate: ({ state }) => void scene.lives.push(`-${state}`),
});

export const Guard = actor(import.meta.url, 'Guard', {
  init: () => 0,
  messages: { watch: { room: ref() } },
  receive: { watch: (self, { room }) => void self.monitor(room) },
  down: (_self, { reason }) => void scene.downs.push(reason),
});

const KEYS = Array.from({ length: 2_000 }, (_, n) => `key ${n}`);
/** It goes to each node that comes. */
const SHARD = KEYS.map(shardOf).find((shard) =>
  homeOf('rooms', shard, 'bc') === 'c' && homeOf('rooms', shard, 'bcd') === 'd');
const [BUSY = '', IDLE = ''] = KEYS.filter((key) => shardOf(key) === SHARD);
const LEASE = `shards/rooms/${SHARD}`;

/** Node a refers to rooms, which the others host. */
class Scene {
  readonly nodes = steppedCluster(['a'], { behaviours: [Room, Guard] });
  readonly rooms = this.nodes.system('a').sharded('rooms', Room, { hosts: false });
  readonly lives: string[] = [];
  readonly downs: string[] = [];
  openGate: () => void = () => undefined;
  readonly gate = new Promise<void>((resolve) => void (this.openGate = resolve));

  epochOf(key: string, asker: Pick<ActorSystem, 'sharded'>): Promise<number> {
    return asker.sharded('rooms', Room).of(key).ask.epoch();
  }

  async join(node: string, ms?: number): Promise<void> {
    this.nodes.join(node).sharded('rooms', Room);
    await this.pass(ms);
  }

  async pass(ms = 500): Promise<void> {
    for (let passed = 0; passed < ms; passed += 10) {
      await this.nodes.settle();
      await this.nodes.system('a').time.run(10);
    }
  }

  /** What a promise gives within half a second. */
  async soon<T>(promise: Promise<T>): Promise<T | undefined> {
    let result: T | undefined;
    promise.then((given) => (result = given), () => undefined);
    await this.pass();
    return result;
  }

  /** The number of the node that answers for a key. */
  async nodeOf(key: string): Promise<number | undefined> {
    const room = this.rooms.of(key);
    return await this.soon(room.ask.epoch()) && room.id.node;
  }
}

/** The shard has gone from b to c, without BUSY, which asks IDLE when the gate opens. */
async function withStraggler(ms?: number): Promise<{ readonly visit: Promise<number> }> {
  scene = new Scene();
  await scene.join('b');
  await scene.nodeOf(IDLE);
  const visit = scene.rooms.of(BUSY).ask.visit(IDLE);
  scene.nodes.system('a').spawn(0, Guard).tell.watch({ room: scene.rooms.of(BUSY) });
  await scene.soon(visit);
  await scene.join('c', ms);
  return { visit };
}

test('SHARD-7, SHARD-8: a busy actor holds up its own key, and no other', async () => {
  await withStraggler();
  expect([await scene.nodeOf(IDLE), await scene.nodeOf(BUSY)]).toEqual([3, undefined]);
  // This node has not been bound to the straggler.
  const asked = scene.epochOf(BUSY, scene.nodes.system('c'));
  expect(await scene.soon(asked)).toBe(undefined);
  scene.openGate();
  expect(await scene.soon(asked)).toBeGreaterThan(0);
  expect(scene.lives.filter((life) => life.slice(1) === BUSY).map(([sign]) => sign))
    .toEqual(['+', '-', '+']);
});

test('SHARD-7: it is answered from its own shard, also when that is to move on', async () => {
  const { visit } = await withStraggler();
  await scene.nodeOf(IDLE);
  await scene.join('d');
  expect(await scene.nodeOf(IDLE)).toBe(3);
  scene.openGate();
  expect(await scene.soon(visit)).toBeGreaterThan(0);
  expect([await scene.nodeOf(IDLE), await scene.nodeOf(BUSY)]).toEqual([4, 4]);
});

test('SHARD-7: a node without actors does not wait for the stragglers of another', async () => {
  await withStraggler();
  expect(await scene.soon(scene.nodes.system('c').leave().then(() => 'left'))).toBe('left');
});

test('SHARD-7: nor does it wait on when its last actor has ended', async () => {
  await withStraggler();
  await scene.nodeOf(IDLE);
  const left = scene.nodes.system('c').leave().then(() => 'left');
  expect(await scene.soon(left)).toBe(undefined);
  scene.rooms.of(IDLE).tell.quit();
  expect(await scene.soon(left)).toBe('left');
});

test('SHARD-8: a shard that comes back starts no second actor beside a straggler', async () => {
  await withStraggler();
  scene.nodes.change('c', 'gone');
  expect(await scene.nodeOf(IDLE)).toBe(2);
  expect(await scene.soon(scene.epochOf(BUSY, scene.nodes.system('b')))).toBe(undefined);
});

test('SHARD-8: who has not heard of the stragglers waits for their lease', async () => {
  await withStraggler();
  scene.nodes.change('b', 'suspect');
  scene.nodes.expire(LEASE);
  const asked = scene.epochOf(BUSY, scene.nodes.system('c'));
  expect(await scene.soon(asked)).toBe(undefined);
  await scene.pass(1_000);
  expect(await scene.soon(asked)).toBeGreaterThan(0);
  expect(await scene.nodeOf(BUSY)).toBe(3);
});

test('SHARD-4: a reference leaves a straggler whose end it does not hear of', async () => {
  await withStraggler();
  scene.nodes.change('b', 'suspect');
  await scene.pass(1_500);
  expect(await scene.nodeOf(BUSY)).toBe(3);
});

test('SHARD-4: a monitor hears of the end of a straggler once, and not before it', async () => {
  await withStraggler();
  expect(scene.downs).toEqual([]);
  scene.openGate();
  await scene.pass();
  expect(scene.downs).toEqual(['shutdown']);
});

test('LEASES-1: stragglers end with their lease', async () => {
  const { visit } = await withStraggler();
  scene.nodes.expire(`${LEASE}/stragglers`);
  expect(await scene.soon(visit.catch(String))).toContain('killed');
});

test.each([LEASE, `${LEASE}/stragglers`])('a move ends, whenever %s is lost', async (lease) => {
  for (let ms = 0; ms <= 240; ms += 20) {
    const { visit } = await withStraggler(ms);
    scene.nodes.expire(lease);
    await scene.pass(2_000);
    scene.openGate();
    expect(await scene.soon(visit.then(String, String)), `${ms} ms`).toMatch(/^\d+$|killed/);
    expect([await scene.nodeOf(IDLE), await scene.nodeOf(BUSY)], `${ms} ms`).toEqual([3, 3]);
  }
});

/** Ends `lost` between the nth grant of `granted` and its holder's hearing of that. */
function loseAtGrant(lost: string, granted: string, nth: number): void {
  const { take } = SteppedLeases.prototype;
  let grants = 0;
  const spy = vi.spyOn(SteppedLeases.prototype, 'take');
  spy.mockImplementation(async function (this: SteppedLeases, name, claimant) {
    const lease = await take.call(this, name, claimant);
    if (name === granted && ++grants === nth) this.expire(lost);
    return lease;
  });
  onTestFinished(() => {
    spy.mockRestore();
    expect(grants).toBeGreaterThanOrEqual(nth);
  });
}

test.each<readonly [string, number]>([
  [LEASE, 1], [LEASE, 2], ...[1, 2, 3].map((nth) => [`${LEASE}/stragglers`, nth] as const),
])('%s is taken again if its grant %i is over when it arrives', async (lease, nth) => {
  loseAtGrant(lease, lease, nth);
  const { visit } = await withStraggler();
  scene.openGate();
  expect(await scene.soon(visit)).toBeGreaterThan(0);
  expect([await scene.nodeOf(IDLE), await scene.nodeOf(BUSY)]).toEqual([3, 3]);
});

test('SHARD-8: a second lease keeps no actor alive whose first has ended before', async () => {
  loseAtGrant(LEASE, `${LEASE}/stragglers`, 2);
  const { visit } = await withStraggler();
  expect(await scene.soon(visit.catch(String))).toContain('killed');
  expect(await scene.nodeOf(BUSY)).toBe(3);
});

/** What one node sends to another is on its way until the result lets all arrive, or so many. */
function delayWay(from: string, into: string): (count?: number) => void {
  const { send } = SteppedSeat.prototype;
  const way: (() => void)[] = [];
  const spy = vi.spyOn(SteppedSeat.prototype, 'send');
  spy.mockImplementation(function (this: SteppedSeat, to, frame, attachment) {
    const copy = frame.slice();
    const arrive = (): void => send.call(this, to, copy, attachment);
    if (this.id === from && to === into) way.push(arrive);
    else arrive();
  });
  onTestFinished(() => spy.mockRestore());
  return (count = Infinity) => {
    if (count === Infinity) spy.mockRestore();
    for (const arrive of way.splice(0, count)) arrive();
  };
}

/** The shard is to go from b to c, while an ask of a for IDLE is on its way to b. */
async function withSlowSender(): Promise<{ asked: Promise<unknown>; arrive: () => void }> {
  scene = new Scene();
  await scene.join('b');
  await scene.nodeOf(IDLE);
  const arrive = delayWay('a', 'b');
  const asked = scene.rooms.of(IDLE).ask.epoch({ timeoutMs: 60_000 }).catch(String);
  await scene.join('c');
  return { asked, arrive };
}

test('SHARD-3: a move waits for mail that is long on its way', async () => {
  const { asked, arrive } = await withSlowSender();
  await scene.pass(8_000);
  arrive();
  expect(await scene.soon(asked)).toEqual(expect.any(Number));
  expect(await scene.nodeOf(IDLE)).toBe(3);
});

test('SHARD-7: only the keys that the slow node has used wait for it', async () => {
  await withSlowSender();
  await scene.pass(1_000);
  const c = scene.nodes.system('c');
  expect(await scene.soon(scene.epochOf(BUSY, c))).toBeGreaterThan(0);
  expect(await scene.soon(scene.epochOf(IDLE, c))).toBe(undefined);
});

test('SHARD-7: beside stragglers, a slow user of ended actors closes no shard', async () => {
  await withStraggler();
  await scene.nodeOf(IDLE);
  scene.rooms.of(IDLE).tell.quit();
  await scene.pass();
  delayWay('a', 'c');
  await scene.join('d', 100);
  const d = scene.nodes.system('d');
  expect(await scene.soon(scene.epochOf(IDLE, d))).toBeGreaterThan(0);
  scene.openGate();
  await scene.pass(12_000);
  expect([await scene.nodeOf(IDLE), await scene.nodeOf(BUSY)]).toEqual([4, 4]);
});

test('SHARD-3: a move waits for a slow node that was not the first to use a key', async () => {
  scene = new Scene();
  await scene.join('b');
  await scene.soon(scene.epochOf(IDLE, scene.nodes.system('b')));
  await scene.nodeOf(IDLE);
  delayWay('a', 'b');
  await scene.join('c', 3_000);
  expect(scene.lives).toEqual([`+${IDLE}`]);
});

/** The shard has gone from b to c, and a, which monitors IDLE, has heard nothing of b since. */
async function withSlowListener(isEnded: boolean): Promise<(count?: number) => void> {
  scene = new Scene();
  await scene.join('b');
  await scene.nodeOf(IDLE);
  scene.nodes.system('a').spawn(0, Guard).tell.watch({ room: scene.rooms.of(IDLE) });
  await scene.pass();
  const arrive = delayWay('b', 'a');
  if (isEnded) scene.rooms.of(IDLE).tell.quit();
  await scene.pass();
  await scene.join('c', 3_000);
  expect(scene.downs).toEqual([]);
  return arrive;
}

test('SHARD-3: a slow node hears the true end of an actor that had ended before', async () => {
  (await withSlowListener(true))();
  await scene.pass();
  expect(scene.downs).toEqual(['normal']);
});

test('SHARD-4: who hears of the next holder first takes the move for no loss', async () => {
  const arrive = await withSlowListener(false);
  arrive(Number.MAX_SAFE_INTEGER); // but not the exit that follows its answer
  await scene.pass();
  expect(scene.downs).toEqual(['shutdown']);
});

test('an actor of a key does not keep a node that has used it and is gone', async () => {
  const forget = vi.spyOn(ShardActors.prototype, 'forget');
  onTestFinished(() => forget.mockRestore());
  scene = new Scene();
  await scene.join('b');
  await scene.nodeOf(IDLE);
  scene.nodes.change('a', 'gone');
  await scene.pass();
  const [actors] = forget.mock.contexts as ShardActors[];
  const maySend = vi.fn<() => boolean>(() => true);
  expect([actors?.sweep(), actors?.dismissIdle(maySend), maySend.mock.calls]).toEqual([1, 0, []]);
});

test('SHARD-3: it waits for 10 s at most', async () => {
  await withSlowSender();
  await scene.pass(9_000);
  expect(scene.lives).not.toContain(`-${IDLE}`);
  await scene.pass(1_000);
  expect(scene.lives).toContain(`-${IDLE}`);
});

test('SHARD-3: it waits no longer for a sender that has become suspect', async () => {
  await withSlowSender();
  await scene.pass(2_000);
  expect(scene.lives).not.toContain(`-${IDLE}`);
  scene.nodes.change('a', 'suspect');
  await scene.pass(100);
  expect(scene.lives).toContain(`-${IDLE}`);
});

test('SHARD-3: a move waits little for a slow node that has no use for the shard', async () => {
  scene = new Scene();
  await scene.join('b');
  await scene.soon(scene.epochOf(IDLE, scene.nodes.system('b')));
  delayWay('a', 'b');
  await scene.join('c', 1_500);
  expect(await scene.soon(scene.epochOf(IDLE, scene.nodes.system('c')))).toBeGreaterThan(0);
});
