import { seededRandom } from '@ganglion/runtime';
import type { Timer, Transport } from '@ganglion/runtime/contract';
import { SimulatedNetwork, virtualTime } from '@ganglion/runtime/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Consensus } from '../contract.js';
import { RaftMembers } from '../fixtures/raft-members.js';
import { isBeat } from '../keep-alive.js';
import type { GroupMessage, Relay } from './group-message.js';
import { decodeFrame, encodeMessage } from './group-message.js';
import { raftDefaults } from './raft-options.js';

const { leaseMs, tickMs } = raftDefaults;
const COMMAND = Uint8Array.of(1);
const KILOBYTES = new Uint8Array(2_000);

type Delays = Pick<ConstructorParameters<typeof SimulatedNetwork>[0], 'delayMsMax' | 'noticeMsMax'>;

/** A group, and the observer `o`. */
class Scene {
  readonly time = virtualTime();
  readonly network: SimulatedNetwork;
  readonly nodes = new Map<string, Consensus>();
  readonly members: RaftMembers;
  /** Those that have arrived. */
  readonly relays: Relay[] = [];
  /** `ab` if a makes no connection to b, while b may make one to a. */
  readonly walls = new Set<string>();
  leader = '';
  followers: string[] = [];

  constructor(founders: string[], delays: Delays) {
    const { clock, timers } = this.time;
    this.network = new SimulatedNetwork({ timers, random: seededRandom(1), ...delays });
    this.members = new RaftMembers({ founders, clock, timers });
    onTestFinished(() => this.members.stopAll());
  }

  static async of(ids: string, delays: Delays = {}): Promise<Scene> {
    const scene = new Scene([...ids], delays);
    for (const id of `${ids}o`) await scene.#start(id, [...ids]);
    await scene.time.run(3_000);
    scene.leader = scene.node('o').status().leader ?? '';
    scene.followers = [...ids].filter((id) => id !== scene.leader);
    return scene;
  }

  node(id: string): Consensus {
    return this.nodes.get(id) as Consensus; // the tests name none that was not started
  }

  async within<T>(limitMs: number, work: Promise<T>): Promise<T> {
    const limit = this.time.run(limitMs).then(() => {
      throw new Error(`it takes over ${limitMs} ms`);
    });
    const first = Promise.race([work, limit]);
    await Promise.allSettled([first, limit]);
    return first;
  }

  /** Makes a call again and again, until the result is called. */
  repeat(everyMs: number, call: () => Promise<unknown>): () => void {
    let timer: Timer;
    const next = (): void => {
      call().catch(() => undefined); // the last ones end with the group
      timer = this.time.timers.after(everyMs, next);
    };
    next();
    return () => timer.cancel();
  }

  async tell(message: GroupMessage): Promise<{ isClosed: boolean }> {
    const state = { isClosed: false };
    const handler = { onFrame: () => undefined, onClose: () => void (state.isClosed = true) };
    const connecting = this.network.transport('stranger').connect(message.to, handler);
    (await this.within(100, connecting)).send(encodeMessage(message));
    await this.time.run(500);
    return state;
  }

  async #start(id: string, founders: string[]): Promise<void> {
    this.nodes.set(id, await this.members.start(id, {
      ...(id === 'o' && { founders: [] }),
      contacts: () => founders.filter((other) => other !== id),
      addressOf: (other) => (this.walls.has(id + other) ? undefined : other),
      transport: this.#watched(this.network.transport(id)),
    }));
  }

  #watched(inner: Transport): Transport {
    const listen: Transport['listen'] = (address, accept) => inner.listen(address, (connection) => {
      const handler = accept(connection);
      const onFrame = (frame: Uint8Array): void => {
        handler.onFrame(frame);
        const message = isBeat(frame) ? undefined : decodeFrame(frame).message;
        if (message?.kind === 'relay') this.relays.push(message);
      };
      return { ...handler, onFrame };
    });
    return { ...inner, listen };
  }
}

const CUTS: Record<string, (scene: Scene, id: string) => void> = {
  'its frames are lost': ({ network, leader }, id) => network.cut(id, leader),
  'those of the leader are lost': ({ network, leader }, id) => network.cut(leader, id),
  'its connections fall silent first': ({ network, leader }, id) => {
    network.silence(id);
    network.cut(id, leader);
  },
  'it cannot connect': ({ walls, leader }, id) => void walls.add(id + leader),
  'the leader cannot connect': ({ walls, leader }, id) => void walls.add(leader + id),
};

const WALLS: Record<string, (id: string, leader: string) => string[]> = {
  'with a way to the leader and back': () => [],
  'without a way to the leader': (id, leader) => [id + leader],
  'without a way back': (id, leader) => [leader + id],
  'without either': (id, leader) => [id + leader, leader + id],
};

/** Each is enough for a notice in every few ticks, which must not hide that something was lost. */
const LOADS: Record<string, (scene: Scene, id: string) => () => void> = {
  'it writes': (scene, id) => scene.repeat(tickMs, () => scene.node(id).propose(KILOBYTES)),
  'it reads': (scene, id) => scene.repeat(1, () => scene.node(id).read()),
  'the leader writes': (scene) =>
    scene.repeat(tickMs, () => scene.node(scene.leader).propose(KILOBYTES)),
};

describe.for(['follower', 'observer'] as const)('a node with the role %s', (role) => {
  const idIn = ({ followers }: Scene): string => (role === 'observer' ? 'o' : followers[0] ?? '');

  it.for(Object.entries(CUTS))('ROUTE-1: can do all when %s', async ([, cut]) => {
    const scene = await Scene.of('abc');
    const [node, leader] = [scene.node(idIn(scene)), scene.node(scene.leader)];
    const lease = await scene.within(1_000, node.lease('turn'));
    cut(scene, idIn(scene));
    for (let ms = 0; ms < 3 * leaseMs; ms += tickMs) {
      await scene.time.run(tickMs);
      expect(lease.isHeld()).toBe(true);
    }
    expect(node.status()).toMatchObject({ role, leader: scene.leader });
    expect(await scene.within(200, node.propose(COMMAND))).toBe(1);
    const seen = leader.propose(COMMAND).then(() => node.read()).then(() => node.status());
    expect(await scene.within(1_100, seen)).toMatchObject({ committedIndex: 2 });
    await scene.within(2_000, node.changeMembers({ add: 'new' }));
    expect(leader.members()).toContain('new');
  });

  it('ROUTE-1: sends again at once what the cut has taken, and goes direct after it', async () => {
    const scene = await Scene.of('abc');
    const node = scene.node(idIn(scene));
    scene.walls.add(idIn(scene) + scene.leader);
    const relayed = node.propose(COMMAND).then(() => scene.relays.length);
    while (scene.relays.length === 0 && scene.time.clock.monotonicMs() < 10_000) {
      await scene.time.run(10);
    }
    expect(scene.time.clock.monotonicMs()).toBeLessThan(3_000 + 1_900);
    expect(await scene.within(200, relayed)).toBe(2);
    scene.walls.clear();
    for (let calls = 0; calls < 10; calls += 1) await scene.within(200, node.propose(COMMAND));
    scene.relays.length = 0;
    await scene.within(200, Promise.all([node.propose(COMMAND), node.read()]));
    expect(scene.relays).toEqual([]);
  });

  it('ROUTE-1: goes direct again though no call waits as long as a tick', async () => {
    const scene = await Scene.of('abc', { delayMsMax: 2 });
    await scene.within(200, scene.node(idIn(scene)).lease('turn'));
    scene.network.cut(idIn(scene), scene.leader);
    await scene.time.run(1.5 * leaseMs);
    expect(scene.relays).not.toEqual([]);
    scene.network.heal();
    await scene.time.run(leaseMs);
    scene.relays.length = 0;
    await scene.time.run(leaseMs);
    expect(scene.relays).toEqual([]);
  });

  describe.for(Object.entries(LOADS))('while %s', ([, load]) => {
    it.for(Object.entries(WALLS))('ROUTE-4: outlasts lost frames %s', async ([, walls]) => {
      const scene = await Scene.of('abc', { noticeMsMax: 50 });
      const [id, { network, leader, followers }] = [idIn(scene), scene];
      const lease = await scene.within(1_000, scene.node(id).lease('turn'));
      for (const wall of walls(id, leader)) scene.walls.add(wall);
      onTestFinished(load(scene, id));
      await scene.within(2_500, scene.node(id).propose(COMMAND));
      for (const other of [leader, ...followers].filter((each) => each !== id)) {
        network.cut(other, id);
        await scene.time.run(150);
        network.heal();
        await scene.within(3_000, scene.node(id).propose(COMMAND));
      }
      expect(lease.isHeld()).toBe(true);
    });
  });

  it('ROUTE-1: names no leader once its guide is silent too', async () => {
    const scene = await Scene.of('abc');
    const id = idIn(scene);
    scene.network.cut(id, scene.leader);
    await scene.within(5_000, scene.node(id).propose(COMMAND));
    for (const other of scene.followers) scene.network.cut(other, id);
    await scene.time.run(1_500);
    expect(scene.node(id).status().leader).toBeUndefined();
  });

  it('ROUTE-1: takes no detour while a leader that has died is replaced', async () => {
    const scene = await Scene.of('abc');
    await scene.within(200, scene.node(idIn(scene)).propose(COMMAND));
    await scene.within(100, scene.members.stop(scene.leader));
    await scene.within(3_000, scene.node(idIn(scene)).propose(COMMAND));
    expect(scene.relays).toEqual([]);
  });

  it('ROUTE-2: finds the one member that reaches the leader', async () => {
    const scene = await Scene.of('abcde');
    const [, second, third, good] = scene.followers;
    scene.walls.add(idIn(scene) + scene.leader).add(second + scene.leader);
    for (const other of [third, scene.followers[0]]) scene.walls.add(idIn(scene) + other);
    scene.walls.add(idIn(scene) + good);
    const proposed = scene.node(idIn(scene)).propose(COMMAND);
    await scene.time.run(5_000);
    scene.walls.delete(idIn(scene) + good);
    expect(await scene.within(5_000, proposed)).toBe(1);
  });
});

it.for([1, 30])('ROUTE-4: 300 kB in %i commands take no longer for a detour', async (commands) => {
  const scene = await Scene.of('abc');
  const [id = ''] = scene.followers;
  const lease = await scene.within(1_000, scene.node(id).lease('turn'));
  scene.network.cut(id, scene.leader);
  await scene.time.run(4_000);
  scene.network.narrow(id, 100);
  const burst: Promise<number>[] = [];
  for (let count = 0; count < commands; count += 1) {
    burst.push(scene.node(id).propose(new Uint8Array(300_000 / commands)));
    await scene.time.run(10);
  }
  await scene.within(2 * 3_000 + 500, Promise.all(burst)); // there, and back as the log
  expect(lease.isHeld()).toBe(true);
});

it('ROUTE-5: answers to reads take the way back until the leader has one of its own', async () => {
  const scene = await Scene.of('abc');
  scene.walls.add(`${scene.leader}o`);
  await scene.within(2_000, scene.node('o').read());
  for (let reads = 0; reads < 9; reads += 1) await scene.within(200, scene.node('o').read());
  scene.walls.clear();
  await scene.within(200, scene.node('o').read());
  scene.relays.length = 0;
  await scene.within(200, scene.node('o').read());
  expect(scene.relays).toEqual([]);
});

it('ROUTE-2: only the member that is named passes a message on', async () => {
  const scene = await Scene.of('abc');
  const [to = '', other = ''] = scene.followers;
  const message = { kind: 'submit', to: scene.leader, commands: [] } as const;
  await scene.tell({ kind: 'relay', to, via: other, message });
  await scene.tell({ kind: 'relay', to, via: to, message });
  expect(scene.relays.map((relay) => relay.to)).toEqual([to, to, scene.leader]);
});

it('SCRUTINY-1: what is passed on is scrutinised as well', async () => {
  const scene = await Scene.of('abc');
  const { leader: to } = scene;
  const message = { kind: 'read', from: 'o', to, term: 2 ** 40, read: 1 } as const;
  expect(await scene.tell({ kind: 'relay', to, via: 'o', message })).toEqual({ isClosed: true });
  const submit = { kind: 'submit', to, commands: [Uint8Array.of(255)] } as const;
  expect(() => decodeFrame(encodeMessage({ kind: 'relay', to, via: 'o', message: submit })))
    .toThrow(expect.objectContaining({ code: 'RUNTIME_CODEC_MALFORMED' }));
});

it('a name that is longer than any id makes a message malformed', () => {
  const read = { kind: 'read', from: 'o', to: 'a', term: 1, read: 1 } as const;
  const sentBy = (id: string): Uint8Array[] => [
    encodeMessage({ ...read, from: id }),
    encodeMessage({ kind: 'relay', to: 'a', via: id, message: read }),
  ];
  expect(sentBy('x'.repeat(256)).map((frame) => decodeFrame(frame).message.to)).toEqual(['a', 'a']);
  for (const frame of sentBy('x'.repeat(257))) {
    expect(() => decodeFrame(frame))
      .toThrow(expect.objectContaining({ code: 'RUNTIME_CODEC_MALFORMED' }));
  }
});
