/** A way to a TCP server that can be cut, fall silent, or lose answers that the server gave. */
import { connect, createServer } from 'node:net';

/**
 * Resolves to `{ url, cut, mute, heal, stop }`. `cut` ends all connections, also new ones. After
 * `mute` neither bytes nor ends pass until `heal`, as when packets are dropped and sent again.
 *
 * `losesAnswer(request)` is asked of everything that a client sends; where it is true, the
 * connection ends when the server begins to answer. It reaches the server `delayMs` later.
 */
export async function faultyLink(endpoint, losesAnswer = () => false, delayMs = 0) {
  const { port, hostname, protocol } = new URL(endpoint);
  const sockets = new Set();
  let isCut = false;
  /** While it is muted: what happens when it is healed. */
  let held;
  const passing = (act) => (given) => {
    if (held === undefined) act(given);
    else held.push(() => act(given));
  };
  const join = (client) => {
    const upstream = connect({ port: Number(port), host: hostname, allowHalfOpen: true });
    let isLost = false;
    const end = () => {
      client.destroy();
      upstream.destroy();
      sockets.delete(end);
    };
    sockets.add(end);
    for (const socket of [client, upstream])
      socket.on('error', passing(end)).on('end', passing(end)).on('close', passing(end));
    if (isCut || client.destroyed) end();
    client.on('data', passing((bytes) => {
      isLost ||= losesAnswer(bytes.toString('latin1'));
      if (delayMs === 0) upstream.write(bytes);
      else setTimeout(() => upstream.write(bytes), delayMs);
    }));
    upstream.on('data', passing((bytes) => {
      if (isLost) end();
      else client.write(bytes);
    }));
  };
  const server = createServer({ allowHalfOpen: true }, (client) => {
    client.on('error', () => undefined); // one before it is joined
    passing(join)(client);
  });
  await new Promise((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  const release = () => {
    const acts = held ?? [];
    held = undefined;
    for (const act of acts) act();
  };
  const cut = () => {
    isCut = true;
    release();
    for (const end of sockets) end();
  };
  return {
    url: `${protocol}//127.0.0.1:${server.address().port}`,
    cut,
    mute: () => {
      held ??= [];
    },
    heal: () => {
      isCut = false;
      release();
    },
    stop: () => {
      cut();
      server.close();
    },
  };
}
