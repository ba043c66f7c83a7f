/** Makes the processes of coverage.mjs open the addon that counts lines in place of the usual. */
const open = process.dlopen.bind(process);

process.dlopen = (module, path, ...flags) =>
  open(module, path.replace(/Release\/ganglion_native(?=\.node$)/, 'counted/coverage'), ...flags);

// Counts are written on exit alone, and Vitest ends its workers by SIGTERM. A worker that ran out
// of work first would be hit while Node tears down, with no handler: listening for `disconnect`
// keeps it alive until the signal comes.
for (const event of ['SIGTERM', 'disconnect']) process.once(event, () => process.reallyExit(0));
