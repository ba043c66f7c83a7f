/** `wss` to another process, which unlike one in the same thread answers while a client stalls. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { ClientRequest } from 'node:http';
import { mutualTls, sharedSecret, wsTransport } from '@ganglion/runtime';
import { expect, onTestFinished, test, vi } from 'vitest';
import { certified } from '../../packages/runtime/src/fixtures/certificates.ts';

const LISTENER = `
  const runtime = await import(${JSON.stringify(import.meta.resolve('@ganglion/runtime'))});
  const [kind, credential] = JSON.parse(process.argv[1]);
  const { address } = await runtime.wsTransport({ security: runtime[kind](credential) })
    .listen('wss://127.0.0.1:0', (own) => ({ onFrame: (frame) => own.send(frame), onClose() {} }));
  process.stdout.write(address);
  process.stdin.on('end', () => process.exit()).resume();
`;
const STALL_MS = 300;

test.each([
  ['sharedSecret', 'a secret of 24 bytes....', sharedSecret],
  ['mutualTls', certified('member'), mutualTls],
])('%s: a listener is reached that is quicker than its client', async (kind, credential, make) => {
  const args = ['--input-type=module', '--eval', LISTENER, JSON.stringify([kind, credential])];
  const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill());
  const [address] = await once(child.stdout.setEncoding('utf8'), 'data');
  const { onSocket } = ClientRequest.prototype;
  const stall = vi.spyOn(ClientRequest.prototype, 'onSocket').mockImplementation(function (...all) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, STALL_MS);
    onSocket.apply(this, all);
  });
  onTestFinished(() => stall.mockRestore());

  const echo = Promise.withResolvers();
  const connection = await wsTransport({ security: make(credential) })
    .connect(address, { onFrame: echo.resolve, onClose: echo.reject });
  connection.send(Uint8Array.of(7));
  expect([[...await echo.promise], stall.mock.calls.length]).toEqual([[7], 1]);
  connection.close();
});
