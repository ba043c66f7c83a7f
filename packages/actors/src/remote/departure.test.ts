/** What a node that leaves or stops still gets out to the others, and what a refused leave does. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { pass, settled } from '../fixtures/stepping.js';
import { systemStats } from '../inspect.js';
import { ref, reply, u32, value } from '../kinds.js';
import { child, supervisor } from '../supervisor-spec.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import { SteppedSeat } from '../testing/stepped-seats.js';
import type { SteppedSystem } from '../testing/stepped.js';
import { requestSpawn } from './request.js';

/** Of the test that runs. */
let heard: string[] = [];
let startShelf: () => Promise<void> | undefined;
let endShelf: typeof startShelf;

export const Shelf = actor(import.meta.url, 'Shelf', {
  init: () => startShelf(),
  messages: {
    put: value<string>(), count: reply(u32), watch: { other: ref() }, join: { other: ref() },
  },
  receive: {
    put: (_self, { value: word }) => void heard.push(word),
    count: (_self, message) => message.reply(heard.length),
    watch: (self, { other }) => void self.monitor(other),
    join: (self, { other }) => void self.link(other),
  },
  down: (_self, { reason }) => void heard.push(reason),
  terminate: () => endShelf(),
});

export const Bin = actor(import.meta.url, 'Bin', {
  init: (_self, _key: string) => undefined,
  messages: { put: value<string>() },
  receive: { put: (_self, { value: word }) => void heard.push(word) },
  terminate: () => endShelf(),
});

type ShelfRef = ActorRef<typeof Shelf>;

export const Writer = actor(import.meta.url, 'Writer', {
  init: (_self, given: { shelf: ShelfRef; asks: boolean }) => given,
  messages: {},
  receive: {},
  terminate: async ({ state: { shelf, asks } }) => {
    shelf.tell.put('last words');
    if (asks) heard.push(`answer ${await shelf.ask.count()}`);
  },
});

function scene() {
  heard = [];
  startShelf = endShelf = () => undefined;
  const nodes = steppedCluster(['a', 'b', 'c'], { behaviours: [Bin, Shelf, Writer], workers: 1 });
  return { nodes, a: nodes.system('a'), b: nodes.system('b'), c: nodes.system('c') };
}

const WRITERS = {
  'plain actor': (system: SteppedSystem, shelf: ShelfRef) =>
    system.spawn(0, Writer, { shelf, asks: true }),
  'child of a tree': (system: SteppedSystem, shelf: ShelfRef) =>
    system.supervise('Own', supervisor({ children: [child('w', Writer, { shelf, asks: true })] })),
};

test.for(Object.entries(WRITERS))(
  'SHUTDOWN-1: the terminate of a %s reaches the other nodes in a leave', async ([, start]) => {
    const { nodes, b } = scene();
    void start(b, b.spawnOn('a', Shelf));
    await nodes.settle();
    const left = b.leave();
    await pass(nodes, 20);
    await left;
    expect(heard).toEqual(['last words', 'answer 1']);
  },
);

test.for([
  ['leave', 'nodeLost'], ['stop', 'shutdown'],
] as const)('SHUTDOWN-5: in a %s monitors and links elsewhere hear %s', async ([how, reason]) => {
  const { nodes, a, b } = scene();
  const own = b.supervise('Own', supervisor({ children: [child('shelf', Shelf)] }));
  const supervised = (await settled(nodes, own)).ref('shelf');
  b.main.names.register('shelf', supervised);
  for (const other of [a.spawnOn('b', Shelf), a.actorOn('b', 'shelf', Shelf)]) {
    a.spawn(0, Shelf).tell.watch({ other });
    a.spawn(0, Shelf).tell.join({ other });
  }
  await nodes.settle();
  b.spawn(0, Writer, { shelf: b.actorInCluster('nobody', Shelf), asks: true });
  await nodes.settle();
  void b[how]();
  // Long before the node is gone, for which the writer waits.
  await pass(nodes, 100);
  expect(heard).toEqual([reason, reason]);
  expect(a.exits).toMatchObject([{ reason }, { reason }]);
});

test('SHUTDOWN-5: so does a node that joins meanwhile', async () => {
  const { nodes, b } = scene();
  const spec = supervisor({ children: [child('late', Shelf), child('slow', Shelf)] });
  b.main.names.register('late', (await settled(nodes, b.supervise('Own', spec))).ref('late'));
  endShelf = () => b.time.timers.sleep(100);
  void b.leave();
  await pass(nodes, 20);
  const d = nodes.join('d');
  d.spawn(0, Shelf).tell.watch({ other: d.actorOn('b', 'late', Shelf) });
  await pass(nodes, 300);
  expect(heard).toEqual(['nodeLost']);
});

test('a terminate may look for a name on another node that leaves', async () => {
  const { nodes, a, b } = scene();
  for (const system of [a, b]) system.spawn(0, Shelf);
  await nodes.settle();
  const others = [[a, 'b'], [b, 'a']] as const;
  endShelf = () => a.time.timers.sleep(20).then(() => Promise.all(others.map(([own, other]) =>
    own.actorOn(other, 'free', Shelf).ask.count().catch(() => void heard.push('free'))))).then();
  for (const system of [a, b]) void system.leave();
  await pass(nodes, 100);
  expect(heard).toHaveLength(4);
});

const hang = (): Promise<void> => new Promise(String);

test.for(['init', 'terminate'])('LAST-ENDS-1: who hangs in its %s is killed', async (where) => {
  const { nodes, a, b } = scene();
  const watcher = a.spawn(0, Shelf);
  await nodes.settle();
  if (where === 'init') startShelf = hang;
  else endShelf = hang;
  const slow = a.spawnOn('b', Shelf);
  watcher.tell.watch({ other: slow });
  await nodes.settle();
  b.stop();
  await pass(nodes, 1_000, 50);
  const asked = slow.ask.count().catch((error: unknown) => error);
  await pass(nodes, 3_900, 50);
  expect(heard).toEqual([]);
  await pass(nodes, 200, 10);
  const text = 'the system stops, and it did not end within 5000 ms';
  expect([heard, b.exits]).toMatchObject([['killed'], [{ reason: 'killed', text }]]);
  expect(await asked).toMatchObject({ code: 'ACTORS_EXITED' });
  await pass(nodes, 3_000, 100);
  expect(b.events).toEqual([]);
});

test('LAST-ENDS-1: an actor that is started during a stop has its own 5 s', async () => {
  const { nodes, b } = scene();
  endShelf = () => b.time.timers.sleep(3_000);
  b.spawn(0, Shelf);
  await nodes.settle();
  b.stop();
  await pass(nodes, 100, 10);
  b.spawn(0, Shelf);
  await pass(nodes, 6_100, 50);
  expect(b.exits).toMatchObject([{ reason: 'shutdown' }, { reason: 'shutdown' }]);
});

test('SHUTDOWN-5: other exits are told in a leave, and all to its own node', async () => {
  const { nodes, a, b } = scene();
  const spec = supervisor({ children: [child('slow', Shelf), child('shelf', Shelf)] });
  b.main.names.register('shelf', (await settled(nodes, b.supervise('Own', spec))).ref('shelf'));
  b.spawn(0, Shelf).tell.watch({ other: b.actorOn('b', 'shelf', Shelf) });
  const plain = a.spawnOn('b', Shelf);
  a.spawn(0, Shelf).tell.watch({ other: plain });
  await nodes.settle();
  endShelf = () => a.time.timers.sleep(100);
  void b.leave();
  await pass(nodes, 150);
  a.exit(plain, 'killed');
  await nodes.settle();
  expect(heard).toEqual(['shutdown', 'killed']);
});

test.for(['leave', 'stop'] as const)('SHUTDOWN-4: no load is placed on who %ss', async (how) => {
  const { nodes, a, b } = scene();
  b.singleton('shelf', Shelf);
  await settled(nodes, a.spawnOn('b', Shelf).ask.count());
  endShelf = () => a.time.timers.sleep(1_000);
  void b[how]();
  await pass(nodes, 10);
  const placed = Array.from({ length: 4 }, () =>
    requestSpawn(a.main, Shelf, undefined, { node: 'leastLoaded' }));
  await nodes.settle();
  expect(placed.map(({ id }) => id.node).toSorted()).toEqual([1, 1, 3, 3]);
});

test('SHUTDOWN-4: but on the last node', async () => {
  const { nodes, a } = scene();
  for (const id of 'bc') nodes.change(id, 'gone');
  endShelf = () => a.time.timers.sleep(1_000);
  await settled(nodes, a.singleton('shelf', Shelf).ask.count());
  void a.leave();
  await pass(nodes, 10);
  const placed = requestSpawn(a.main, Shelf, undefined, { node: 'leastLoaded' });
  const count = placed.as(Shelf).ask.count();
  expect(await Promise.race([count, nodes.settle()])).toBe(0);
});

/** Whether b does so at once. */
async function leavesBesideSilentC(nodes: ReturnType<typeof steppedCluster>): Promise<boolean> {
  await nodes.settle();
  nodes.change('c', 'suspect');
  let hasLeft = false;
  void nodes.system('b').leave().then(() => (hasLeft = true));
  await pass(nodes, 20);
  return hasLeft;
}

test('SHUTDOWN-4: a leave waits for no silent node that it has no mail for', async () => {
  const { nodes, b, c } = scene();
  const shelf = c.spawnOn('b', Shelf);
  c.spawn(0, Shelf).tell.join({ other: shelf });
  await settled(nodes, shelf.ask.count());
  startShelf = () => b.time.timers.sleep(5);
  c.spawnOn('b', Shelf).ask.count().catch(String);
  expect(await leavesBesideSilentC(nodes)).toBe(true);
});

test('SHUTDOWN-4: nor for one that has to be told the behaviour of a linked child', async () => {
  const { nodes, b, c } = scene();
  const own = b.supervise('Own', supervisor({ children: [child('shelf', Shelf)] }));
  b.main.names.register('shelf', (await settled(nodes, own)).ref('shelf'));
  c.spawn(0, Shelf).tell.join({ other: c.actorOn('b', 'shelf', Shelf) });
  expect(await leavesBesideSilentC(nodes)).toBe(true);
});

test('SHUTDOWN-4: when all nodes leave, none waits for a next holder', async () => {
  const { nodes, a, b, c } = scene();
  const left = vi.fn<() => void>();
  for (const system of [a, b, c])
    system.spawn(0, Writer, { shelf: system.singleton('shelf', Shelf), asks: false });
  await nodes.settle();
  for (const system of [a, b, c]) void system.leave().then(left);
  await pass(nodes, 100);
  expect(left).toHaveBeenCalledTimes(3);
});

test('SHUTDOWN-2: without a majority nothing ends', async () => {
  const { nodes, b } = scene();
  const shelf = b.spawn(0, Shelf);
  nodes.change('b', 'suspect');
  await expect(settled(nodes, b.leave())).rejects.toMatchObject({
    code: 'ACTORS_UNREACHABLE', message: expect.stringMatching(/^node b has not left: /),
  });
  expect(await settled(nodes, shelf.ask.count())).toBe(0);
});

test('SHUTDOWN-2: a majority that is lost later leaves a member that has stopped', async () => {
  const { nodes, b } = scene();
  const close = vi.spyOn(SteppedSeat.prototype, 'close');
  const leave = vi.spyOn(SteppedSeat.prototype, 'leave').mockRejectedValue(new Error('too late'));
  onTestFinished(() => [close, leave].forEach((spy) => spy.mockRestore()));
  const shelf = b.spawn(0, Shelf);
  await nodes.settle();
  const left = b.leave().catch((error: unknown) => error);
  await pass(nodes, 20);
  const message = 'node b has stopped, and the others may still count on it: too late';
  expect(await left).toMatchObject({ code: 'ACTORS_UNREACHABLE', message });
  expect([shelf.alive, close.mock.calls.length]).toEqual([false, 1]);
});

/** The first holder leaves, and then the third, with mail for the second. */
async function leaveBehindHolder(
  { nodes, a, b, c }: ReturnType<typeof scene>,
  shelfOn: (system: SteppedSystem) => ActorRef<typeof Shelf>,
  slowDown: () => void,
): Promise<void> {
  const shelves = [];
  for (const system of [a, b, c]) {
    shelves.push(shelfOn(system));
    await nodes.settle();
  }
  slowDown();
  void a.leave();
  await pass(nodes, 50);
  shelves[2].tell.put('kept');
  void c.leave();
  await pass(nodes, 1_000, 5);
}

test('DRAIN-1: a leave waits with mail for the next holder, also if the last is gone', async () => {
  const three = scene();
  const store = supervisor({ children: [child('shelf', Shelf), child('slow', Shelf)] });
  await leaveBehindHolder(three, (system) => system.singleton('Store', store).ref('slow'), () => {
    startShelf = () => three.a.time.timers.sleep(300);
  });
  expect(heard).toEqual(['kept']);
});

test('SHUTDOWN-8: so it does while the last, which leaves too, hands over', async () => {
  const three = scene();
  await leaveBehindHolder(three, (system) => system.singleton('shelf', Shelf), () => {
    endShelf = () => three.a.time.timers.sleep(300);
  });
  expect(heard).toEqual(['kept']);
});

test.for([
  [300, ['last words']], [1_500, []],
] as const)('SHUTDOWN-3: a stop and a next holder that takes %i ms: %j', async ([ms, words]) => {
  const { nodes, a, b } = scene();
  const store = supervisor({ children: [child('slow', Shelf), child('shelf', Shelf)] });
  const shelf = a.singleton('Store', store).ref('shelf');
  await nodes.settle();
  b.singleton('Store', store).ref('shelf');
  a.spawn(0, Writer, { shelf, asks: false });
  await nodes.settle();
  const close = vi.spyOn(SteppedSeat.prototype, 'close');
  onTestFinished(() => close.mockRestore());
  startShelf = () => a.time.timers.sleep(ms);
  a.stop();
  await pass(nodes, 1_100, 5);
  expect(close).toHaveBeenCalledOnce();
  await pass(nodes, 3_000, 5);
  expect(heard).toEqual(words);
});

test('a monitor hears of a shutdown also if the next holder is heard of first', async () => {
  const { nodes, a, b, c } = scene();
  const store = supervisor({ children: [child('shelf', Shelf)] });
  a.singleton('Store', store);
  await nodes.settle();
  b.singleton('Store', store);
  c.spawn(0, Shelf).tell.watch({ other: c.singleton('Store', store).ref('shelf') });
  await nodes.settle();
  endShelf = () => a.time.timers.sleep(20);
  a.stop();
  for (let ms = 0; ms < 50; ms++) {
    const ends = nodes.ends.filter(({ name }) => ms < 10 || name !== 'link a to c');
    for (let end; (end = ends.find(({ hasWork }) => hasWork)) !== undefined;) end.step();
    await a.time.run(1);
  }
  expect(heard).toEqual(['shutdown']);
});

test('SHUTDOWN-3: mail for the keys of a node that stops waits for their next one', async () => {
  const { nodes, a, b } = scene();
  const keys = Array.from({ length: 20 }, (_, n) => `key ${n}`);
  b.sharded('bins', Bin);
  const bins = a.sharded('bins', Bin);
  a.spawn(0, Shelf);
  await nodes.settle();
  endShelf = () => void keys.forEach((key) => bins.of(key).tell.put(key));
  a.stop();
  for (let ms = 0; ms < 500; ms++) {
    const slow = ms % 50 < 25 ? 'link a to b' : 'link b to a';
    const ends = nodes.ends.filter(({ name }) => name !== slow);
    for (let end; (end = ends.find(({ hasWork }) => hasWork)) !== undefined;) end.step();
    await a.time.run(1);
  }
  expect(heard.toSorted()).toEqual(keys.toSorted());
});

test('SHUTDOWN-3: the last node that answers waits for no next holder', async () => {
  const { nodes, a } = scene();
  const close = vi.spyOn(SteppedSeat.prototype, 'close');
  onTestFinished(() => close.mockRestore());
  a.actorInCluster('nobody', Shelf).tell.put('lost');
  for (const id of 'bc') nodes.change(id, 'suspect');
  a.stop();
  await pass(nodes, 50);
  expect(close).toHaveBeenCalledOnce();
});

test.for([
  [2_900, 'gone'], [3_100, 'alive'],
] as const)('a stop waits for a leave that is confirmed after %i ms: %s', async ([ms, state]) => {
  const { nodes, b } = scene();
  const confirm = vi.spyOn(SteppedSeat.prototype, 'confirm');
  onTestFinished(() => confirm.mockRestore());
  confirm.mockReturnValue(b.time.timers.sleep(ms));
  void b.leave();
  b.stop();
  await pass(nodes, 3_300, 10);
  expect(confirm.mock.contexts).toMatchObject([{ state, handler: undefined }]);
});

test('WHEREABOUTS-7: an exit signal is not for the singleton that a new node starts', async () => {
  const { nodes, a } = scene();
  const store = supervisor({ children: [child('shelf', Shelf)] });
  const take = vi.spyOn(SteppedSeat.prototype, 'lease').mockReturnValueOnce(new Promise(String));
  onTestFinished(() => take.mockRestore());
  a.exit(a.singleton('Store', store).ref('shelf'), 'killed');
  await nodes.settle();
  const d = nodes.join('d');
  d.singleton('Store', store);
  await d.settle();
  await pass(nodes, 20);
  expect(d.events).toEqual([]);
});

test('a reference to a name ends with its actor once its own node closes its links', async () => {
  const { nodes, a, b } = scene();
  const shelf = b.spawn(0, Shelf);
  await settled(nodes, b.registerInCluster('shelf', shelf));
  const named = a.actorInCluster('shelf', Shelf);
  await settled(nodes, named.ask.count());
  const close = vi.spyOn(SteppedSeat.prototype, 'close').mockReturnValue(new Promise(String));
  onTestFinished(() => close.mockRestore());
  a.stop();
  await pass(nodes, 20);
  b.exit(shelf, 'killed');
  await nodes.settle();
  expect([close.mock.calls.length, named.alive]).toEqual([1, false]);
});

test('SHUTDOWN-5: a key that a leave has moved is told of as shut down, however late', async () => {
  const { nodes, a, b } = scene();
  b.sharded('bins', Bin);
  const bin = a.sharded('bins', Bin, { hosts: false }).of('one');
  a.spawn(0, Shelf).tell.watch({ other: bin });
  bin.tell.put('kept');
  await pass(nodes, 2_000, 100);
  const end = Promise.withResolvers<void>();
  endShelf = () => end.promise;
  void b.leave();
  await pass(nodes, 50);
  // It ends, and the control thread has its timer and its port before it looks at that.
  end.resolve();
  await b.time.run(0);
  b.step(0);
  await b.time.run(30);
  for (const name of ['news', 'control']) b.ends.find((one) => one.name === name)?.step();
  await b.time.run(0);
  await pass(nodes, 100);
  expect(heard).toEqual(['kept', 'shutdown']);
});

test('LETTER-2: mail that goes back to a node which has just stopped is counted', async () => {
  const { nodes, a, b } = scene();
  startShelf = () => new Promise(() => undefined);
  const own = a.spawn(0, Shelf);
  a.main.names.register('shelf', own);
  const shelf = b.actorOn('a', 'shelf', Shelf);
  const count = shelf.room + 10; // more than its mailbox takes
  for (let n = 0; n < count; n++) {
    await nodes.settle();
    shelf.tell.put('unread');
  }
  await nodes.settle();
  b.stop();
  await pass(nodes, 2_000, 100);
  nodes.change('b', 'suspect');
  a.exit(own, 'killed');
  await pass(nodes, 100);
  nodes.change('b', 'gone');
  await pass(nodes, 100);
  const [onA, onB] = [a, b].map(({ main }) => systemStats(main).deadLetters);
  expect(onA.waiting + onB.notDelivered).toBe(count);
});
