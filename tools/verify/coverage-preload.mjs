/** Makes the processes of coverage.mjs open the addon that counts lines in place of the usual. */
const open = process.dlopen.bind(process);

process.dlopen = (module, path, ...flags) =>
  open(module, path.replace(/Release\/ganglion_native(?=\.node$)/, 'counted/coverage'), ...flags);

// Vitest ends its workers by this signal, and counts are written on exit alone.
process.once('SIGTERM', () => process.reallyExit(0));
