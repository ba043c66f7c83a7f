import { seededRandom } from '@ganglion/runtime';
import { SimulatedNetwork, virtualTime } from '@ganglion/runtime/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { linksDefaults } from './links-options.js';
import type { Links } from './links.js';
import { links } from './links.js';
import { RIDER_BYTES_MAX } from './rider.js';

const { silenceMs } = linksDefaults;

/** Node b answers each frame of a's with one that is too large to ride. Both links are open. */
async function pair() {
  const time = virtualTime();
  const { clock, timers } = time;
  const network = new SimulatedNetwork({ timers, random: seededRandom(1), noticeMsMax: 50 });
  const seen = { answers: 0, answerBytes: RIDER_BYTES_MAX, isFull: false };
  const start = async (id: string, receive: (node: Links) => void) => {
    const transport = network.transport(id);
    const connect = vi.spyOn(transport, 'connect');
    const node: Links = await links({
      id, boot: 1, address: id, transport, clock, timers, random: seededRandom(1).fork(id),
      addressOf: (other) => other, receive: () => receive(node), returned: () => undefined,
      isFull: () => id === 'a' && seen.isFull,
    });
    onTestFinished(() => node.stop());
    return { node, connects: connect.mock.calls };
  };
  const a = await start('a', () => void (seen.answers += 1));
  const b = await start('b', (node) => node.send('a', new Uint8Array(seen.answerBytes)));
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 100) await time.run(100);
  };
  const ask = async (waitMs: number): Promise<void> => {
    a.node.send('b', Uint8Array.of(1));
    await pass(waitMs);
  };
  /** Only the connection that a has now. */
  const silenceOne = async (): Promise<void> => {
    const send = vi.spyOn(network, 'send');
    await ask(1_000);
    const [[end]] = send.mock.calls;
    expect(end.host).toBe('a');
    for (const each of [end, end.peer]) each.silence();
  };
  await ask(1_000);
  const connects = (): number[] => [a.connects.length, b.connects.length];
  return { a, network, seen, pass, ask, silenceOne, connects };
}

it('LINK-4: the silence of both connections is waited out once, and no more follow', async () => {
  const { network, seen, ask, connects } = await pair();
  network.silence('b');
  await ask(silenceMs + 1_500);
  expect(seen.answers).toBe(2);
  for (let asks = 0; asks < 3; asks += 1) await ask(2 * silenceMs);
  expect([seen.answers, connects()]).toEqual([5, [2, 2]]);
});

it('LINK-4: a connection in doubt stays if it is only far and slow', async () => {
  const { network, seen, ask, silenceOne, connects } = await pair();
  await silenceOne();
  for (const id of 'ab') network.slow(id, 250);
  network.narrow('b', 10);
  seen.answerBytes = 300_000;
  await ask(silenceMs + 35_000);
  expect([seen.answers, connects()]).toEqual([3, [2, 1]]);
});

it('LINK-4: an acknowledgement ends the doubt', async () => {
  const { seen, pass, ask, silenceOne, connects } = await pair();
  await silenceOne();
  await ask(3 * silenceMs);
  seen.isFull = true;
  await ask(silenceMs - 1_000);
  expect(connects()).toEqual([2, 1]);
  await pass(2_000);
  expect(connects()).toEqual([2, 2]);
});

it('what a connection brings after it was replaced does not count', async () => {
  const { a, seen, ask, silenceOne, connects } = await pair();
  await silenceOne();
  await ask(silenceMs + 1_500);
  const [[, replaced]] = a.connects;
  replaced.onFrame(Uint8Array.of(0xff));
  await ask(1_000);
  expect([a.node.refusals.malformed, connects()[0], seen.answers]).toEqual([0, 2, 4]);
});
