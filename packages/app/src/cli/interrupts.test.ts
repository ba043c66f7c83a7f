import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it, onTestFinished, vi } from 'vitest';

import { interruptListener } from './interrupts.js';

it('two signals at once are one Ctrl-C, and a later one ends the process', async () => {
  const { clock, run } = virtualTime();
  const done: unknown[] = [];
  const exit = vi.spyOn(process, 'exit').mockImplementation((code) => done.push(code) as never);
  const once = vi.spyOn(process, 'once').mockReturnThis(); // or the test's own exit would raise it
  onTestFinished(() => [exit, once].forEach((spy) => spy.mockRestore()));
  const interrupt = interruptListener(clock, () => done.push('wound up'));
  for (const pauseMs of [0, 5, 200]) {
    await run(pauseMs);
    interrupt();
  }
  expect(done).toEqual(['wound up', 130]);
});
