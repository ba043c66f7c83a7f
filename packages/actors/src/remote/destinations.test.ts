/** ARCHITECTURE A9: placement by load and by device. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { SpawnOptions } from '../contract/behaviour.js';
import { reply, u32 } from '../kinds.js';
import { refuseNode } from '../plan.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import { requestSpawn } from './request.js';

export const Cell = actor(import.meta.url, 'Cell', {
  state: { count: u32 },
  messages: { get: reply(u32) },
  receive: { get: (self, message) => message.reply(self.state.count) },
});

const CUDA = { backend: 'cuda', name: 'one', memoryBytes: 1, driver: '1' };

function figures(cpuUsage: number, gpuUsage: (number | undefined)[] = [], memoryUsage = 0) {
  const load = { cpuUsage, memoryUsage, gpuUsage, networkBandwidth: 0 };
  return { load, gpus: gpuUsage.map(() => CUDA) };
}

function scene(...given: ReturnType<typeof figures>[]) {
  const nodes = steppedCluster(['a', 'b', 'c'], { behaviours: [Cell], workers: 1 });
  given.forEach((each, at) => nodes.report('abc'.charAt(at), each));
  const { main, time } = nodes.system('a');
  const spawn = (options: SpawnOptions) => requestSpawn(main, Cell, { count: 7 }, options).as(Cell);
  /** How many go to each node. */
  const burst = async (length: number, options: SpawnOptions = { node: 'leastLoaded' }) => {
    const refs = Array.from({ length }, () => spawn(options));
    await nodes.settle();
    return [1, 2, 3].map((node) => refs.filter(({ id }) => id.node === node).length);
  };
  return { nodes, time, spawn, burst };
}

test('one actor goes where most room is, and a burst is shared by room', async () => {
  const { burst } = scene(figures(0.8), figures(0.2), figures(0, [], 0.6));
  expect(await burst(1)).toEqual([0, 1, 0]);
  expect(await burst(13)).toEqual([2, 7, 4]);
});

test('new figures count, and earlier bursts are forgotten', async () => {
  const { nodes, burst, time } = scene(figures(1), figures(0), figures(1));
  expect(await burst(9)).toEqual([0, 9, 0]);
  nodes.report('b', figures(1));
  await time.run(4_000);
  expect(await burst(9)).toEqual([3, 3, 3]);
});

test('CLUSTER-C5: a suspect node gets none, however idle it was', async () => {
  const { nodes, burst } = scene(figures(0.5), figures(0));
  nodes.change('b', 'suspect');
  expect(await burst(6)).toEqual([3, 0, 3]);
});

test('a device is looked for among the nodes that have one, by the room of all', async () => {
  const { burst } = scene(figures(0), figures(0, [0.5]), figures(0, [0, undefined]));
  expect(await burst(10, { device: 'cuda' })).toEqual([0, 2, 8]);
});

test('a request waits for the report of a device, and ends with the reason without', async () => {
  const { nodes, spawn, time } = scene();
  const asked = Promise.allSettled(['cuda', 'rocm'].map((device) => spawn({ device }).ask.get()));
  await nodes.settle();
  await time.run(500);
  nodes.report('c', figures(0, [0]));
  await time.run(2_100);
  await nodes.settle();
  expect(await asked).toMatchObject([
    { value: 7 }, { reason: { message: expect.stringContaining('has a device of rocm') } },
  ]);
});

test('a device goes neither with the id of a node nor with a supervisor', () => {
  expect(() => scene().spawn({ node: 'b', device: 'cuda' })).toThrow('without the id of a node');
  expect(() => refuseNode({ device: 'cuda' })).toThrow('not on one with cuda');
});
