import { expect, test } from 'vitest';
import { Poller } from './poller.js';

/** A thread on a CPU where a yield takes a given time. */
class Scene {
  nowMs = 0;
  yieldMs = 0.25;
  yields = 0;
  readonly poller = new Poller({ monotonicMs: () => this.nowMs }, () => {
    this.nowMs += this.yieldMs;
    this.yields += 1;
  });

  /** Waits in vain, with a sleep of a millisecond after each wait. Returns the yields. */
  waitInVain(times: number): number {
    this.yields = 0;
    for (let n = 0; n < times; n++) {
      while (this.poller.wait());
      this.nowMs += 1;
      this.poller.found();
    }
    return this.yields;
  }
}

test('POLLER-1: a wait is polled for 0.7 ms, and work begins a new one', () => {
  const { poller } = new Scene();
  expect([poller.wait(), poller.wait()]).toEqual([true, true]);
  poller.found();
  expect(Array.from({ length: 4 }, () => poller.wait())).toEqual([true, true, true, false]);
});

test('POLLER-2: with sparse traffic four waits a second are polled, until it is dense', () => {
  const scene = new Scene();
  scene.waitInVain(1_000);
  expect(scene.waitInVain(1_000)).toBe(4 * 3);
  scene.nowMs += 250;
  for (let hit = 0; hit < 200; hit++) {
    expect(scene.poller.wait()).toBe(true);
    scene.poller.found();
  }
  expect(scene.waitInVain(4)).toBe(4 * 3);
});

test('POLLER-2: a thread that keeps the CPU is given it four times a second', () => {
  const scene = new Scene();
  scene.yieldMs = 3;
  expect(scene.poller.wait()).toBe(false);
  scene.waitInVain(1_000);
  expect(scene.waitInVain(1_000)).toBe(4);
});

test('POLLER-2: a thread that keeps the CPU is offered it four times a second', () => {
  const scene = new Scene();
  scene.yieldMs = 2;
  for (const untilMs of [1_000, 2_000]) {
    scene.yields = 0;
    for (; scene.nowMs < untilMs; scene.nowMs += 1) scene.poller.offerCpu();
  }
  expect(scene.yields).toBe(4);
});

test('POLLER-2: slow yields that are far apart do not add up', () => {
  const scene = new Scene();
  scene.yieldMs = 2;
  for (const afterMs of [...Array<number>(20).fill(1_000), 0.1]) {
    scene.nowMs += afterMs;
    scene.poller.offerCpu();
  }
  expect(scene.yields).toBe(21);
});
