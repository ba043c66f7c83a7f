/**
 * One member of a group, in a process of its own, and the door for its clients: a frame holds
 * commands of COMMAND_BYTES, one after the other; each is proposed by itself. Once it is committed
 * its ticket, the first four bytes, goes back; those of one turn go in one frame.
 *
 * Arguments: id, folder, as JSON the addresses of all members, that of this one's door, and the
 * `Setup`.
 */
import { raft } from '@ganglion/distribution';
import { nodeRuntime, nodeStorage, pollingTransport, tcpTransport } from '@ganglion/runtime';
import type { Connection } from '@ganglion/runtime/contract';
import type { MemberReport } from './group.js';
import { countSyncs } from './sync-count.js';
import { COMMAND_BYTES, ELECTION, TICKET_BYTES } from './workload.js';

const QUICK_SYNC_MS = 5;

const [id = '', root = '', membersText = '{}', door = '', setup] = process.argv.slice(2);
const isDedicated = setup === 'dedicated';
const addresses = new Map(Object.entries(JSON.parse(membersText) as Record<string, string>));

const syncs = await countSyncs();
const { clock, timers, random } = nodeRuntime();
const transport = isDedicated ? pollingTransport(tcpTransport()) : tcpTransport();
const consensus = await raft({
  id,
  address: addresses.get(id) ?? '',
  addressOf: (other) => addresses.get(other),
  founders: [...addresses.keys()],
  storage: nodeStorage({ root, quickSyncMs: isDedicated ? QUICK_SYNC_MS : 0 }),
  transport, clock, timers, random,
  tickMs: ELECTION.tickMs,
});

function reportOf(): MemberReport {
  return { isLeading: consensus.status().role === 'leader', syncs: syncs.count };
}

/** Sends the tickets of what was committed in one turn together. */
function tickets(connection: Connection): (ticket: number) => void {
  let done: number[] = [];
  const flush = (): void => {
    const frame = Buffer.allocUnsafe(done.length * TICKET_BYTES);
    for (const [at, ticket] of done.entries()) frame.writeUInt32BE(ticket, at * TICKET_BYTES);
    done = [];
    connection.send(frame);
  };
  return (ticket) => {
    if (done.push(ticket) === 1) process.nextTick(flush);
  };
}

await transport.listen(door, (connection) => {
  const answer = tickets(connection);
  return {
    onFrame: (frame) => {
      const view = new DataView(frame.buffer, frame.byteOffset, frame.length);
      for (let at = 0; at < frame.length; at += COMMAND_BYTES) {
        const ticket = view.getUint32(at);
        // One that fails is missing in the count of its client.
        consensus.propose(frame.subarray(at, at + COMMAND_BYTES))
          .then(() => answer(ticket), () => undefined);
      }
    },
    onClose: () => undefined,
  };
});

process.on('message', () => process.send?.(reportOf()));
process.on('disconnect', () => process.exit());
process.send?.(reportOf());
