/** Another node; ends with the process that made it. Argument: its `NodeOptions`. */
import { createNode } from '@ganglion/app';
import type { NodeOptions } from '@ganglion/app';
import { failOnLoss } from './fail-on-loss.js';

const options = JSON.parse(process.argv[2] ?? '') as NodeOptions;
const system = await createNode({
  ...options, system: { ...options.system, onEvent: failOnLoss },
});
process.on('disconnect', () => void system.stop());
process.send?.('ready');
