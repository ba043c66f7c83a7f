import type { Connection, ConnectionHandler } from '@ganglion/runtime/contract';
import { expect, it } from 'vitest';
import { Race } from './race.js';

it('only the first connection is kept, and heard', async () => {
  const heard: string[] = [];
  const race = new Race({
    onFrame: ([number]) => void heard.push(`frame ${number}`),
    onClose: (cause) => void heard.push(String(cause?.message)),
  }, () => false);
  const handlers: ConnectionHandler[] = [];
  for (const remote of ['first', 'second']) {
    race.enter(async (handler): Promise<Connection> => {
      handlers.push(handler);
      return { remote, bufferedBytes: 0, send: () => {}, close: () => void heard.push(remote) };
    });
  }
  expect((await race.first).remote).toBe('first');
  for (const [number, handler] of handlers.entries()) {
    handler.onFrame(Uint8Array.of(number));
    handler.onClose(new Error(`end ${number}`));
  }
  expect(heard).toEqual(['second', 'frame 0', 'end 0']);
});
