/** References across a rolling upgrade (STAND-IN-5), on stepped nodes. */
import { describe, expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { shapeOf } from '../behaviour-shape.js';
import type { ActorRef } from '../contract/ref.js';
import { pass, settled } from '../fixtures/stepping.js';
import { ref, reply, u32, value } from '../kinds.js';
import { child, supervisor } from '../supervisor-spec.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedSystem } from '../testing/stepped.js';

/** An amount at which a till ends. */
const CLOSING = 9_999;

export const Till = actor(import.meta.url, 'Till', {
  init: (_self, _key: string) => [] as number[],
  messages: { add: { n: u32 }, all: reply(value<readonly number[]>()) },
  receive: {
    add: (self, { n }) => (n === CLOSING ? self.stop() : void self.state.push(n)),
    all: ({ state }, message) => message.reply(state),
  },
});

/** The version before, which had its messages in other places. */
const OldTill = actor(import.meta.url, 'Till', {
  init: (_self, _key: string) => undefined,
  messages: { all: reply(value<readonly number[]>()) },
  receive: { all: (_self, message) => message.reply([]) },
});

type TillRef = ActorRef<typeof Till>;

/** Tells a till, and keeps what it hears of that. */
export const Buyer = actor(import.meta.url, 'Buyer', {
  init: () => [] as string[],
  messages: {
    pay: { till: ref<typeof Till>(), n: u32 },
    news: reply(value<readonly string[]>()),
  },
  receive: {
    pay: (self, { till, n }) => {
      self.monitor(till);
      till.tell.add({ n });
    },
    news: ({ state }, message) => message.reply(state),
  },
  returned: ({ state }, { message, cause }) => void state.push(`${message} ${cause}`),
  down: ({ state }, { reason }) => void state.push(`down ${reason}`),
});

const MOVE_MS = 300;
const REFUSED = expect.objectContaining({
  code: 'ACTORS_BEHAVIOUR_UNKNOWN',
  message: expect.stringMatching(/cannot be reached on node b: .* as another version of Till$/),
});

function cluster(...nodes: string[]): SteppedCluster {
  return steppedCluster(nodes, { behaviours: [Till, OldTill, Buyer], workers: 1 });
}

async function moved<T>(nodes: SteppedCluster, promise: Promise<T>): Promise<T> {
  promise.catch(() => undefined);
  await pass(nodes, MOVE_MS, 10);
  return promise;
}

/** A node's program, of one version: what it is ready to run, and the reference that it keeps. */
type Program = (system: SteppedSystem, till: typeof Till, hosts?: boolean) => TillRef;

const PROGRAMS: Record<string, Program> = {
  'singleton': (system, till) => system.singleton('till', till, ''),
  'child of a tree': (system, till) =>
    system.singleton('Shop', supervisor({ children: [child('till', till, '')] })).ref('till'),
  'key': (system, till, hosts) => system.sharded('tills', till, { hosts }).of('one'),
};

describe.each(Object.entries(PROGRAMS))('the reference to a %s', (_kind, program) => {
  /** Node b has the old version and runs it, a has the new one. */
  async function mixed() {
    const nodes = cluster('a', 'b');
    program(nodes.system('b'), OldTill as never, true);
    await pass(nodes, MOVE_MS, 10);
    const a = nodes.system('a');
    const till = program(a, Till, false);
    const upgrade = async (): Promise<void> => {
      program(nodes.join('c'), Till, true);
      nodes.change('b', 'gone');
      await pass(nodes, MOVE_MS, 10);
    };
    return { nodes, a, till, upgrade };
  }

  test('is refused each time, and goes on when the node has gone', async () => {
    const { nodes, till, upgrade } = await mixed();
    for (const n of [1, 2]) {
      till.tell.add({ n });
      await expect(moved(nodes, till.ask.all())).rejects.toEqual(REFUSED);
    }
    expect([till.alive, till.running]).toEqual([true, false]);
    await upgrade();
    till.tell.add({ n: 3 });
    expect(await moved(nodes, till.ask.all())).toEqual([3]);
  });

  test('returns its mail, and tells monitors of no end', async () => {
    const { nodes, a, till } = await mixed();
    const buyer = a.spawn(0, Buyer);
    buyer.tell.pay({ till, n: 1 });
    await pass(nodes, MOVE_MS, 10);
    expect(await settled(nodes, buyer.ask.news())).toEqual(['add notDelivered']);
  });

  test('keeps no exit signal for the actor of its own version', async () => {
    const { nodes, a, till, upgrade } = await mixed();
    a.exit(till, 'killed'); // before anything is known of that actor
    await nodes.settle();
    await upgrade();
    expect([await moved(nodes, till.ask.all()), till.incarnation]).toEqual([[], 1]);
  });

  test('is not taken for one of the other version', async () => {
    const { till } = await mixed();
    expect(() => till.as(OldTill)).toThrow('does not behave as this version of Till');
  });

  test('has room again, for who waits for that', async () => {
    const { nodes, a, till } = await mixed();
    const { room } = till;
    till.tell.add({ n: 0 });
    await nodes.settle();
    expect(till.room).toBe(room);
    const sent = Array.from({ length: 3 * room }, (_, n) => till.tellWait.add({ n }));
    await nodes.settle();
    expect(a.main.waits.isCalled).toBe(true);
    await moved(nodes, Promise.all(sent));
  });

  test('refuses what another node sends through it, also more than fits', async () => {
    const { nodes, a, till } = await mixed();
    a.main.names.register('alias', till);
    const alias = nodes.system('b').actorOn('a', 'alias', Till);
    await nodes.settle();
    const asked: Promise<unknown>[] = [];
    for (let n = 0; n < 1_000; n++) {
      asked.push(alias.ask.all().catch((error: unknown) => error));
      if (alias.room === 0) await nodes.system('b').settle();
    }
    expect(await moved(nodes, Promise.all(asked))).toEqual(asked.map(() => REFUSED));
  });

  test('keeps its version on a node of the other', async () => {
    const { nodes, a, till } = await mixed();
    const buyer = a.spawnOn('b', Buyer);
    buyer.tell.pay({ till, n: 1 });
    await pass(nodes, MOVE_MS, 10);
    expect(await settled(nodes, buyer.ask.news())).toEqual(['add notDelivered']);
  });
});

test('a node of the old version is refused when its singleton has moved to the new', async () => {
  const nodes = cluster('a', 'b', 'c');
  nodes.system('c').singleton('till', OldTill, '');
  await pass(nodes, MOVE_MS, 10);
  nodes.system('b').singleton('till', Till, '');
  await pass(nodes, MOVE_MS, 10);
  const old = nodes.system('a').singleton('till', OldTill, '');
  expect(await moved(nodes, old.ask.all())).toEqual([]);
  nodes.expire('singleton/till');
  await pass(nodes, MOVE_MS, 10);
  // The loss of the node that it was on says nothing of the actor that has the name now.
  nodes.change('c', 'gone');
  await expect(moved(nodes, old.ask.all())).rejects.toEqual(REFUSED);
});

test('an exit signal is dropped also if the node of the other version is silent', async () => {
  const nodes = cluster('a', 'b');
  const a = nodes.system('a');
  nodes.system('b').singleton('till', OldTill, '');
  await pass(nodes, MOVE_MS, 10);
  const till = a.singleton('till', Till, '');
  await nodes.settle();
  nodes.change('b', 'suspect');
  a.exit(till, 'killed');
  await nodes.settle();
  nodes.change('b', 'gone');
  expect([await moved(nodes, till.ask.all()), till.incarnation]).toEqual([[], 1]);
});

test('WHEREABOUTS-5: mail waits when the actor of the other version has ended', async () => {
  const nodes = cluster('a', 'b');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const first = b.spawn(0, OldTill, '');
  await settled(nodes, b.registerInCluster('till', first));
  const till = a.actorInCluster('till', Till);
  await expect(settled(nodes, till.ask.all())).rejects.toEqual(REFUSED);
  b.exit(first, 'normal');
  await nodes.settle();
  till.tell.add({ n: 1 });
  const asked = a.actorInCluster('till', OldTill).ask.all();
  asked.catch(() => undefined);
  await nodes.settle();
  await settled(nodes, b.registerInCluster('till', b.spawn(0, Till, '')));
  expect(await settled(nodes, till.ask.all())).toEqual([1]);
  await expect(asked).rejects.toEqual(REFUSED);
});

test('WHEREABOUTS-5: a reference of the right version finds the actor beside it', async () => {
  const nodes = cluster('a', 'b');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  await settled(nodes, b.registerInCluster('till', b.spawn(0, Till, '')));
  await expect(settled(nodes, a.actorInCluster('till', OldTill).ask.all()))
    .rejects.toEqual(REFUSED);
  const till = a.actorInCluster('till', Till);
  await nodes.settle();
  expect(till.running).toBe(true);
});

test('who looks for an actor of another version on its node is told that', async () => {
  const nodes = cluster('a', 'b');
  const b = nodes.system('b');
  b.main.names.register('till', b.spawn(0, OldTill, ''));
  await expect(settled(nodes, nodes.system('a').actorOn('b', 'till', Till).ask.all()))
    .rejects.toThrow('behaviourUnknown: the actor of the name behaves as another version of Till');
});

describe('DIRECTORY-4: a version that adds `returned` and no message', () => {
  const OldBuyer = actor(import.meta.url, 'Buyer', {
    init: () => undefined,
    messages: Buyer.messages,
    receive: { pay: () => undefined, news: (_self, message) => message.reply([]) },
  });

  /** Node a has the new version, but had heard of the old one before; b has the old one. */
  function mixed() {
    const nodes = steppedCluster(['a', 'b', 'c'], { behaviours: [Till], workers: 1 });
    const [a, b] = [nodes.system('a'), nodes.system('b')];
    a.main.directory.indexOfVersion(OldBuyer, shapeOf(OldBuyer));
    for (const thread of [b.main, b.workers[0]?.thread]) thread?.programFor(OldBuyer);
    for (const thread of [a.main, a.workers[0]?.thread]) thread?.programFor(Buyer);
    return { nodes, a, b };
  }

  test.each(['a', 'b'])('gets its letters back from node %s', async (node) => {
    const { nodes, a } = mixed();
    const till = a.spawnOn(node, Till, '');
    const buyer = a.spawn(0, Buyer);
    await nodes.settle();
    buyer.tell.pay({ till, n: CLOSING });
    buyer.tell.pay({ till, n: 1 });
    await nodes.settle();
    expect(await settled(nodes, buyer.ask.news())).toContain('add waiting');
  });

  test('gets them back through a node of the old version', async () => {
    const { nodes, a, b } = mixed();
    const closed = nodes.system('c').spawn(0, Till, '');
    nodes.system('c').main.names.register('till', closed);
    b.main.names.register('till', b.actorOn('c', 'till', Till));
    const till = a.actorOn('b', 'till', Till);
    const buyer = a.spawn(0, Buyer);
    await nodes.settle();
    closed.tell.add({ n: CLOSING });
    nodes.change('c', 'suspect'); // so b hears of that end only after it has passed the mail on
    buyer.tell.pay({ till, n: 1 });
    await nodes.settle();
    nodes.change('c', 'alive');
    await nodes.settle();
    expect(await settled(nodes, buyer.ask.news())).toContain('add waiting');
  });
});
