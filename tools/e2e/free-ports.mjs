import { createServer } from 'node:net';

/**
 * Below those that a system gives for port 0 and to outgoing connections, from 32,768 on: a port
 * stays unbound while its process starts, or starts again. Each of vitest's workers has a range.
 */
const PORTS = 2_000;
const FIRST = 20_000 + (Number(process.env.VITEST_POOL_ID ?? 0) % 6) * PORTS;

/** Two runs on one machine begin at different places. */
let next = process.pid * 97;

function isFree(port) {
  return new Promise((resolve) => {
    const server = createServer().once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}

/** Ports that are free now, and that nobody gets by chance. */
export async function freePorts(count) {
  const ports = [];
  for (let tries = 0; ports.length < count; tries += 1) {
    if (tries === PORTS) throw new Error(`no ${count} of ${PORTS} ports from ${FIRST} are free`);
    next = (next + 1) % PORTS;
    const port = FIRST + next;
    if (await isFree(port)) ports.push(port);
  }
  return ports;
}
