/** One member. Arguments: its port, and the ports of all members, the same on each. */
import { createInterface } from 'node:readline';
import { raft } from '@ganglion/distribution';
import { nodeRuntime, nodeStorage, wsTransport } from '@ganglion/runtime';
import { Store } from './store.js';

const [own = '7421', all = '7421,7422,7423'] = process.argv.slice(2);
const address = (port: string): string => `ws://127.0.0.1:${port}`;
const { clock, timers, random } = nodeRuntime();
const storage = nodeStorage({ root: `cluster-kv/${own}` });

const consensus = await raft({
  id: own,
  address: address(own),
  addressOf: address,
  founders: all.split(','),
  transport: wsTransport(),
  storage, clock, timers, random,
});
const store = new Store(consensus, storage);
const applying = store.run();

async function answer([verb, key = '', ...words]: readonly string[]): Promise<string> {
  if (verb === 'get') return `${key} is ${await store.get(key) ?? 'not there'}`;
  if (verb !== 'set') return 'set KEY VALUE, get KEY';
  await store.set(key, words.join(' '));
  return `${key} is set`;
}

console.log(await answer([]));
for await (const line of createInterface({ input: process.stdin }))
  console.log(await answer(line.split(' ')).catch((error: Error) => error.message));
await consensus.stop();
await applying;
