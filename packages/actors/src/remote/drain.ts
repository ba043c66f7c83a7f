/**
 * What a node does before it leaves or stops: the others take nothing more from one that is gone.
 *
 * DRAIN-1: mail that was sent before has arrived, also at nodes that were suspect for a while, or
 *   the time of an ask has passed. What is sent meanwhile does not put that off, unless it leaves
 *   no pause at all.
 * DRAIN-2: a node that stops without a leave waits for no suspect one.
 * DRAIN-3: its link has acknowledged what waited at its actors and stand-ins, so nobody else can
 *   return that. It goes when the senders have it back, also what came meanwhile; within the same
 *   limits.
 * DRAIN-4: a link that is closed loses some of what is under way. So a stop waits for what it has
 *   sent, tells and ends, while more of that arrives: the node may just have died. Not for one that
 *   goes too, which may have closed its links.
 */
import type { ActorThread } from '../thread.js';
import type { Peer } from './peer.js';
import type { Peers } from './peers.js';
import { until } from './until.js';

const LOOK_MS = 2;
/** Without an arrival, until a stop gives a node up (DRAIN-4). */
const STALL_MS = 1_000;

type Time = Pick<ActorThread, 'clock' | 'timers' | 'askTimeoutMs'>;

/** Before a leave. @param hasMail true while some for other nodes has not been given to a peer */
export async function drain(
  { clock, timers }: Time,
  limitMs: number,
  peers: Peers,
  hasMail: () => boolean,
): Promise<void> {
  const endMs = clock.monotonicMs() + limitMs;
  const waitWhile = async (holds: () => boolean): Promise<void> => {
    while (holds() && clock.monotonicMs() < endMs) await timers.sleep(LOOK_MS);
  };
  const isTaker = (peer: Peer): boolean => peer !== peers.self && peer.state !== 'gone';
  await waitWhile(() => peers.all.some(isTaker) && hasMail());
  peers.flush();
  const marks = peers.all.map((peer) => ({ peer, bytes: peer.awaitedBytes }));
  await waitWhile(() => marks.some(({ peer, bytes }) =>
    isTaker(peer) && (peer.arrivedBytes < bytes || peer.isOwedMail)));
}

/**
 * Before a stop, when the actors have ended: DRAIN-3 and -4. Mail that is paused is not for
 * `hasMail`: two nodes that stop would wait for each other.
 * @param isOut true once the node is no member, so that no other takes anything of it
 */
export async function drainAtStop(
  time: Time,
  peers: Peers,
  hasMail: () => boolean,
  isOut: () => boolean,
): Promise<void> {
  const { clock, askTimeoutMs } = time;
  const endMs = clock.monotonicMs() + askTimeoutMs;
  const waitWhile = (holds: (peer: Peer) => boolean): Promise<void> =>
    until(time, endMs - clock.monotonicMs(), () => isOut() ||
      !peers.all.some((peer) => peer !== peers.self && peer.state === 'alive' && holds(peer)));
  const isOwed = (peer: Peer): boolean => peer.isOwedMail || hasMail();
  await waitWhile(isOwed);
  peers.flush();
  const arrivals = new Map(peers.all.map((peer) => [peer, arrivalAt(peer, clock)]));
  await waitWhile((peer) => isOwed(peer) || arrivals.get(peer)?.() === true);
}

/** @returns whether what the node has been sent by now is still to be waited for (DRAIN-4) */
function arrivalAt(peer: Peer, clock: Time['clock']): () => boolean {
  const { awaitedBytes } = peer;
  let last = { bytes: peer.arrivedBytes, ms: clock.monotonicMs() };
  return () => {
    const now = { bytes: peer.arrivedBytes, ms: clock.monotonicMs() };
    if (now.bytes > last.bytes) last = now;
    return now.bytes < awaitedBytes && now.ms - last.ms < STALL_MS && !peer.isDeparting;
  };
}
