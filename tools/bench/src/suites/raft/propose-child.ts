/**
 * A client process of a group of three: keeps so many commands in flight at its leader.
 * Arguments: folder, commands of a sample, commands in flight, milliseconds of warm-up at least,
 * the members' `Setup`.
 */
import { serveSamples } from '../../child/serve-samples.js';
import { startStopwatch } from '../../child/stopwatch.js';
import { Client } from './client.js';
import { Group } from './group.js';

const [folder = '', countText, inFlightText, warmUpText, setupText] = process.argv.slice(2);
const count = Number(countText);
const inFlight = Number(inFlightText);
const setup = setupText === 'dedicated' ? setupText : 'default';

const group = await Group.start(folder, setup);
const client = await Client.connect(group.doorOf(await group.leader()));

async function run(): Promise<number> {
  let [begun, committed] = [0, 0];
  const keepBusy = async (): Promise<void> => {
    while (begun < count) {
      begun += 1;
      await client.propose();
      committed += 1;
    }
  };
  await Promise.all(Array.from({ length: inFlight }, keepBusy));
  return committed;
}

const warmAtMs = performance.now() + Number(warmUpText);
do await run(); while (performance.now() < warmAtMs);
let syncsBefore = await group.syncs();

await serveSamples({
  note: `Node ${process.version}, 3 ${setup} members, tcp transport`,
  run: async () => {
    const stopwatch = startStopwatch();
    const committed = await run();
    const elapsed = stopwatch();
    const after = await group.syncs();
    const syncs = after - syncsBefore;
    syncsBefore = after;
    return { committed, ...elapsed, syncs };
  },
  judge: ({ committed, syncs, ...times }) => {
    // One call makes durable what one member has, of what is in flight at most.
    const least = Math.ceil((2 * committed) / inFlight);
    if (syncs < least) return { refused: `${committed} commands after ${syncs} syncs of ${least}` };
    return { ...times, completed: committed, check: `commands ${committed}` };
  },
  stop: async () => {
    client.close();
    await group.stop();
  },
});
