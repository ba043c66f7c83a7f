import { ActorsError } from '@ganglion/actors';
import type { Answer, Bindings, CopyRequest, LoadRequest, Refusal } from '@ganglion/actors/devices';
import { cpu } from '@ganglion/gpu';
import type { Backend, Executable, Slot } from '@ganglion/gpu/contract';
import { blockBytes, createAllocator, createHostArena } from '@ganglion/memory';
import type { HostArena } from '@ganglion/memory';
import { describe, expect, it } from 'vitest';

import type { TrainingDefinition } from '../definition/definition.js';
import { AppError } from '../errors.js';
import { small } from '../fixtures/small.js';
import { tinyGpt } from '../fixtures/tiny-gpt.js';
import { SampleOrder } from '../sample-order.js';
import { fillBatch } from '../store/batch.js';
import { dataMemory } from '../store/data-memory.js';
import { fillInitialWeights } from '../store/initial-weights.js';
import { planRun } from '../store/run-plan.js';
import { Store } from '../store/store.js';
import { referenceRun } from '../testing/reference-run.js';
import { Coordinator } from './coordinator.js';
import type { KernelPeer, LayerPeer, Peers } from './coordinator.js';

/** A kernel actor without a thread, which can be made to fail. */
class FakeKernel implements KernelPeer {
  incarnation = 1;
  loads = 0;
  runs: number[] = [];
  /** Called before each run; what it throws is the run's failure. */
  onRun: (program: number, count: number) => void = () => undefined;
  /** Called before it does anything that it is asked. */
  onAsk: (message: keyof KernelPeer['ask']) => void = () => undefined;
  /** What the next loads are refused with. */
  readonly refusals: Refusal[] = [];
  readonly #backend: Backend;
  readonly #programs = new Map<number, [Executable, readonly (readonly Slot[])[]]>();
  readonly #resident = new Map<number, Slot>();
  readonly #arena: HostArena;

  constructor(backend: Backend, arena: HostArena) {
    this.#arena = arena;
    this.#backend = backend;
  }

  readonly ask: KernelPeer['ask'] = {
    write: async (request) => this.#copy('write', request),
    read: async (request) => this.#copy('read', request),
    load: async ({ id, program, bindings }: LoadRequest) => {
      this.onAsk('load');
      const refused = this.refusals.shift();
      if (refused !== undefined) return { refused };
      this.loads += 1;
      const slots = bindings.map((set) => set.map((place) => this.#slotAt(place)));
      this.#programs.set(id, [this.#backend.compile(program), slots]);
      return { result: undefined };
    },
    run: async ({ program, bindings }) => {
      this.onAsk('run');
      this.runs.push(program);
      this.onRun(program, this.runs.length);
      const [executable, slots] = this.#programs.get(program) ?? [];
      if (executable === undefined) return 1;
      this.#backend.launch(executable, slots?.[bindings] ?? []);
      return 0;
    },
    // In one thread nobody comes to a barrier in time.
    runBoth: async ({ first, bindings }) => await this.ask.run({ program: first, bindings }) || 2,
  };

  /** A restart: programs and buffers are gone. */
  restart(): void {
    this.incarnation += 1;
    this.#programs.clear();
    this.#resident.clear();
  }

  #slotAt(place: Bindings[number]): Slot {
    if (place === null) return -1;
    if (!('resident' in place)) return this.#backend.wrap(place);
    const slot = this.#resident.get(place.resident) ?? this.#backend.allocate(place.sizeBytes);
    this.#resident.set(place.resident, slot);
    return slot;
  }

  #copy(direction: 'write' | 'read', { buffer, block }: CopyRequest): Answer<void> {
    this.onAsk(direction);
    const slot = 'resident' in buffer ? this.#resident.get(buffer.resident) : undefined;
    if (slot === undefined) return { refused: { code: 'GPU_STALE_SLOT', message: 'not bound' } };
    return { result: this.#backend[direction](slot, blockBytes(this.#arena, block)) };
  }
}

class FakeLayer implements LayerPeer {
  incarnation = 1;
  running = true;
  asked = 0;
  readonly ask: LayerPeer['ask'];

  constructor(segment: Awaited<ReturnType<LayerPeer['ask']['segment']>>) {
    this.ask = {
      segment: async () => {
        this.asked += 1;
        return segment;
      },
    };
  }
}

interface Stage {
  readonly store: Store;
  readonly coordinator: Coordinator;
  /** Of the next incarnation. */
  successor(): Coordinator;
  readonly kernels: readonly FakeKernel[];
  readonly layers: readonly FakeLayer[];
  readonly peers: Peers;
}

function backendOf(arena: HostArena, offset: number, sizeBytes: number): Backend {
  return cpu()({ arenas: [arena], allocator: createAllocator({ arena, offset, sizeBytes }) });
}

async function setUp(
  definition: TrainingDefinition = small,
  hostMemory = true,
  workers = hostMemory ? 2 : 1,
): Promise<Stage> {
  const plan = planRun(definition, workers, { hostMemory });
  const arena = createHostArena({ id: 0, sizeBytes: plan.sizeBytes });
  const store = Store.create(arena, plan.blocks, 0);
  await definition.data.load(dataMemory(store), { module: '' });
  fillInitialWeights(store, plan.network.parameters, definition.seed);
  const { seed, batch } = definition;
  const order = new SampleOrder({ seed, batch, training: plan.sizes.training });
  const kernels = plan.blocks.kernels.map(({ device }) =>
    new FakeKernel(backendOf(arena, device.offset, device.sizeBytes), arena));
  const layers = plan.network.segments.map((segment) => new FakeLayer(segment));
  const loader = {
    ask: {
      batch: async ({ step }: { readonly step: number }): Promise<number> => {
        fillBatch(store, order, step);
        return step;
      },
    },
  };
  const successor = (): Coordinator =>
    new Coordinator(store, { shape: plan.shape, sizes: plan.sizes });
  const coordinator = successor();
  return { store, coordinator, successor, kernels, layers, peers: { kernels, layers, loader } };
}

const always = (): boolean => true;
const restarted = (): never => {
  throw new ActorsError('ACTORS_RESTARTED', 'it was killed');
};

async function expectedHash(steps: number): Promise<string> {
  return (await referenceRun({ definition: small, kernels: 1, steps })).weightsHash;
}

describe('coordinator', () => {
  it('takes the steps of the run without actors', async () => {
    const { coordinator, peers, store } = await setUp();
    const advance = await coordinator.advance(peers, 5, always);
    expect(advance).toMatchObject({ step: 5, linked: 1, redone: 0 });
    const expected = await referenceRun({ definition: small, kernels: 1, steps: 5 });
    expect(store.weightsHash()).toBe(expected.weightsHash);
    expect([1, 2, 3, 4, 5].map((step) => store.lossOf(step))).toEqual(expected.losses);
  });

  it('the loss of a step is the mean over all labels of all samples', async () => {
    const { coordinator, peers, store } = await setUp(tinyGpt);
    await coordinator.advance(peers, 1, always);
    const { losses } = await referenceRun({ definition: tinyGpt, kernels: 1, steps: 1 });
    expect([store.lossOf(1)]).toEqual(losses);
  });

  it('STORE-3: keeps the losses of steps that an earlier incarnation took', async () => {
    const { coordinator, peers, store, successor } = await setUp();
    let calls = 0;
    await coordinator.advance(peers, 5, () => {
      calls += 1;
      return calls < 10;
    });
    expect(store.committed).toBeGreaterThan(0);
    expect(store.committed).toBeLessThan(5);
    await successor().advance(peers, 5, always);
    const { losses } = await referenceRun({ definition: small, kernels: 1, steps: 5 });
    expect([1, 2, 3, 4, 5].map((step) => store.lossOf(step))).toEqual(losses);
  });

  it.each([0, 1])('COORDINATOR-1: does a step again that was lost in program %i', async (lost) => {
    const { coordinator, peers, store, kernels } = await setUp();
    const [first, second] = kernels;
    if (first === undefined || second === undefined) throw new Error('no kernels');
    let failures = 0;
    first.onRun = (program) => {
      if (program !== lost || store.committed !== 2 || failures === 3) return;
      failures += 1;
      first.restart();
      restarted();
    };
    expect(await coordinator.advance(peers, 5, always)).toMatchObject({ step: 5, redone: 3 });
    expect(store.weightsHash()).toBe(await expectedHash(5));
    expect(first.loads).toBe(4 * second.loads);
  });

  it.each([1, 4])('NUMERICS-N7: one worker, %i shards: a step is one call', async (shards) => {
    const definition = { ...small, shards };
    const { coordinator, peers, store, kernels } = await setUp(definition, true, 1);
    const [kernel] = kernels as [FakeKernel];
    const { run } = kernel.ask;
    kernel.ask.run = async (request) => {
      const answer = await run(request);
      return kernel.runs.length === 2 ? restarted() : answer;
    };
    await coordinator.advance(peers, 3, always);
    const { weightsHash } = await referenceRun({ definition, kernels: 1, steps: 3 });
    expect([kernel.runs, store.weightsHash()]).toEqual([[0, 0, 0, 0], weightsHash]);
  });

  it('loads programs again that a restart lost between two steps', async () => {
    const { coordinator, peers, store, kernels } = await setUp();
    await coordinator.advance(peers, 2, always);
    kernels[1]?.restart();
    expect(await coordinator.advance(peers, 4, always)).toMatchObject({ linked: 0, redone: 0 });
    expect(store.weightsHash()).toBe(await expectedHash(4));
  });

  it('loads programs again of a kernel actor that answers that it has none', async () => {
    const { coordinator, peers, store, kernels } = await setUp();
    await coordinator.advance(peers, 2, always);
    const [first] = kernels;
    if (first === undefined) throw new Error('no kernels');
    first.restart();
    first.incarnation -= 1; // the restart was not seen yet
    expect(await coordinator.advance(peers, 4, always)).toMatchObject({ step: 4, redone: 1 });
    expect(store.weightsHash()).toBe(await expectedHash(4));
  });

  it('COORDINATOR-1: loads again after a lost device, not after a refused kernel', async () => {
    const { coordinator, peers, kernels } = await setUp();
    kernels[0]?.refusals.push({ code: 'GPU_DEVICE_LOST', message: 'unplugged' });
    expect(await coordinator.advance(peers, 1, always)).toMatchObject({ step: 1, redone: 1 });
    kernels[0]?.restart();
    kernels[0]?.refusals.push({ code: 'GPU_KERNEL_REFUSED', message: 'no such register' });
    await expect(coordinator.advance(peers, 2, always))
      .rejects.toThrow('step 2 failed: no such register');
  });

  it('COORDINATOR-2: an incarnation that has ended commits nothing more', async () => {
    for (const lastProgram of [0, 1]) {
      const { coordinator, peers, store, kernels } = await setUp();
      let current = true;
      for (const kernel of kernels) {
        kernel.onRun = (program) => {
          if (program === lastProgram && store.committed === 2) current = false;
        };
      }
      const advance = await coordinator.advance(peers, 5, () => current);
      expect(advance.step).toBe(2);
      expect(kernels[0]?.runs.at(-1)).toBe(lastProgram);
    }
  });

  it('COORDINATOR-3: links again when a layer actor came back, or is down', async () => {
    const { coordinator, peers, layers } = await setUp();
    await coordinator.advance(peers, 2, always);
    const [first] = layers;
    if (first === undefined) throw new Error('no layers');
    first.incarnation = 2;
    expect(await coordinator.advance(peers, 4, always)).toMatchObject({ linked: 1 });
    first.running = false;
    expect(await coordinator.advance(peers, 6, always)).toMatchObject({ linked: 2 });
    expect(first.asked).toBe(4);
  });

  it('gives up on what is no restart, and on a step that is lost too often', async () => {
    const { coordinator, peers, kernels, store } = await setUp();
    const [first] = kernels;
    if (first === undefined) throw new Error('no kernels');
    first.onRun = (_, count) => {
      if (count === 3) throw new Error('the device is on fire');
    };
    const failed = coordinator.advance(peers, 5, always);
    await expect(failed).rejects.toThrow(AppError);
    await expect(failed).rejects.toThrow('step 2 failed: the device is on fire');
    // Every other attempt finds the programs gone, which is not the cause.
    first.onRun = () => {
      first.restart();
      first.incarnation -= 1;
      restarted();
    };
    await expect(coordinator.advance(peers, 5, always)).rejects.toThrow(
      'step 2 failed: it was killed');
    expect(store.committed).toBe(1);
  });

  it('predicts the held-out samples, again if an actor is lost', async () => {
    const { coordinator, peers, kernels } = await setUp();
    const { accuracy } = await referenceRun({ definition: small, kernels: 1, steps: 3 });
    await coordinator.advance(peers, 3, always);
    const [first] = kernels;
    if (first === undefined) throw new Error('no kernels');
    let lost = false;
    first.onRun = (program) => {
      if (program < 2 || lost) return;
      lost = true;
      restarted();
    };
    expect(await coordinator.evaluate(peers, always)).toEqual({
      right: Math.round(accuracy * 300), counted: 300,
    });
    expect(lost).toBe(true);
  });
});

async function setUpResident(): Promise<Stage & { readonly kernel: FakeKernel }> {
  const stage = await setUp(small, false);
  return { ...stage, kernel: stage.kernels[0] as FakeKernel };
}

/** What the kernel actor is asked from now on. */
function record(kernel: FakeKernel): string[] {
  const asked: string[] = [];
  kernel.onAsk = (message) => void asked.push(message);
  return asked;
}

function withoutRepeats(asked: readonly string[]): readonly string[] {
  return asked.filter((message, at) => message !== asked[at - 1]);
}

describe('coordinator of a resident run', () => {
  it('RESIDENT-1, STORE-4: copies the state there once, and back after each advance', async () => {
    const { coordinator, peers, store, kernel } = await setUpResident();
    const asked = record(kernel);
    for (const to of [2, 5, 9]) {
      await coordinator.advance(peers, to, always);
      expect([store.committed, store.weightsHash()]).toEqual([to, await expectedHash(to)]);
    }
    expect(withoutRepeats(asked).join(' ')).toBe('load write run read run read run read');
  });

  it.each(['failed', 'replaced', 'optimizer'] as const)(
    'RESIDENT-2, NUMERICS-N7: no bit depends on the message at which an actor is lost: %s',
    async (loss) => {
      const expected = await referenceRun({ definition: small, kernels: 1, steps: 2 });
      let asks = Infinity;
      for (let lostAt = 1; lostAt <= asks; lostAt += 1) {
        const { coordinator, successor, peers, store, kernel } = await setUpResident();
        asks = 0;
        kernel.onAsk = () => {
          asks += 1;
          if (asks !== lostAt || loss === 'optimizer') return;
          kernel.restart();
          if (loss === 'failed') restarted();
        };
        await coordinator.advance(peers, 2, () => loss !== 'optimizer' || asks < lostAt);
        await successor().advance(peers, 2, always);
        expect(store.weightsHash(), `message ${lostAt}`).toBe(expected.weightsHash);
        expect([store.lossOf(1), store.lossOf(2)]).toEqual(expected.losses);
      }
      expect(asks).toBeGreaterThan(20);
    },
  );

  it('RESIDENT-1: goes back to the committed step when the context outlives a loss', async () => {
    const { coordinator, peers, store, kernel } = await setUpResident();
    kernel.onRun = (_, count) => (count === 7 ? restarted() : undefined);
    expect(await coordinator.advance(peers, 5, always)).toMatchObject({ step: 5, redone: 1 });
    expect(store.weightsHash()).toBe(await expectedHash(5));
  });

  it('COORDINATOR-1: gets on where losses come more often than an advance would end', async () => {
    const { coordinator, peers, store, kernel } = await setUpResident();
    kernel.onRun = (_, count) => (count % 7 === 0 ? restarted() : undefined);
    await coordinator.advance(peers, 9, always);
    expect(store.weightsHash()).toBe(await expectedHash(9));
  });

  it('COORDINATOR-2: asks for no batch once it has ended', async () => {
    const { coordinator, peers, kernel, layers } = await setUpResident();
    const [layer] = layers as [FakeLayer];
    // It ends while its first step links again.
    kernel.onAsk = (message) => void (layer.incarnation += message === 'write' ? 1 : 0);
    const steps: number[] = [];
    const loader = { ask: { batch: async ({ step }: { step: number }) => steps.push(step) } };
    await coordinator.advance({ ...peers, loader }, 2, () => layer.asked < 2);
    expect([layer.asked, steps]).toEqual([2, []]);
  });

  it('RESIDENT-2: commits nothing of a context that was given programs and no state', async () => {
    const { coordinator, peers, store, kernel, layers } = await setUpResident();
    const [layer] = layers as [FakeLayer];
    // The last step links again, and the kernel actor is replaced as it is given the programs.
    kernel.onRun = () => void (layer.incarnation = 2);
    kernel.onAsk = (message) => {
      if (message === 'load' && kernel.incarnation < layer.incarnation) kernel.restart();
    };
    expect(await coordinator.advance(peers, 2, always)).toMatchObject({ step: 2, redone: 1 });
    expect(store.weightsHash()).toBe(await expectedHash(2));
  });

  it('RESIDENT-1: predicts with the committed weights in a new context', async () => {
    const { coordinator, peers, store, kernel } = await setUpResident();
    await coordinator.advance(peers, 4, always);
    kernel.restart();
    await coordinator.evaluate(peers, always);
    const { predictions } = await referenceRun({ definition: small, kernels: 1, steps: 4 });
    expect([...store.i32(store.blocks.predictions)]).toEqual(predictions);
  });
});

it('ends with the step in which the store was halted', async () => {
  const { store, coordinator, kernels, peers } = await setUp();
  for (const kernel of kernels) kernel.onRun = () => void (store.committed === 2 && store.halt());
  expect(await coordinator.advance(peers, 9, () => true)).toMatchObject({ step: 3 });
});

it('asks for no update if all kernel actors have passed the barrier', async () => {
  const { coordinator, kernels, peers } = await setUp();
  for (const kernel of kernels) kernel.ask.runBoth = async () => 0;
  expect(await coordinator.advance(peers, 2, always)).toMatchObject({ step: 2 });
  expect(kernels.map(({ runs }) => runs)).toEqual([[], []]);
});
