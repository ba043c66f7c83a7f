import { virtualTime } from '@ganglion/runtime/testing';
import { expect, test, vi } from 'vitest';
import { Pace } from './pace.js';

test.each([[0, 1_000], [0.25, 65]])(
  'PACE-1: of callers that take %d ms, %i go on before a timer, and all in order',
  async (eachMs, before) => {
    const time = virtualTime();
    const order: number[] = [];
    const clock = { ...time.clock, monotonicMs: () => order.length * eachMs };
    const sleep = vi.fn<(ms: number) => Promise<void>>((ms) => time.timers.sleep(ms));
    const pace = new Pace({ clock, timers: { ...time.timers, sleep } });
    const call = (n: number): void => void pace.turn().then(() => order.push(n));
    for (let n = 0; n < 1_000; n += 1) call(n);
    await new Promise(setImmediate);
    expect(order).toHaveLength(before);
    call(1_000);
    await time.run(100);
    expect(order).toEqual([...Array(1_001).keys()]);
    expect(sleep.mock.calls.length).toBeLessThanOrEqual(clock.monotonicMs() / 10);
  },
);

test.each([[0, 9], [2, 0]])(
  'PACE-1: callers that come one by one, %i ms apart, pause %i times',
  async (gapMs, pauses) => {
    const time = virtualTime();
    let nowMs = 0;
    const clock = { ...time.clock, monotonicMs: () => nowMs };
    const sleep = vi.fn<(ms: number) => Promise<void>>(async () => undefined);
    const pace = new Pace({ clock, timers: { ...time.timers, sleep } });
    for (let n = 0; n < 100; n += 1) {
      await pace.turn();
      nowMs += 1;
      await new Promise(setImmediate);
      nowMs += gapMs;
    }
    expect(sleep).toHaveBeenCalledTimes(pauses);
  },
);
