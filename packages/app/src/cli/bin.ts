#!/usr/bin/env node
import { main } from './main.js';
import { runCommand } from './train-command.js';

await runCommand('ganglion', (terminal) => main(process.argv.slice(2), terminal));
// A timer or a socket that the script has left open must not keep the process.
await Promise.all([process.stdout, process.stderr].map((stream) =>
  new Promise((flushed) => void stream.on('error', flushed).write('', flushed))));
process.exit();
