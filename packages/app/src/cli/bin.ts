#!/usr/bin/env node
import { nodeRuntime } from '@ganglion/runtime';

import { heedSignalsAsFirstProcess, signalled } from './interrupts.js';
import { main } from './main.js';
import { runCommand } from './train-command.js';

/** Who sends a signal wants an end, also if the reader of the output has stalled. */
const FLUSH_MS = 2_000;

heedSignalsAsFirstProcess();
await runCommand('ganglion', (terminal) => main(process.argv.slice(2), terminal));
const flush = Promise.all([process.stdout, process.stderr].map((stream) =>
  new Promise((flushed) => void stream.on('error', flushed).write('', flushed))));
const limit = signalled.then(() =>
  new Promise<void>((over) => void nodeRuntime().timers.after(FLUSH_MS, over)));
await Promise.race([flush, limit]);
// A timer or a socket that the script has left open must not keep the process.
process.exit();
