/**
 * Monitors and links that are made while their actor ends, under every interleaving (ACTORS-P1):
 * the shipped Relations and Notices run over instrumented words.
 */
import { explore } from '@ganglion/memory/testing';
import type { Scenario } from '@ganglion/memory/testing';
import { describe, expect, it } from 'vitest';
import { idLow, indexOfId } from './actor-id.js';
import { exitEvent } from './exit-event.js';
import { ActorBlock } from './layouts.js';
import { SystemMemory } from './memory.js';
import { freshSignals, Notices } from './notices.js';
import { FIRST_WORKER_THREAD } from './phases.js';
import { Relations } from './relations.js';
import type { IdWords } from './spawn.js';

const { plan } = new SystemMemory({
  workers: 2, maxActors: 4, slots: 64, heapMiB: 1, mailboxCapacity: 8, node: 0, names: 1,
  timers: 1, relations: 3, generations: 100,
}).region;
const { word } = ActorBlock;
const KILLED = exitEvent('killed', true, 1);

interface Actor extends IdWords {
  readonly thread: number;
}

const WATCHER: Actor = { low: idLow(1, 0), high: 0, thread: FIRST_WORKER_THREAD };
const TARGET: Actor = { low: idLow(2, 0), high: 0, thread: FIRST_WORKER_THREAD + 1 };
/** Has the target's index after it. */
const NEXT: Actor = { ...TARGET, low: idLow(2, 1) };

const blockOf = ({ low }: Actor): number =>
  plan.sections.actors.word + (indexOfId(low) * ActorBlock.size) / 4;

function relationsOf(words: Int32Array, { thread }: Actor): Relations {
  const memory = { region: { plan, words } } as SystemMemory;
  return new Relations({ words, plan, thread }, new Notices(memory, thread, 0));
}

/** The steps of FinalEnd that relations see. */
function end(words: Int32Array, actor: Actor, exit = KILLED): void {
  const next = actor.low + idLow(0, 1);
  Atomics.store(words, blockOf(actor) + word.idLow, next);
  words[blockOf(actor) + word.signals] = freshSignals(next, actor.high);
  relationsOf(words, actor).exits.ended(actor, exit);
}

function endTwice(words: Int32Array): void {
  end(words, TARGET);
  relationsOf(words, NEXT).reopen(indexOfId(NEXT.low));
  end(words, NEXT);
}

function restartAndEnd(words: Int32Array): void {
  relationsOf(words, TARGET).exits.exited(TARGET, KILLED);
  end(words, TARGET, exitEvent('killed', true, 2));
}

function linkFromTarget(words: Int32Array): void {
  relationsOf(words, TARGET).make(TARGET, WATCHER, true);
}

function linkBothWays(words: Int32Array): void {
  relationsOf(words, WATCHER).make(WATCHER, TARGET, true);
  linkFromTarget(words);
}

function severAndEnd(words: Int32Array): void {
  relationsOf(words, TARGET).sever(TARGET, WATCHER, KILLED);
  end(words, TARGET, exitEvent('killed', true, 2));
}

function linkAndSever(words: Int32Array): void {
  linkFromTarget(words);
  severAndEnd(words);
}

/** The steps of NewsTurns; notes the incarnation of each exit, which is 0 for `noActor`. */
function hear(words: Int32Array, note: (incarnation: number) => void): void {
  const relations = relationsOf(words, WATCHER);
  if (!relations.records.exists(WATCHER)) return;
  relations.sweep(WATCHER);
  for (let node = relations.takeNews(indexOfId(WATCHER.low)); node !== 0;) {
    const next = relations.nextNews(node);
    const news = relations.read(node, WATCHER);
    if (news !== undefined) note(news.incarnation);
    node = next || relations.takeNews(indexOfId(WATCHER.low));
  }
}

/** What the watcher heard in any schedule of the two threads. No record may stay. */
function heardIn(threads: Scenario['threads'], before?: Scenario['setup']): readonly string[] {
  const heard = new Set<string>();
  explore({
    wordCount: plan.sizeBytes / 4,
    setup(words) {
      for (const actor of [WATCHER, TARGET]) {
        words[blockOf(actor) + word.owner] = actor.thread;
        words[blockOf(actor) + word.idLow] = actor.low;
      }
      before?.(words);
    },
    // Threads switch at plain accesses too: heads and counts are looked at plainly.
    mayRace: () => true,
    threads,
    check({ words, notes }) {
      const exits = [...notes[0]];
      hear(words, (incarnation) => exits.push(incarnation));
      heard.add(exits.join());
      const { records } = relationsOf(words, WATCHER);
      for (const actor of [WATCHER, NEXT]) if (records.exists(actor)) end(words, actor);
      expect(records.used).toBe(0);
    },
  }, { preemptions: 2 });
  return [...heard].toSorted();
}

describe.each([['link', true], ['monitor', false]])('a %s', (_, isLink) => {
  const watch: Scenario['threads'][number] = (words, { note }) => {
    relationsOf(words, WATCHER).make(WATCHER, TARGET, isLink);
    hear(words, note);
  };
  const repent = (words: Int32Array): void => {
    const relations = relationsOf(words, WATCHER);
    const monitor = relations.make(WATCHER, TARGET, isLink);
    if (isLink) relations.unlink(WATCHER, TARGET);
    else relations.demonitor(WATCHER, monitor);
    relations.sweep(WATCHER);
  };
  const leave = (words: Int32Array): void => {
    relationsOf(words, WATCHER).make(WATCHER, TARGET, isLink);
    end(words, WATCHER);
  };

  it('RELATIONS-4: with an actor that ends meanwhile has its news once', () => {
    expect(heardIn([watch, (words) => end(words, TARGET)])).toEqual(['0', '1']);
  });

  it('RELATIONS-4: has them once if the next actor of that index ends as well', () => {
    expect(heardIn([watch, endTwice])).toEqual(['0', '1']);
  });

  it('RELATIONS-5: that is ended while its actor ends has no news', () => {
    expect(heardIn([repent, (words) => end(words, TARGET)])).toEqual(['']);
  });

  it('RELATIONS-3: whose two actors end at once leaves no record', () => {
    expect(heardIn([leave, (words) => end(words, TARGET)])).toEqual(['']);
  });

  it('RELATIONS-2: with an actor that is restarted and then ends', () => {
    const heard = isLink ? ['0', '1', '2'] : ['0', '1,2', '2'];
    expect(heardIn([watch, restartAndEnd])).toEqual(heard);
  });
});

it('RELATIONS-3: a severed link keeps its reason, whenever that is read', () => {
  expect(heardIn([(words, { note }) => hear(words, note), linkAndSever])).toEqual(['1']);
});

it('RELATIONS-3: who severs a link does not hear of the exit that has waited for it', () => {
  const heard = heardIn([(words) => relationsOf(words, WATCHER).sever(WATCHER, TARGET, KILLED)],
    (words) => {
      linkFromTarget(words);
      relationsOf(words, TARGET).exits.exited(TARGET, KILLED);
    });
  expect(heard).toEqual(['']);
});

describe('RELATIONS-8: who links again when it hears of an exit hears of the next', () => {
  /** Among what is heard. */
  const RELINKED = -1;
  const HEARD = ['1', `1,${RELINKED},0`, `1,${RELINKED},2`];
  const relink: Scenario['threads'][number] = (words, { note }) => hear(words, (incarnation) => {
    note(incarnation);
    if (incarnation !== 1) return;
    note(RELINKED);
    const relations = relationsOf(words, WATCHER);
    if (!relations.isLinked(WATCHER, TARGET)) relations.make(WATCHER, TARGET, true);
  });

  it('after a severed link', () => {
    expect(heardIn([relink, linkAndSever])).toEqual(HEARD);
  });

  it('if both had linked at the same time', () => {
    expect(heardIn([relink, restartAndEnd], linkBothWays)).toEqual(HEARD);
  });

  it('if those two links are severed', () => {
    expect(heardIn([relink, severAndEnd], linkBothWays)).toEqual(HEARD);
  });
});
