/** A TCP connection to a server that can be cut, or lose answers of which the server knows. */
import { connect, createServer } from 'node:net';

/**
 * Resolves to `{ url, cut, heal, stop }`. `losesAnswer(request)` is asked of everything that a
 * client sends; where it is true, the connection ends when the server begins to answer. It
 * reaches the server `delayMs` later.
 */
export async function faultyLink(endpoint, losesAnswer = () => false, delayMs = 0) {
  const { port, hostname, protocol } = new URL(endpoint);
  const sockets = new Set();
  let isCut = false;
  const server = createServer((client) => {
    const upstream = connect(Number(port), hostname);
    let isLost = false;
    const end = () => {
      client.destroy();
      upstream.destroy();
      sockets.delete(end);
    };
    sockets.add(end);
    for (const socket of [client, upstream]) socket.on('error', end).on('close', end);
    if (isCut) end();
    client.on('data', (bytes) => {
      isLost ||= losesAnswer(bytes.toString('latin1'));
      if (delayMs === 0) upstream.write(bytes);
      else setTimeout(() => upstream.write(bytes), delayMs);
    });
    upstream.on('data', (bytes) => {
      if (isLost) end();
      else client.write(bytes);
    });
  });
  await new Promise((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  const cut = () => {
    isCut = true;
    for (const end of sockets) end();
  };
  return {
    url: `${protocol}//127.0.0.1:${server.address().port}`,
    cut,
    heal: () => {
      isCut = false;
    },
    stop: () => {
      cut();
      server.close();
    },
  };
}
