/** Serves samples of a peer that runs on Node, as src/child/serve-samples.ts does of ours. */
import { createInterface } from 'node:readline';

export const print = (line) => process.stdout.write(`${JSON.stringify(line)}\n`);

/** The package, or undefined once the ready line has said that it is not installed. */
export async function installed(name) {
  const found = await import(name).catch(() => undefined);
  if (found === undefined) print({ skipped: 'npm ci' });
  return found;
}

/**
 * Prints the ready line, then a reading a line of input; `run` gives what it completed. Before, it
 * runs `warmups` times, and for `warmUpMs` at least.
 */
export async function serveSamples(note, warmups, run, warmUpMs = 0) {
  const warmAtMs = performance.now() + warmUpMs;
  for (let i = 0; i < warmups || performance.now() < warmAtMs; i++) await run();
  await serveReadings(note, async () => {
    const completed = await run();
    return { completed, check: `count ${completed}` };
  });
}

/** The same for a `run` that gives a reading; it may leave its times out. */
export async function serveReadings(note, run) {
  print({ ready: true, note: `${note} on Node ${process.version}` });
  for await (const line of createInterface({ input: process.stdin })) {
    if (line !== 'sample') throw new Error(`expected the line 'sample', got '${line}'`);
    const cpu = process.cpuUsage();
    const begin = performance.now();
    const reading = await run();
    const seconds = (performance.now() - begin) / 1_000;
    const { user, system } = process.cpuUsage(cpu);
    print({ seconds, cpuSeconds: (user + system) / 1e6, ...reading });
  }
}
