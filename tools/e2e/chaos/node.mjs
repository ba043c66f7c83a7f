/** A node of a chaos run as a process. Its argument is the data of `place`, as JSON. */
import { ActorsError, createActorSystem } from '@ganglion/actors';
import { nodeRuntime } from '@ganglion/runtime';
import { callKeys, Holder, place, report } from './parts.mjs';

function end(text) {
  report('ended', { text });
  process.exit(0);
}

// It does not outlive its run.
process.stdin.on('end', () => process.exit(0)).resume();
const data = JSON.parse(process.argv[2]);
try {
  const system = await createActorSystem({
    workers: 1,
    clusterData: data,
    onEvent: (event) => event.kind === 'ended' && end(event.text),
  }, { cluster: place });
  system.singleton('holder', Holder);
  await callKeys(system, data.name, nodeRuntime());
} catch (error) {
  if (!(error instanceof ActorsError)) throw error;
  end(error.message);
}
