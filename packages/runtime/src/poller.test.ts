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

  /** Sleeps that work ends after `sleepMs`, until a wait is polled. Returns their number. */
  sleepsUntilPolled(sleepMs: number): number {
    let sleeps = 0;
    for (; !this.poller.wait(); sleeps++) {
      this.nowMs += sleepMs;
      this.poller.found();
    }
    return sleeps;
  }

  /** Misses, until the longest pause has just begun. */
  missOften(): void {
    for (let miss = 0; miss < 20; miss++) {
      this.nowMs += miss === 0 ? 0 : 250;
      while (this.poller.wait());
    }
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

test('POLLER-3: 16 short sleeps end a pause, each time; longer ones do not', () => {
  const scene = new Scene();
  scene.missOften();
  expect(scene.sleepsUntilPolled(0.5)).toBe(16);
  while (scene.poller.wait());
  expect(scene.sleepsUntilPolled(0.5)).toBe(16);
  while (scene.poller.wait());
  expect(scene.sleepsUntilPolled(1)).toBe(250);
});

test('POLLER-3: short sleeps count only in a row, and only if work ends them', () => {
  const scene = new Scene();
  scene.missOften();
  for (const sleepMs of [...Array<number>(15).fill(0.25), 1]) {
    expect(scene.poller.wait()).toBe(false);
    scene.nowMs += sleepMs;
    scene.poller.found();
  }
  for (let look = 0; look < 40; look++) expect(scene.poller.wait()).toBe(false);
  expect(scene.sleepsUntilPolled(0.25)).toBe(16);
});

test('POLLER-3: dense traffic does not end the pause for a thread that keeps the CPU', () => {
  const scene = new Scene();
  scene.yieldMs = 2;
  scene.missOften();
  scene.yieldMs = 0.25;
  expect(scene.sleepsUntilPolled(0.5)).toBe(500);
});

test('POLLER-2: a slow yield after sparse traffic begins with the shortest pause', () => {
  const scene = new Scene();
  scene.missOften();
  scene.nowMs += 250;
  scene.yieldMs = 2;
  expect(scene.poller.wait()).toBe(false);
  scene.yieldMs = 0.25;
  expect(scene.sleepsUntilPolled(0.25)).toBe(1);
});

test('POLLER-2: hits shorten the pause after slow yields too', () => {
  const scene = new Scene();
  scene.yieldMs = 2;
  scene.missOften();
  scene.nowMs += 250;
  scene.yieldMs = 0.25;
  for (let hit = 0; hit < 200; hit++) {
    scene.poller.wait();
    scene.poller.found();
  }
  scene.yieldMs = 2;
  expect(scene.poller.wait()).toBe(false);
  scene.yieldMs = 0.25;
  expect(scene.sleepsUntilPolled(0.25)).toBe(1);
});

test('POLLER-1: a wait that began in a pause is polled for as long when that is over', () => {
  const scene = new Scene();
  scene.missOften();
  expect(scene.poller.wait()).toBe(false);
  scene.nowMs += 250;
  expect(scene.waitInVain(1)).toBe(3);
});

test('POLLER-2: the CPU is not offered in a pause for want of work', () => {
  const scene = new Scene();
  scene.missOften();
  scene.yields = 0;
  scene.poller.offerCpu();
  expect(scene.yields).toBe(0);
});
