/** What runs in a node of a chaos run: a client of the cluster's log, and a singleton. */
import { writeSync } from 'node:fs';
import { actor, cluster, seatIn } from '@ganglion/actors';
import {
  DistributionError, joinCluster, nodeLoadProbe, seeds, swimPresets, topic,
} from '@ganglion/distribution';
import { nodeStorage, tcpTransport } from '@ganglion/runtime';

/** The descriptor on which the run listens. */
export const REPORTS = 3;
/** Five nodes stay within what a log retains for 50 minutes. */
const PROPOSE_MS = 250;
const TURN_MS = 100;

/** Any thread; what is reported has left the process when this returns. */
export function report(kind, facts) {
  writeSync(REPORTS, `${JSON.stringify({ kind, ...facts })}\n`);
}

/** Reports its turns, by the monotonic clock that all processes of a machine share. */
export const Holder = actor(import.meta.url, 'Holder', {
  init: (self) => ({ timer: self.every(TURN_MS, self.ref).turn() }),
  messages: { turn: {} },
  receive: { turn: ({ epoch, clock }) => report('turn', { epoch, atMs: clock.monotonicMs() }) },
});

/** A cluster under faults may refuse; anything else is a defect. */
function unlessRefused(error) {
  if (!(error instanceof DistributionError)) report('defect', { text: error.stack });
}

/** Faults wait for the writes of all nodes. So none comes before the cluster can bear it. */
async function write(member, log, name, timers) {
  while (member.lossesMax === 0) await timers.sleep(TURN_MS);
  for (let count = 0; ; count += 1) {
    const command = `${name} ${count}`;
    log.propose(Buffer.from(command))
      .then((index) => report('acknowledged', { index, command }), unlessRefused);
    await timers.sleep(PROPOSE_MS);
  }
}

async function read(log) {
  for await (const { index, command } of log.committed(1))
    report('read', { index, command: Buffer.from(command).toString() });
}

/** `routes` has, for the address of every other node, a link to it that can be cut. */
export const place = cluster(import.meta.url, 'place', async (components) => {
  const { clock, timers, random, data: { id, name, address, routes, folder } } = components;
  const tcp = tcpTransport();
  const addresses = [address, ...Object.keys(routes)];
  const member = await joinCluster({
    id, address, clock, timers, random,
    cluster: 'chaos',
    transport: {
      name: tcp.name,
      frameBytesMax: tcp.frameBytesMax,
      listen: (at, accept) => tcp.listen(at, accept),
      connect: (to, handler) => tcp.connect(routes[to] ?? to, handler),
    },
    discovery: seeds(addresses),
    bootstrap: { expect: addresses.length },
    storage: nodeStorage({ root: folder }),
    probe: await nodeLoadProbe({ clock }),
    timings: swimPresets.local,
  });
  const log = topic(member.consensus, 'chaos');
  void write(member, log, name, timers);
  read(log).catch(unlessRefused);
  return seatIn(member, components);
});
