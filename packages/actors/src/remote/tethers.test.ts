/** Children on another node, while their start is not answered. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { ref } from '../kinds.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import { FrameKind } from './frame.js';
import { Peer } from './peer.js';
import { Watches } from './watches.js';

const heard: string[] = [];
const ended: ActorRef[] = [];

export const Kin = actor(import.meta.url, 'Kin', {
  init: (_self, name: string) => {
    if (name === 'stillborn') throw new Error('as told');
    return name;
  },
  messages: { link: { other: ref() }, unlink: { other: ref() }, stop: { other: ref() } },
  receive: {
    stop: (self) => self.stop(),
    link: (self, { other }) => self.link(other),
    unlink: (self, { other }) => void self.unlink(other),
  },
  exited: (self, news) => {
    heard.push(`${self.state} hears ${news.reason}`);
    ended.push(news.ref);
  },
});

function family(sizes = {}) {
  heard.length = 0;
  ended.length = 0;
  onTestFinished(() => void vi.restoreAllMocks());
  const nodes = steppedCluster(['a', 'b'], { behaviours: [Kin], workers: 1, ...sizes });
  const a = nodes.system('a');
  return { nodes, a, parent: a.spawn(0, Kin, 'parent') };
}

function loseAnswers(): void {
  const { send } = Peer.prototype;
  vi.spyOn(Peer.prototype, 'send').mockImplementation(function lossy(this: Peer, ...frame) {
    if (frame[0] !== FrameKind.found) send.apply(this, frame);
  });
}

const LOST = ['child hears nodeLost'];

test.each([true, false].flatMap((isAnswered) => [
  [isAnswered, [], []],
  [isAnswered, ['link', 'stop'], ['child hears normal']],
  [isAnswered, ['link'], LOST],
  [isAnswered, ['link', 'unlink'], []],
  [isAnswered, ['link', 'unlink', 'link'], LOST],
] as const))('TETHER-1: answered %s, after %j: %j', async (isAnswered, steps, expected) => {
  const { nodes, a, parent } = family();
  if (!isAnswered) loseAnswers();
  const other = a.spawnOn('b', Kin, 'child');
  for (const step of steps) {
    parent.tell[step]({ other });
    await a.settle();
    await nodes.settle();
  }
  await nodes.settle();
  nodes.change('a', 'gone');
  await nodes.settle();
  expect(heard).toEqual(expected);
});

test('TETHER-1: a node without room for the news kills the child', async () => {
  const { nodes, a, parent } = family({ maxActors: 16 });
  const b = nodes.system('b');
  loseAnswers();
  parent.tell.link({ other: a.spawnOn('b', Kin, 'child') });
  await nodes.settle();
  // From the other node, so that the control thread keeps no block for itself.
  const others = Array.from({ length: 8 }, () => a.spawnOn('b', Kin, 'unlinked'));
  expect(() => Array.from({ length: 16 }, () => b.spawn(0, Kin, 'filler'))).toThrow('maxActors');
  await nodes.settle();
  expect(others.at(-1)?.alive).toBe(false);
  nodes.change('a', 'gone');
  await nodes.settle();
  expect(b.exits.map(({ reason }) => reason)).toEqual(['killed']);
});

test('REQUEST-3: an exit has its reason, however quick the worker is', async () => {
  const { nodes, a, parent } = family();
  const { begin } = Watches.prototype;
  vi.spyOn(Watches.prototype, 'begin').mockImplementation(function late(this: Watches, ...watch) {
    nodes.system('b').step(0);
    begin.apply(this, watch);
  });
  // So many that blocks are used again.
  for (let n = 0; n < 200; n += 1) {
    parent.tell.link({ other: a.spawnOn('b', Kin, 'stillborn') });
    await a.settle();
    await nodes.settle();
  }
  expect(heard).toEqual(Array(200).fill('parent hears startFailed'));
});

test('localId is the same before the start, after it, and in the news of the end', async () => {
  const { nodes, a, parent } = family();
  const other = a.spawnOn('b', Kin, 'child');
  const { localId } = other;
  parent.tell.link({ other });
  await nodes.settle();
  expect(other.localId).toBe(localId);
  nodes.change('b', 'gone');
  await nodes.settle();
  expect(ended.map((each) => each.localId)).toEqual([localId]);
  expect(a.spawn(0, Kin, 'next').localId).not.toBe(localId);
});
