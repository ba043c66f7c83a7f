/** Stand-ins that a thread has made for an actor that is to be started or found elsewhere. */
import { ActorBlock } from '../layouts.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import type { ClusterActors } from './cluster-actors.js';
import type { Destinations } from './destinations.js';
import type { Peer, StandIn } from './peer.js';
import type { ActorRequest } from './request.js';
import type { Requests } from './requests.js';
import type { Shapes } from './shapes.js';
import type { StandIns } from './stand-ins.js';
import { missing } from './told-exit.js';
import type { ToldExit } from './told-exit.js';

const { idLow, idHigh } = ActorBlock.word;

export interface NewStandInsParts {
  readonly thread: ActorThread;
  /** This node. */
  readonly self: Peer;
  readonly standIns: StandIns;
  readonly shapes: Shapes;
  readonly requests: Requests;
  readonly destinations: Destinations;
  readonly clusterActors: ClusterActors;
  readonly end: (standIn: StandIn, exit: ToldExit) => void;
}

/** See the file's header. */
export class NewStandIns {
  readonly #parts: NewStandInsParts;

  constructor(parts: NewStandInsParts) {
    this.#parts = parts;
  }

  /** Takes care of a block. Undefined if its stand-in has ended at once. */
  begin(block: number): StandIn | undefined {
    const { thread: { words }, self, standIns, requests, destinations } = this.#parts;
    const id = { low: words[block + idLow], high: words[block + idHigh] };
    const request = requests.read(block);
    if (request.node === '') return this.#wantOfCluster(id, request);
    const peer = destinations.find(request);
    const standIn = standIns.adopt(peer ?? self, id);
    if (peer !== undefined) return this.request(standIn, request);
    destinations.wait(standIn, request);
    return standIn;
  }

  /** Asks the node of a stand-in, once that is known. Undefined as of `begin`. */
  request(standIn: StandIn, request: ActorRequest): StandIn | undefined {
    const refusal = this.#parts.requests.send(standIn, request);
    if (refusal === undefined) return standIn;
    this.#parts.end(standIn, missing('startFailed', refusal));
    return undefined;
  }

  #wantOfCluster(id: IdWords, request: ActorRequest): StandIn {
    const { self, standIns, shapes, clusterActors } = this.#parts;
    const standIn = standIns.adopt(self, id);
    clusterActors.want(standIn, request, shapes.of(standIn.behaviour)?.state?.bytes ?? 0);
    return standIn;
  }
}
