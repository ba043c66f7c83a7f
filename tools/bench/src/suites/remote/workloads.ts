/** What the nodes do in each case. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ActorSystem } from '@ganglion/actors';
import type { NodeOptions } from '@ganglion/app';
import type { Judgement } from '../../child/serve-samples.js';
import { startStopwatch } from '../../child/stopwatch.js';
import { sumOfSamples } from './blocks.js';
import { Carrier, Depot } from './bulk-actors.js';
import { Counter, Producer, totalOf } from './count-actors.js';
import type { Arrived } from './count-actors.js';
import { Dealer, HOST } from './keys-actors.js';
import { Ping, Pong } from './pingpong-actors.js';

/** One case; `start` spawns its actors and gives what runs a sample. */
export interface Workload {
  /** Ids of the nodes beside this one. */
  readonly others: readonly string[];
  readonly system: NodeOptions['system'];
  start(near: ActorSystem, amount: number): () => Promise<Judgement>;
}

const SAMPLE = { timeoutMs: 60_000 };
const FAR = 'far';
const FARTHER = 'farther';
const ON_FAR = { node: FAR };
/** Actors of `scatter`, on the other nodes in turn. */
const COUNTERS = 1_000;
/** What goes before a sample of `burst`, and is not timed. */
const TRICKLE = { asks: 60, apartMs: 5 };

function judged({ count, sum }: Arrived, expected: number): Judgement {
  if (sum !== expected) return { refused: `the sum is ${sum}, must be ${expected}` };
  return { completed: count, check: `sum ${sum}` };
}

function startPlayers(near: ActorSystem): (pings: number) => Promise<Judgement> {
  const partner = near.spawn(Pong, {}, ON_FAR);
  const ping = near.spawn(Ping);
  return async (pings) => {
    const completed = await ping.ask.play({ pings, partner }, SAMPLE);
    return { completed, check: `count ${completed}` };
  };
}

/** By the name that the process is given. */
export const workloads: Readonly<Record<string, Workload>> = {
  count: {
    others: [FAR],
    system: { workers: 1 },
    start: (near, messages) => {
      const counter = near.spawn(Counter, {}, ON_FAR);
      const producer = near.spawn(Producer);
      const expected = (messages * (messages - 1)) / 2;
      return async () =>
        judged(await producer.ask.produce({ messages, counter }, SAMPLE), expected);
    },
  },
  scatter: {
    others: [FAR, FARTHER],
    system: { workers: 1 },
    start: (near, messages) => {
      const counters = Array.from({ length: COUNTERS }, (_, at) =>
        near.spawn(Counter, {}, { node: at % 2 === 0 ? FAR : FARTHER }));
      return async () => {
        const rounds: Arrived[] = [];
        for (let first = 0; first < messages; first += COUNTERS) {
          counters.forEach((counter, at) => counter.tell.add({ number: first + at }));
          rounds.push(totalOf(await Promise.all(counters.map(({ ask }) => ask.take()))));
        }
        return judged(totalOf(rounds), (messages * (messages - 1)) / 2);
      };
    },
  },
  keys: {
    others: [HOST],
    system: { workers: 1 },
    start: (near, messages) => {
      const dealer = near.spawn(Dealer);
      const expected = (messages * (messages - 1)) / 2;
      return async () => judged(await dealer.ask.deal({ messages }, SAMPLE), expected);
    },
  },
  pingpong: {
    others: [FAR],
    system: { workers: 1 },
    start: (near, pings) => {
      const play = startPlayers(near);
      return () => play(pings);
    },
  },
  burst: {
    others: [FAR],
    system: { workers: 1 },
    start: (near, pings) => {
      const play = startPlayers(near);
      return async () => {
        for (let asks = 0; asks < TRICKLE.asks; asks++) {
          await play(1);
          await sleep(TRICKLE.apartMs);
        }
        const stopwatch = startStopwatch();
        return { ...(await play(pings)), ...stopwatch() };
      };
    },
  },
  bulk: {
    others: [FAR],
    // 256 such messages would take the whole heap, which is 256 MiB.
    system: { workers: 1, mailboxCapacity: 64 },
    start: (near, blocks) => {
      const depot = near.spawn(Depot, undefined, ON_FAR);
      const carrier = near.spawn(Carrier);
      const expected = sumOfSamples(blocks);
      return async () => judged(await carrier.ask.carry({ blocks, depot }, SAMPLE), expected);
    },
  },
};
