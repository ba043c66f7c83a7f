import { expect, test } from 'vitest';
import { Stretch, STRETCH_MS } from './stretch.js';

test('STRETCH-1: a loop of awaits goes on at once, until the timers are due', async () => {
  let [nowMs, rounds] = [0, 0];
  const due: (() => void)[] = [];
  const stretch = new Stretch({
    clock: { monotonicMs: () => nowMs },
    timers: { after: (_ms, fire) => ({ cancel: () => undefined, at: due.push(fire) }) },
  });
  const loop = async (): Promise<void> => {
    for (; rounds < 8; rounds++, nowMs += STRETCH_MS / 4) await stretch.go();
  };
  const seen: number[] = [];
  void loop();
  for (let turn = 0; turn < 2; turn++) {
    await new Promise(setImmediate);
    seen.push(rounds, due.length);
    due.shift()?.();
  }
  expect(seen).toEqual([4, 1, 8, 1]);
});
