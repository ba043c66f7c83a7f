/**
 * Two processes with one WebSocket between them, and nothing else. Arguments: `count` or
 * `pingpong`, messages, milliseconds of warm-up at least.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { installed, serveSamples } from '../serve-samples.mjs';

const WARMUPS = 3;
const FAR = 'far';
/** A message is a number; this one asks for the sum of those before it. */
const TAKE = 0xffff_ffff;

function message(number) {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32LE(number);
  return bytes;
}

/** Adds up what comes, or sends it back. */
async function far({ WebSocketServer }, mode) {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0, perMessageDeflate: false });
  server.on('connection', (socket) => {
    let [count, sum] = [0, 0];
    socket.on('message', (bytes) => {
      const number = bytes.readUInt32LE();
      if (mode === 'pingpong') socket.send(message(number + 1));
      else if (number === TAKE) {
        socket.send(JSON.stringify({ count, sum }));
        [count, sum] = [0, 0];
      } else {
        count += 1;
        sum += number;
      }
    });
  });
  await once(server, 'listening');
  process.on('disconnect', () => process.exit());
  process.send(server.address().port);
}

async function sendAll(socket, messages) {
  for (let number = 0; number < messages; number++) socket.send(message(number));
  socket.send(message(TAKE));
  const [text] = await once(socket, 'message');
  const taken = JSON.parse(text);
  if (taken.sum !== (messages * (messages - 1)) / 2) throw new Error(`the sum is ${taken.sum}`);
  return taken.count;
}

function pingpong(socket, messages) {
  return new Promise((resolve) => {
    let number = 0;
    const take = (bytes) => {
      if (bytes.readUInt32LE() !== number + 1) throw new Error(`no answer to ${number}`);
      number += 1;
      if (number < messages) socket.send(message(number));
      else {
        socket.off('message', take);
        resolve(number);
      }
    };
    socket.on('message', take);
    socket.send(message(number));
  });
}

async function near({ WebSocket }, mode, messages, warmUpMs) {
  const other = fork(fileURLToPath(import.meta.url), [mode, FAR]);
  const [port] = await once(other, 'message');
  const socket = new WebSocket(`ws://127.0.0.1:${port}`, { perMessageDeflate: false });
  await once(socket, 'open');
  const run = mode === 'count' ? sendAll : pingpong;
  await serveSamples('ws, 2 processes', WARMUPS, () => run(socket, messages), warmUpMs);
  socket.close();
  other.disconnect();
}

const [mode, amount, warmUp] = process.argv.slice(2);
const ws = await installed('ws');
if (ws !== undefined)
  await (amount === FAR ? far(ws, mode) : near(ws, mode, Number(amount), Number(warmUp)));
