/** The control thread's module: wires the thread and runs it. */
import {
  nodeClock, nodeCpuYield, nodeThreads, nodeTimers, ownThread, Poller, seededRandom,
} from '@ganglion/runtime';
import { clusters } from '../cluster.js';
import { textOf } from '../errors.js';
import { SystemMemory } from '../memory.js';
import { CONTROL_THREAD } from '../phases.js';
import type { ControlData, FromControl, ToControl } from '../protocol.js';
import type { ClusterPlace } from '../remote/exchange.js';
import { postReports } from '../remote/known-nodes.js';
import { RunQueue } from '../run-queue.js';
import { ActorThread } from '../thread.js';
import { Control } from './control.js';

const own = ownThread();
const data = own.data as ControlData;
const clock = nodeClock();
const timers = nodeTimers(clock);
const random = seededRandom(data.seed);
const memory = new SystemMemory(data.sizes, data.shared);
const post = (message: FromControl): void => own.post(message);
const named = data.outside.cluster;

async function takePlace(): Promise<ClusterPlace | undefined> {
  if (named === undefined) return undefined;
  const [{ create }, { Exchange }] =
    await Promise.all([clusters.import(named), import('../remote/exchange.js')]);
  const seat = await create({
    clock, timers, random: random.fork('cluster'), data: data.clusterData,
    emit: (event) => post({ kind: 'event', event }),
  });
  return { seat, root: seat.root ?? new URL('.', named.module).href, Exchange };
}

try {
  const place = await takePlace();
  const thread = new ActorThread({
    memory,
    index: CONTROL_THREAD,
    clock,
    timers,
    random,
    askTimeoutMs: data.askTimeoutMs,
    // Stand-ins with mail are scheduled here.
    runQueue: place && new RunQueue(memory.blockCount),
  });
  thread.letters.onLetter = (letter) =>
    post({ kind: 'event', event: { kind: 'deadLetter', worker: undefined, ...letter } });
  const workerEntry = new URL(import.meta.resolve('#worker'));
  const yieldCpu = place && nodeCpuYield(data.shared);
  const poller = yieldCpu && new Poller(clock, yieldCpu);
  const threads = nodeThreads();
  const control = new Control({ data, thread, threads, workerEntry, post, place, poller });
  const ignore = own.onMessage((message) => control.receive(message as ToControl));
  const reports = place && postReports(place.seat, timers, post);
  await control.run();
  reports?.cancel();
  ignore();
} catch (error) {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  post({ kind: 'failed', text: textOf(error), ...(typeof code === 'string' && { code }) });
}
