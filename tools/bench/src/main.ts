/** `npm run bench`: runs what the command line names. */
import { bench } from './bench.js';
import { suites } from './suites/suites.js';

// A reader that has left, as `head` does, is no failure: cases still end their processes.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
});

process.exitCode = await bench(process.argv.slice(2), suites, {
  out: (text) => process.stdout.write(text),
  err: (text) => process.stderr.write(text),
});
