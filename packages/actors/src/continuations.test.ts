import { promiseHooks } from 'node:v8';
import { expect, test, vi } from 'vitest';
import { actor } from './behaviour.js';
import type { ActorRef } from './contract/ref.js';
import { u32 } from './kinds.js';
import { steppedSystem } from './testing/index.js';
import { tracer } from './tracer.js';

/** Who had which number back. */
const letters: string[] = [];
let gate: Promise<void>;

const Dropper = actor(import.meta.url, 'Dropper', {
  state: {},
  messages: { hang: {}, take: { n: u32 } },
  receive: { hang: () => new Promise<void>(() => undefined), take: () => undefined },
});

async function tellLater(to: ActorRef<typeof Dropper>, n: number): Promise<void> {
  await gate;
  await to.tellWait.take({ n });
}

const Writer = actor(import.meta.url, 'Writer', {
  init: async (_self, given: { readonly name: string; readonly to: ActorRef<typeof Dropper> }) => {
    if (given.name !== 'early') return given;
    given.to.tell.take({ n: 1 });
    await tellLater(given.to, 2);
    return given;
  },
  messages: { awaiting: { n: u32 }, stepping: { n: u32 }, leaving: { n: u32 }, closing: {} },
  receive: {
    awaiting: async ({ state }, { n }) => {
      await tellLater(state.to, n);
      state.to.tell.take({ n: n + 1 });
    },
    async *stepping({ state }, { n }) {
      const first = tellLater(state.to, n);
      yield;
      await first;
      await tellLater(state.to, n + 1);
    },
    async *closing(self) {
      try {
        self.exit(self.ref, 'shutdown');
        yield;
      } finally {
        letters.push('closed');
      }
    },
    leaving: async ({ state }, { n }) => void tellLater(state.to, n),
  },
  returned: ({ state }, { payload }) =>
    void letters.push(`${state.name} ${(payload as { n: number }).n}`),
});

const Quiet = tracer(import.meta.url, 'Quiet', () => ({}));

function stage(isTraced = false) {
  const behaviours = [Dropper, Writer];
  const system = steppedSystem({ behaviours, tracer: isTraced ? Quiet : undefined });
  const to = system.spawn(1, Dropper);
  to.tell.hang();
  let open: () => void;
  gate = new Promise((resolve) => {
    open = resolve;
  });
  const lettersAtEnd = async (): Promise<readonly string[]> => {
    await system.settle();
    open();
    // Of nobody, between those of the actors.
    await tellLater(system.on(0, to), 99);
    await system.settle();
    system.exit(to, 'killed');
    await system.settle();
    return letters.splice(0).toSorted();
  };
  return { writer: (name: string) => system.spawn(0, Writer, { name, to }), lettersAtEnd };
}

test.each([false, true])(
  'CONTINUATION-1, ACTORS-W4: what is told after an await comes back to its sender (traced: %s)',
  async (isTraced) => {
    const { writer, lettersAtEnd } = stage(isTraced);
    writer('a').tell.awaiting({ n: 10 });
    writer('b').tell.stepping({ n: 20 });
    writer('c').tell.leaving({ n: 30 });
    writer('early');
    expect(await lettersAtEnd()).toEqual(['a 10', 'a 11', 'b 20', 'b 21', 'early 1', 'early 2']);
  },
);

test('after an init nobody is the sender', () => {
  const system = steppedSystem({ behaviours: [Dropper, Writer] });
  system.spawn(0, Writer, { name: 'a', to: system.spawn(1, Dropper) });
  system.step(0);
  expect(system.workers[0].thread.mail.stamp.fromLow).toBe(0);
  return system.settle();
});

test('CONTINUATION-2: the hooks are shared, and go with the last handler or its exit', async () => {
  const { createHook } = promiseHooks;
  const counts: number[] = [];
  let count = 0;
  const spy = vi.spyOn(promiseHooks, 'createHook').mockImplementation((hooks) => {
    const remove = createHook(hooks);
    counts.push(++count);
    return () => {
      remove();
      count -= 1;
    };
  });
  const { writer, lettersAtEnd } = stage();
  for (const name of ['a', 'b']) writer(name).tell.awaiting({ n: 1 });
  writer('c').tell.closing();
  expect(await lettersAtEnd()).toContain('closed');
  spy.mockRestore();
  expect([Math.max(...counts), count]).toEqual([1, 0]);
});
