/** What runs in a node of a chaos run: a client of the cluster's log, a singleton, and keys. */
import { writeSync } from 'node:fs';
import { actor, ActorsError, cluster, reply, seatIn, u32, value } from '@ganglion/actors';
import {
  DistributionError, joinCluster, nodeLoadProbe, seeds, swimPresets, topic,
} from '@ganglion/distribution';
import { nodeStorage, sharedSecret, tcpTransport, wsTransport } from '@ganglion/runtime';

/** The descriptor on which the run listens. */
export const REPORTS = 3;
/** Five nodes stay within what a log retains for 50 minutes. */
const PROPOSE_MS = 250;
const TURN_MS = 100;
const CALL_MS = 250;
/** With these each of three to five nodes has one. */
const KEYS = Array.from({ length: 12 }, (_, n) => `key ${n}`);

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

/** Of a key. Reports the calls that it handles. */
export const Callee = actor(import.meta.url, 'Callee', {
  init: (_self, key) => ({ key }),
  messages: { call: value(), ping: reply(u32) },
  receive: {
    call: ({ state: { key }, epoch }, call) => report('call', { key, epoch, ...call }),
    ping: (_self, message) => message.reply(0),
  },
});

/** A cluster under faults may refuse; anything else is a defect. */
function unlessRefused(error) {
  const isRefusal = error instanceof DistributionError || error instanceof ActorsError;
  if (!isRefusal) report('defect', { text: error.stack });
}

/** Calls all keys in numbered rounds, and reports when a round began that all have answered. */
export async function callKeys(system, from, { clock, timers }) {
  const callees = system.sharded('callees', Callee);
  const refs = KEYS.map((key) => callees.of(key));
  for (let round = 0; ; round += 1) {
    const atMs = clock.monotonicMs();
    Promise.all(refs.map(async (ref) => {
      ref.tell.call({ from, round });
      await ref.ask.ping();
    })).then(() => report('answered', { atMs }), unlessRefused);
    await timers.sleep(CALL_MS);
  }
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
  const sockets = address.startsWith('tcp:')
    ? tcpTransport()
    : wsTransport({ security: sharedSecret('of a chaos run, on loopback') });
  const addresses = [address, ...Object.keys(routes)];
  const member = await joinCluster({
    id, address, clock, timers, random,
    cluster: 'chaos',
    transport: {
      name: sockets.name,
      frameBytesMax: sockets.frameBytesMax,
      listen: (at, accept) => sockets.listen(at, accept),
      connect: (to, handler) => sockets.connect(routes[to] ?? to, handler),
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
