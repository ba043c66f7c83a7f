/** A listener in a process that may have few descriptors. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';

const LISTENER = `
  import { readFileSync } from 'node:fs';
  const runtime = await import(${JSON.stringify(import.meta.resolve('@ganglion/runtime'))});
  const { address } = await runtime.tcpTransport({ handshakeTimeoutMs: 60_000 })
    .listen('tcp://127.0.0.1:0', () => process.exit(2));
  process.stdout.write(address);
  process.stdin.on('end', () => process.exit(readFileSync('/dev/null').length)).resume();
`;
const DESCRIPTORS = 128;

test.runIf(process.platform === 'linux')('silent strangers leave room for files', async () => {
  const line = `ulimit -n ${DESCRIPTORS} && exec "$0" --input-type=module --eval "$1"`;
  const child = spawn('sh', ['-c', line, process.execPath, LISTENER], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  onTestFinished(() => void child.kill());
  const [address] = await once(child.stdout.setEncoding('utf8'), 'data');
  const strangers = Array.from({ length: 200 }, () =>
    connect(Number(new URL(address).port), '127.0.0.1').on('error', () => undefined).resume());

  await expect.poll(() => strangers.filter(({ closed }) => !closed).length, { timeout: 10_000 })
    .toBe(DESCRIPTORS / 4);
  child.stdin.end();
  expect(await once(child, 'exit')).toEqual([0, null]);
});
