/** The signals that a worker was handling when it died, and a supervisor that acts meanwhile. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { DyingWorker, FAR, NEAR } from '../fixtures/dying-worker.js';
import { ref } from '../kinds.js';
import { ActorBlock } from '../layouts.js';
import { EXITS, Phase, Report, Signal } from '../phases.js';
import type { ActorRefObject } from '../ref-object.js';

let inInit = (): void => undefined;
let downs: string[] = [];

const Child = actor(import.meta.url, 'Child', {
  init: () => inInit(),
  messages: {},
  receive: {},
});

const Watcher = actor(import.meta.url, 'Watcher', {
  state: {},
  messages: { watch: { other: ref() } },
  receive: { watch: (self, { other }) => void self.monitor(other) },
  down: (_self, { reason, incarnation }) => void downs.push(`${reason} ${incarnation}`),
});

/** A child of the worker that dies, with a watcher on the other. */
class Stage extends DyingWorker {
  readonly child: ActorRef;

  constructor() {
    super([Child, Watcher], []);
    inInit = () => undefined;
    downs = [];
    this.child = this.spawnOf(Child, NEAR, undefined);
    this.spawnOf(Watcher, FAR, {}).tell.watch({ other: this.child });
  }

  get isDown(): boolean {
    const block = this.main.blockOf((this.child as ActorRefObject).low);
    return this.main.words[block + ActorBlock.word.phase] === Phase.down;
  }

  /** As the control thread does. */
  restart(): void {
    const { low, high } = this.child as ActorRefObject;
    this.main.mail.notices.signal(low, high, Signal.start, EXITS);
  }

  /** True if an exit was reported since the last call. */
  takeExit(): boolean {
    const block = this.main.blockOf((this.child as ActorRefObject).low);
    const reports = this.main.words[block + ActorBlock.word.reports];
    this.main.words[block + ActorBlock.word.reports] = reports & Report.queued;
    return (reports & Report.exited) !== 0;
  }

  /** A pass of the near worker; then, and before any successor, one of the supervisor. */
  pass(supervisor: () => void): Promise<void> {
    return this.step(({ scheduler }) => {
      try {
        scheduler.step(100);
      } finally {
        this.asOthers(supervisor);
      }
    });
  }
}

async function stageWithChild(state: 'running' | 'down'): Promise<Stage> {
  const stage = new Stage();
  await stage.settle();
  if (state === 'running') return stage;
  stage.kill(stage.child);
  await stage.step();
  stage.takeExit();
  return stage;
}

test('SUCCESSION-5: an init in which its worker dies is not run again unasked', async () => {
  const stage = await stageWithChild('down');
  let inits = 0;
  inInit = () => {
    if ((inits += 1) === 1) stage.die();
  };
  stage.restart();
  await stage.step();
  await stage.step();
  expect([stage.deaths, inits, stage.takeExit(), stage.isDown]).toEqual([1, 1, true, true]);
});

test('SUCCESSION-5: an actor that was placed on a dead worker has one init', async () => {
  const stage = await stageWithChild('running');
  let inits = 0;
  inInit = () => {
    inits += 1;
    throw new Error('no');
  };
  stage.die();
  await stage.pass(() => stage.spawnOf(Child, NEAR, undefined));
  await stage.step();
  expect([stage.deaths, inits]).toEqual([1, 1]);
});

test('SUCCESSION-5: a kill that was done does not fail the next start', async () => {
  for (let access = 1, deaths = 1; deaths > 0; access++) {
    const stage = await stageWithChild('running');
    stage.kill(stage.child);
    stage.die(access);
    await stage.pass(() => {
      if (stage.isDown) stage.restart();
    });
    ({ deaths } = stage);
    stage.die(Infinity);
    await stage.settle();
    expect([access, downs.length, stage.child.running]).toEqual([access, 1, true]);
  }
});

test.each([
  ['its init', false], ['a kill', true],
])('SUCCESSION-5: a start that %s has failed is reported once', async (_what, isKilled) => {
  for (let access = 1, deaths = 1; deaths > 0; access++) {
    const stage = await stageWithChild('down');
    inInit = () => {
      throw new Error('no');
    };
    stage.restart();
    if (isKilled) stage.kill(stage.child);
    stage.die(access);
    let isReported = false;
    await stage.pass(() => {
      isReported = stage.takeExit();
    });
    ({ deaths } = stage);
    expect([access, isReported && stage.takeExit()]).toEqual([access, false]);
  }
});

test('SUCCESSION-6: the next actor in the block of one that was lost keeps its start', async () => {
  const stage = await stageWithChild('down');
  const lost = stage.spawnOf(Child, NEAR, undefined, 0);
  await stage.step();
  const others: ActorRef[] = [];
  inInit = () => stage.asOthers(() => {
    inInit = () => undefined;
    while (others.at(-1)?.id.index !== lost.id.index)
      others.push(stage.spawnOf(Child, FAR, undefined));
  });
  stage.restart();
  stage.kill(lost);
  stage.die();
  await stage.step();
  await stage.settle();
  expect([stage.deaths, lost.alive, others.at(-1)?.running]).toEqual([1, false, true]);
});
