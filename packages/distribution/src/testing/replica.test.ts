import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { topic } from '../cluster/topic.js';
import { single } from '../single/single.js';
import { Replica } from './replica.js';

it('TOPIC-1: a read ends though the last command of the log is of another topic', async () => {
  const log = single({ id: 'a' });
  const replica = new Replica(topic(log, 'store'));
  const running = replica.run(() => undefined);
  await replica.do({ kind: 'write', key: 'k', value: 7 });
  await topic(log, 'other').propose(Uint8Array.of(1));
  const read = replica.do({ kind: 'read', key: 'k' });
  expect(await Promise.race([read, eventLoopTurn('it waits')])).toEqual({ output: 7 });
  await Promise.all([log.stop(), running]);
});
