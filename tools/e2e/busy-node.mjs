/** A node's script: main thread and worker compute for longer than a silence may last. */
import { actor, reply, u32 } from '@ganglion/actors';

const BUSY_MS = 8_000;

function compute() {
  const endMs = performance.now() + BUSY_MS;
  while (performance.now() < endMs);
  return BUSY_MS;
}

export const Computer = actor(import.meta.url, 'Computer', {
  state: {},
  messages: { compute: reply(u32) },
  receive: { compute: (self, message) => message.reply(self.native(compute)) },
});

export async function start(system) {
  const done = system.spawn(Computer).ask.compute({ timeoutMs: 4 * BUSY_MS });
  compute();
  await done;
  console.log('both are done');
}
