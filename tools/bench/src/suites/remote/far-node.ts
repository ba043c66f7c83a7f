/** Another node; ends with the process that made it. Argument: its `NodeOptions`. */
import { createNode } from '@ganglion/app';
import type { NodeOptions } from '@ganglion/app';
import { failOnLoss } from './fail-on-loss.js';
import { HOST, TALLIES, Tally } from './keys-actors.js';

const options = JSON.parse(process.argv[2] ?? '') as NodeOptions;
const system = await createNode({
  ...options, system: { ...options.system, onEvent: failOnLoss },
});
if (options.id === HOST) system.sharded(TALLIES, Tally);
process.on('disconnect', () => void system.stop());
process.send?.('ready');
