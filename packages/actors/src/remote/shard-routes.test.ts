/** Whom the reference to one key asks for its actor, and when. */
import { virtualTime } from '@ganglion/runtime/testing';
import { expect, test } from 'vitest';
import { epochFields } from './frame.js';
import type { Frame } from './frame.js';
import { StandInHeap } from './layouts.js';
import type { Peer, StandIn } from './peer.js';
import type { ActorRequest } from './request.js';
import { shardOf } from './shard-map.js';
import { ShardRoutes } from './shard-routes.js';
import type { ShardRoutesParts } from './shard-routes.js';
import { missing } from './told-exit.js';

const [B, C] = ['b', 'c'].map((id): Partial<Peer> => ({ id, send: () => undefined })) as Peer[];
const about = (epoch: number): Frame => ({
  ...epochFields(epoch), detail: shardOf('key'), payload: new TextEncoder().encode('rooms'),
}) as Frame;
const WANTED = { sharded: 'rooms', name: 'key', maker: 3 } as ActorRequest;

/** The reference has mail, and has asked b, who holds the shard in epoch 2. */
function scene() {
  const { clock, timers, run } = virtualTime();
  const asked: string[] = [];
  const words = new Int32Array(StandInHeap.size / 4);
  const routes = new ShardRoutes({
    thread: { timers, words, memory: { heapWordOf: () => 0 } },
    standIns: { hasMail: () => true },
    end: () => asked.push('ended'),
    unbind: () => asked.push('unbound'),
    requests: {
      ask: ({ peer }: StandIn) => asked.push(`${peer.id} ${clock.monotonicMs()}`),
      forget: () => asked.push('given up'),
    },
  } as unknown as ShardRoutesParts); // all that a reference without an actor needs
  const standIn = {} as StandIn;
  routes.want(standIn, WANTED);
  routes.held(B, about(2));
  const refuse = (reason: 'startFailed' | 'noActor', ms: number): Promise<unknown> => {
    routes.lost(standIn, missing(reason, 'no'));
    return run(ms);
  };
  return { routes, standIn, asked, refuse };
}

test('a holder that is full is asked ever more seldom, another soon again', async () => {
  const { asked, refuse } = scene();
  for (const ms of [100, 200, 400, 800, 1_000]) await refuse('startFailed', ms);
  await refuse('noActor', 1_000);
  expect(asked).toEqual([0, 100, 300, 700, 1_500, 2_500, 2_600].map((ms) => `b ${ms}`));
});

test('nothing is kept of a key that was given back, not even that pause', async () => {
  const { routes, standIn, asked, refuse } = scene();
  await refuse('startFailed', 100);
  routes.givenBack(standIn);
  routes.want(standIn, WANTED);
  routes.look(standIn);
  await refuse('startFailed', 1_000);
  expect(asked).toEqual(['b 0', 'b 100', 'ended', 'b 100', 'b 200']);
});

test('SHARD-4: one question is open at a time, and goes to the latest holder', () => {
  const { routes, standIn, asked } = scene();
  routes.look(standIn);
  routes.held(C, about(3));
  expect(asked).toEqual(['b 0', 'given up', 'c 0']);
});

test('SHARD-4: a shard is closed with its holder, and not with an earlier one', async () => {
  const { routes, asked, refuse } = scene();
  routes.closing(C, about(1));
  routes.forget(C);
  await refuse('noActor', 100);
  routes.forget(B);
  await refuse('noActor', 100);
  expect(asked).toEqual(['b 0', 'b 100']);
});

test('SHARD-5: a holder that gives its shard up is asked no more', async () => {
  const { routes, asked, refuse } = scene();
  routes.closing(B, about(2));
  await refuse('noActor', 100);
  expect(asked).toEqual(['b 0']);
});

test('SHARD-4: an actor that has ended for its module is one like any other', () => {
  const { routes, standIn, asked } = scene();
  standIn.actor = { low: 7, high: 0 };
  expect(routes.lost(standIn, missing('behaviourUnknown', ''))).toBe(true);
  expect(asked).toEqual(['b 0', 'unbound']);
});
