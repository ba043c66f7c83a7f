/** Deaths after a history that is too long for an exploration to reach. */
import { describe, expect, it } from 'vitest';
import { boundedQueueWords, createBoundedQueue } from './bounded-queue.js';
import { QUEUE_NONE } from './contract.js';
import type { QueueConsumer } from './contract.js';
import { instrumentWords, withInstrumentedAtomics } from './testing/instrumented-words.js';
import type { Access } from './testing/instrumented-words.js';

const OPTIONS = { kind: 'mpmc', capacity: 1, recordWords: 1, producers: 2, consumers: 2 } as const;
const DEATH = new Error('the thread ends here');
const isSwap = ({ operation }: Access): boolean => operation === 'compareExchange';
const nth = (left: number) => (): boolean => left-- === 0;
const die = (): never => { throw DEATH; };

/** A queue whose calls can be interrupted at an access. */
class Stage {
  readonly #memory = new Int32Array(boundedQueueWords(OPTIONS));
  #next: { isDue: (access: Access) => boolean; run: () => void } | undefined;
  readonly queue = createBoundedQueue(instrumentWords(this.#memory, (access) => {
    const next = this.#next;
    if (next?.isDue(access) === true) {
      this.#next = undefined;
      next.run();
    }
    const old = this.#memory[access.word];
    if (access.write !== undefined) this.#memory[access.word] = access.write(old);
    return old;
  }), OPTIONS);

  /** False if the call ended before the access was due. */
  interrupt(call: () => unknown, isDue: (access: Access) => boolean, run: () => void): boolean {
    this.#next = { isDue, run };
    try {
      call();
    } catch (error) {
      if (error !== DEATH) throw error;
    }
    const wasDue = this.#next === undefined;
    this.#next = undefined;
    return wasDue;
  }
}

function pass(consumer: QueueConsumer): void {
  if (consumer.peek() !== QUEUE_NONE) consumer.release();
}

/** The loser has lost the race for a record, and keeps its intent. The producer has it again. */
function afterLostRace() {
  const stage = new Stage();
  const { queue } = stage;
  const [producer, other] = [queue.producer(0), queue.producer(1)];
  const [winner, loser] = [queue.consumer(0), queue.consumer(1)];
  const record = producer.reserve();
  producer.commit();
  stage.interrupt(() => loser.peek(), isSwap, () => pass(winner));
  for (const next of [other, producer]) {
    next.commit();
    pass(winner);
  }
  expect(producer.reserve()).toBe(record);
  return { stage, queue, producer, other, winner, loser, record };
}

describe('a successor keeps the record that was not given, though an old intent names it', () => {
  it('EXCHANGE-QUEUE-4: after a death inside the writing of an intent', () => {
    withInstrumentedAtomics(() => {
      for (let access = 0; ; access++) {
        const { stage, queue, producer, record } = afterLostRace();
        stage.interrupt(() => producer.commit(), nth(access), die);
        if (queue.count() > 0) return;
        expect(queue.producer(0).reserve()).toBe(record);
      }
    });
  });

  it('EXCHANGE-QUEUE-5: while that intent is written anew', () => {
    withInstrumentedAtomics(() => {
      for (let access = 0, wasDue = true; wasDue; access++) {
        const { stage, queue, producer, other, winner, loser, record } = afterLostRace();
        stage.interrupt(() => producer.commit(), isSwap, die);
        other.commit();
        wasDue = stage.interrupt(() => queue.producer(0), nth(access), () => pass(loser));
        pass(winner);
        expect(queue.producer(0).reserve()).toBe(record);
      }
    });
  });
});
