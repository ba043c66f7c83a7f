/** The main thread's side of a system, with a control thread that the test plays. */
import { nodeRuntime } from '@ganglion/runtime';
import type { ThreadHandler } from '@ganglion/runtime/contract';
import { expect, test } from 'vitest';
import type { ActorSystem, SystemEvent } from './contract/system.js';
import type { Tracer } from './contract/tracing.js';
import { Branch } from './fixtures/tracers.js';
import type { FromControl } from './protocol.js';
import { createActorSystem } from './system.js';
import { tracer } from './tracer.js';

const SIZES = { workers: 1, maxActors: 8, slots: 1_024, heapMiB: 8, names: 8, timers: 8 };

/** A system whose control thread has said one thing. */
function played(
  first: FromControl,
  onEvent: (event: SystemEvent) => void,
  hooks: Tracer = {},
): { readonly made: Promise<ActorSystem>; readonly control: ThreadHandler } {
  const handlers: ThreadHandler[] = [];
  const threads = {
    cpuCount: 1,
    start: (_options: unknown, handler: ThreadHandler) => {
      handlers.push(handler);
      return { id: 1, post: () => undefined, terminate: () => Promise.resolve() };
    },
  };
  const made = createActorSystem({ ...SIZES, onEvent }, {
    runtime: { ...nodeRuntime(), threads },
    tracer: tracer(import.meta.url, 'Hooks', () => hooks),
  });
  const [control] = handlers;
  control.onMessage(first);
  return { made, control };
}

function fails(): never {
  throw new Error('no listener');
}

test('a system that has lost its control thread ends, also if onEvent throws', async () => {
  const { made, control } = played({ kind: 'ready' }, fails);
  const system = await made;
  const branch = system.spawn(Branch);
  const asked = branch.ask.ask({ n: 1 });
  expect(() => control.onExit(1)).toThrow('no listener');
  expect(branch.alive).toBe(false);
  await expect(asked).rejects.toMatchObject({ code: 'ACTORS_SYSTEM_STOPPED' });
  await system.stop();
});

test('a start that fails closes the tracer of the main thread', async () => {
  let closes = 0;
  const close = (): void => void (closes += 1);
  const { made } = played({ kind: 'failed', text: 'no worker' }, () => undefined, { close });
  await expect(made).rejects.toThrow('no worker');
  expect(closes).toBe(1);
});

test('TRACING-3: onEvent is not told of a failed tracer in the midst of a send', async () => {
  const kinds: string[] = [];
  const onEvent = ({ kind }: SystemEvent): void => void kinds.push(kind);
  const { made, control } = played({ kind: 'ready' }, onEvent, { sent: fails });
  const system = await made;
  system.spawn(Branch).tell.grow();
  expect(kinds).toEqual([]);
  await Promise.resolve();
  expect(kinds).toEqual(['tracerFailed']);
  control.onExit(1);
});
