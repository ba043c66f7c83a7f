/**
 * Two processes with one TCP connection between them: the blocks of remote/bulk one after the
 * other, and nothing else. Arguments: blocks, milliseconds of warm-up at least.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { fileURLToPath } from 'node:url';
import { serveSamples } from '../serve-samples.mjs';

const WARMUPS = 3;
const FAR = 'far';
/** As in suites/remote/blocks.ts. */
const BLOCK_BYTES = 2 ** 20 - 64;
const PERIOD = 251;
const STRIDE = 4_099;
const READ_BYTES = 2 ** 20;

const positionOf = (number) => (number * STRIDE) % BLOCK_BYTES;

/** Connects to the other process, and tells it the sum of a byte of each block after the last. */
function far(port, blocks) {
  let [number, sum, read] = [0, 0, 0];
  const take = (length, buffer) => {
    const end = read + length;
    for (;;) {
      const at = number * BLOCK_BYTES + positionOf(number);
      if (number === blocks || at >= end) break;
      sum += buffer[at - read];
      number += 1;
    }
    read = end;
    if (read < blocks * BLOCK_BYTES) return true;
    process.send({ count: number, sum });
    [number, sum, read] = [0, 0, 0];
    return true;
  };
  connect({
    host: '127.0.0.1', port, onread: { buffer: Buffer.allocUnsafe(READ_BYTES), callback: take },
  });
  process.on('disconnect', () => process.exit());
}

async function near(blocks, warmUpMs) {
  const block = Buffer.from(Uint8Array.from({ length: BLOCK_BYTES }, (_, at) => at % PERIOD));
  let expected = 0;
  for (let number = 0; number < blocks; number++) expected += positionOf(number) % PERIOD;
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const program = fileURLToPath(import.meta.url);
  const other = fork(program, [String(blocks), '0', FAR, String(server.address().port)]);
  const [socket] = await once(server, 'connection');
  await serveSamples('node:net with onread, 2 processes', WARMUPS, async () => {
    const taken = once(other, 'message');
    for (let number = 0; number < blocks; number++)
      if (!socket.write(block)) await once(socket, 'drain');
    const [{ count, sum }] = await taken;
    if (sum !== expected) throw new Error(`the sum is ${sum}, must be ${expected}`);
    return count;
  }, warmUpMs);
  socket.destroy();
  server.close();
  other.disconnect();
}

const [blocksText, warmUpText, role, port] = process.argv.slice(2);
if (role === FAR) far(Number(port), Number(blocksText));
else await near(Number(blocksText), Number(warmUpText));
