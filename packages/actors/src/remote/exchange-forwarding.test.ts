import { expect, test } from 'vitest';
import { near, Total } from '../fixtures/near-node.js';
import { ActorBlock } from '../layouts.js';
import { CONTROL_THREAD } from '../phases.js';

test("ACTORS-O3: the control thread forwards a ready actor that is a worker's by now", async () => {
  const { system } = near();
  const total = system.spawn(0, Total, {});
  await system.settle();
  const { index } = total.id;
  const { words, mail } = system.main;
  const owner = system.main.blockOf(index) + ActorBlock.word.owner;
  const worker = words[owner];
  // A sender to the stand-in that had the block before.
  words[owner] = CONTROL_THREAD;
  mail.notices.makeReady(index);
  words[owner] = worker;
  total.tell.add({ by: 2 });
  await system.settle();
  expect(mail.hasMail(system.main.blockOf(index))).toBe(false);
});
