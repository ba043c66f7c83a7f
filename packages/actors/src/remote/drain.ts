/**
 * What a node does before it leaves: the others take nothing more from one that is gone.
 *
 * DRAIN-1: mail that was sent before has arrived, also at nodes that were suspect for a while, or
 *   the time of an ask has passed. What is sent meanwhile does not put that off, unless it leaves
 *   no pause at all.
 * DRAIN-2: a node that stops waits for no suspect one: it needs the time to hand over its vote.
 */
import type { ActorThread } from '../thread.js';
import type { Peer } from './peer.js';
import type { Peers } from './peers.js';

const LOOK_MS = 2;

/** @param hasMail true while some waits in the mailboxes of stand-ins */
export async function drain(
  { clock, timers, askTimeoutMs }: Pick<ActorThread, 'clock' | 'timers' | 'askTimeoutMs'>,
  peers: Peers,
  hasMail: () => boolean,
  isStopping: () => boolean,
): Promise<void> {
  const endMs = clock.monotonicMs() + askTimeoutMs;
  const waitWhile = async (holds: () => boolean): Promise<void> => {
    while (holds() && clock.monotonicMs() < endMs) await timers.sleep(LOOK_MS);
  };
  const isTaker = (peer: Peer): boolean =>
    peer !== peers.self && (isStopping() ? peer.state === 'alive' : peer.state !== 'gone');
  await waitWhile(() => peers.all.some(isTaker) && hasMail());
  peers.flush();
  const marks = peers.all.map((peer) => ({ peer, bytes: peer.givenBytes }));
  await waitWhile(() =>
    marks.some(({ peer, bytes }) => isTaker(peer) && peer.arrivedBytes < bytes));
}
