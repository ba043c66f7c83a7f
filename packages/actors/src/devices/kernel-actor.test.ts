import { element, expression } from '@ganglion/gpu';
import type { GpuErrorCode, Program } from '@ganglion/gpu/contract';
import type { DeviceFailure } from '@ganglion/gpu/testing';
import { createHostArena } from '@ganglion/memory';
import type { Block } from '@ganglion/memory';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { ActorRef } from '../contract/ref.js';
import { BufferOwner } from '../fixtures/buffer-owner.js';
import { failWith } from '../fixtures/failing-device.js';
import { fakeGpus } from '../fixtures/fake-gpu.js';
import { child, supervisor } from '../supervisor-spec.js';
import { steppedSystem } from '../testing/stepped.js';
import type { SteppedSystem } from '../testing/stepped.js';
import { resultOf } from './answer.js';
import { openBarrier } from './barrier.js';
import { DeviceContext } from './device-context.js';
import { deviceSupervisor } from './device-supervisor.js';
import type { DeviceSupervisorOptions } from './device-supervisor.js';
import type { GpuRef } from '../contract/gpu-ref.js';
import { KernelActor } from './kernel-actor.js';

const arena = createHostArena({ id: 1, sizeBytes: 2 ** 16 });
const floats = new Float32Array(arena.memory.buffer);
const block = (offset: number, sizeBytes: number): Block =>
  ({ arena: 1, offset, sizeBytes, generation: 1 });

const DOUBLE: Program = {
  values: [
    { shape: [4], dtype: 'f32', role: 'input' },
    { shape: [4], dtype: 'f32', role: 'output' },
  ],
  ops: [{ kind: 'map', expression: expression((x) => element.add(x, x)), inputs: [0], outs: [1] }],
};

/** A supervisor of one of the fixture's devices. */
function device(
  name: 'failing' | 'sound' | 'several',
  options: Partial<DeviceSupervisorOptions> = {},
): ReturnType<typeof deviceSupervisor> {
  const module = new URL('../../dist/fixtures/failing-device.js', import.meta.url).href;
  const backend = { module, name };
  return deviceSupervisor({ backend, workers: 1, memory: [block(2 ** 15, 2 ** 15)], ...options });
}

type Kernel = ActorRef<typeof KernelActor>;

interface Bench {
  readonly system: SteppedSystem;
  readonly kernel: Kernel;
  /** Of another device, which does not fail. */
  readonly other: Kernel;
  /** Settles the system until the promise has settled. */
  readonly run: <T>(promise: Promise<T>) => Promise<T>;
  /** Does what there is to do, and lets 10 ms go by. */
  readonly pass: () => Promise<void>;
  /** Resolves when the actor is in its `incarnation`th life. */
  readonly restarted: (kernel: Kernel, incarnation: number) => Promise<void>;
}

async function setUp(...failures: readonly DeviceFailure[]): Promise<Bench> {
  const system = steppedSystem({ behaviours: [KernelActor, BufferOwner], arenas: [arena] });
  const run = async <T>(promise: Promise<T>): Promise<T> => {
    const pending = new Set([promise]);
    const settled = (): void => pending.clear();
    promise.then(settled, settled);
    while (pending.size > 0) await system.settle();
    return promise;
  };
  failWith(failures);
  const pass = async (): Promise<void> => {
    await system.settle();
    await system.time.run(10);
  };
  const children = [
    child('failing', device('failing'), { restart: 'temporary' }),
    child('sound', device('sound')),
  ];
  const tree = await run(system.supervise('GPU', supervisor({ children })));
  const [kernel, other] = ['failing', 'sound'].map((id) => tree.ref(`${id}/kernel-0`, KernelActor));
  const restarted = async (actor: Kernel, incarnation: number): Promise<void> => {
    while (actor.incarnation !== incarnation) await pass();
  };
  return { system, run, pass, restarted, kernel: kernel as Kernel, other: other as Kernel };
}


/** A buffer of four floats. */
async function bufferOf(
  { run }: Bench,
  kernel: Kernel,
  numbers: readonly number[],
): Promise<GpuRef> {
  const buffer = resultOf(await run(kernel.ask.allocate({ sizeBytes: 16 })));
  floats.set(numbers, 0);
  resultOf(await run(kernel.ask.write({ buffer, block: block(0, 16) })));
  return buffer;
}

async function numbersOf({ run }: Bench, buffer: GpuRef): Promise<number[]> {
  floats.fill(-1, 0, 4);
  const kernel = buffer.device.as(KernelActor);
  resultOf(await run(kernel.ask.read({ buffer, block: block(0, 16) })));
  return [...floats.subarray(0, 4)];
}

function refusal(code: GpuErrorCode, message: string): unknown {
  return { refused: { code, message } };
}

const load = { id: 7, program: DOUBLE, bindings: [] };

it.each([[1, 0, 12], [2, 2, 0]])(
  'runBoth, alone at a barrier of %i, replies %i',
  async (parties, answer, result) => {
    const { run, kernel } = await setUp();
    const round = openBarrier(new Int32Array(floats.buffer, 64, 1), parties);
    const request = { first: 0, second: 1, bindings: 0, arena: 1, offset: 64, round };
    expect(await run(kernel.ask.runBoth(request))).toBe(1);
    for (const id of [0, 1]) {
      const bindings = [[block(16 * id, 16), block(16 * id + 16, 16)]];
      resultOf(await run(kernel.ask.load({ id, program: DOUBLE, bindings })));
    }
    floats.fill(0, 0, 12).fill(3, 0, 4);
    expect(await run(kernel.ask.runBoth(request))).toBe(answer);
    expect([floats[4], floats[8]]).toEqual([6, result]);
  },
);

describe('KernelActor', () => {
  it('KERNELS-M3: runs programs for others, on buffers that their messages name', async () => {
    const bench = await setUp();
    const { kernel, run } = bench;
    const [x, y] = [await bufferOf(bench, kernel, [1, 2, 3, 4]), await bufferOf(bench, kernel, [])];
    expect(x).toMatchObject({ generation: 1, sizeBytes: 16 });
    expect(resultOf(await run(kernel.ask.load(load)))).toEqual({ temporaryBytes: 0 });
    resultOf(await run(kernel.ask.launch({ program: 7, buffers: [x, y] })));
    expect(await numbersOf(bench, y)).toEqual([2, 4, 6, 8]);
    resultOf(await run(kernel.ask.free(x)));
    const again = await run(kernel.ask.free(x));
    expect(again).toMatchObject({ refused: { code: 'GPU_STALE_SLOT' } });
    expect(kernel.incarnation).toBe(1);
  });

  it('LOSS-1: memory that does not suffice and a refused kernel are answers', async () => {
    const bench = await setUp(
      { call: 'allocate', at: 2, to: Infinity, code: 'GPU_OUT_OF_MEMORY' },
      { call: 'load', at: 1, code: 'GPU_KERNEL_REFUSED' },
    );
    const { kernel, run } = bench;
    const buffer = await bufferOf(bench, kernel, [1, 2, 3, 4]);
    const message = expect.stringMatching(
      /^failing \(reference\), context 1: 67108864 bytes asked of the reference backend, whose/);
    expect(await run(kernel.ask.allocate({ sizeBytes: 2 ** 26 }))) // more than the pool holds
      .toEqual({ refused: { code: 'GPU_OUT_OF_MEMORY', message } });
    expect(await run(kernel.ask.load(load))).toEqual(refusal('GPU_KERNEL_REFUSED',
      'failing (reference), context 1: load 1 was made to fail'));
    expect(await run(kernel.ask.launch({ program: 7, buffers: [buffer, buffer] }))).toEqual(
      refusal('GPU_STALE_SLOT', 'failing (reference), context 1: program 7 is not loaded there'));
    expect(await numbersOf(bench, buffer)).toEqual([1, 2, 3, 4]);
    expect(kernel.incarnation).toBe(1);
  });

  it('LOSS-1: so is host memory that is not there, or does not fit', async () => {
    const bench = await setUp();
    const { kernel, run } = bench;
    const buffer = await bufferOf(bench, kernel, [1, 2, 3, 4]);
    const causes: readonly (readonly [Block, GpuErrorCode, string])[] = [
      [{ ...block(0, 16), arena: 9 }, 'GPU_NOT_SUPPORTED', 'the system has no arena 9'],
      [block(65_528, 16), 'GPU_SHAPE_MISMATCH', '16 bytes at 65528 of arena 1, which has 65536'],
      [block(-8, 16), 'GPU_SHAPE_MISMATCH', '16 bytes at -8 of arena 1'],
      [block(0, 20), 'GPU_SHAPE_MISMATCH', 'bytes 0 to 20 of a slot of 16 bytes'],
    ];
    for (const [outside, code, cause] of causes) {
      const copy = { buffer, block: outside };
      const refused = { refused: { code, message: expect.stringContaining(cause) } };
      expect(await run(kernel.ask.write(copy))).toEqual(refused);
      expect(await run(kernel.ask.read(copy))).toEqual(refused);
    }
    expect(await numbersOf(bench, buffer)).toEqual([1, 2, 3, 4]);
    expect(kernel.incarnation).toBe(1);
  });

  it.each(['GPU_DEVICE_LOST', 'GPU_DEVICE_FAILED'] as const)(
    'LOSS-2: %s in a launch is an answer and an exit; other devices go on',
    async (code) => {
      const bench = await setUp({ call: 'launch', at: 1, code });
      const { kernel, other, run, system } = bench;
      const buffers = [await bufferOf(bench, kernel, []), await bufferOf(bench, kernel, [])];
      const kept = await bufferOf(bench, other, [1, 2, 3, 4]);
      resultOf(await run(kernel.ask.load(load)));
      const cause = 'failing (reference), context 1: launch 1 was made to fail';
      const launched = await run(kernel.ask.launch({ program: 7, buffers }));
      expect(launched).toEqual(refusal(code, cause));
      await bench.restarted(kernel, 2);
      expect(system.events).toEqual([
        expect.objectContaining({
          kind: 'restart', child: 'GPU/failing/kernel-0', text: `${code}: ${cause}`,
        }),
      ]);
      expect(await run(kernel.ask.info())).toMatchObject({ backend: 'failing', programs: 0 });
      expect(await numbersOf(bench, kept)).toEqual([1, 2, 3, 4]);
      expect(other.incarnation).toBe(1);
    },
  );

  it('LOSS-3: what `run` is refused with ends the actor, and the ask says why', async () => {
    const { kernel, run, restarted } = await setUp();
    const bindings = [[null, null]]; // an input is bound to no memory
    resultOf(await run(kernel.ask.load({ ...load, bindings })));
    await expect(run(kernel.ask.run({ program: 7, bindings: 0 }))).rejects.toMatchObject({
      code: 'ACTORS_RESTARTED',
      message: expect.stringContaining('GPU_STALE_SLOT: failing (reference), context 1: slot 0'),
    });
    await restarted(kernel, 2);
    expect(await run(kernel.ask.run({ program: 7, bindings: 0 }))).toBe(1);
  });

  it('LOSS-4: memory of an ended context, or of another device, is refused', async () => {
    const bench = await setUp({ call: 'synchronize', at: 1, code: 'GPU_DEVICE_LOST' });
    const { kernel, other, run } = bench;
    const old = await bufferOf(bench, kernel, [1, 2, 3, 4]);
    const foreign = await bufferOf(bench, other, [5, 6, 7, 8]);
    resultOf(await run(kernel.ask.load(load)));
    await run(kernel.ask.launch({ program: 7, buffers: [old, await bufferOf(bench, kernel, [])] }));
    await bench.restarted(kernel, 2);
    const own = await bufferOf(bench, kernel, [0, 0, 0, 0]);
    resultOf(await run(kernel.ask.load(load)));
    floats.fill(9, 0, 4);
    const causes: readonly (readonly [GpuRef, string])[] = [
      [{ ...own, generation: 1 }, 'the buffer is of context 1, which has ended'],
      [old, 'the buffer is of context 1, which has ended'],
      [foreign, `the buffer is of another device, that of KernelActor ${other.id.index}`],
    ];
    for (const [buffer, cause] of causes) {
      const copy = { buffer, block: block(0, 16) };
      const asked = [
        kernel.ask.write(copy), kernel.ask.read(copy), kernel.ask.free(buffer),
        kernel.ask.launch({ program: 7, buffers: [buffer, own] }),
        kernel.ask.launch({ program: 7, buffers: [own, buffer] }),
      ];
      const refused = refusal('GPU_STALE_SLOT', `failing (reference), context 2: ${cause}`);
      for (const answer of await run(Promise.all(asked))) expect(answer).toEqual(refused);
    }
    expect([...floats.subarray(0, 4)]).toEqual([9, 9, 9, 9]);
    expect(await numbersOf(bench, own)).toEqual([0, 0, 0, 0]);
    expect(await numbersOf(bench, foreign)).toEqual([5, 6, 7, 8]);
  });

  it('LOSS-4: who owns memory is told which context has ended', async () => {
    const bench = await setUp({ call: 'read', at: 1, code: 'GPU_DEVICE_LOST' });
    const { kernel, other, run, system } = bench;
    const owner = system.spawn(0, BufferOwner);
    const [lost, kept] = [await bufferOf(bench, kernel, []), await bufferOf(bench, other, [])];
    owner.tell.own({ buffer: lost });
    owner.tell.own({ buffer: kept });
    expect(await run(owner.ask.owned())).toHaveLength(2);
    await run(kernel.ask.read({ buffer: lost, block: block(0, 16) }));
    await bench.restarted(kernel, 2);
    owner.tell.own({ buffer: await bufferOf(bench, kernel, []) });
    const owned = await run(owner.ask.owned());
    expect(owned.map(({ device: { id }, generation }) => [id.index, generation]))
      .toEqual([[other.id.index, 1], [kernel.id.index, 2]]);
  });

  it('LOSS-6: memory that was allocated for an owner is freed when that exits', async () => {
    const bench = await setUp();
    const { kernel, run, system } = bench;
    const [owner, heir] = [system.spawn(0, BufferOwner), system.spawn(0, BufferOwner)];
    const allocateFor = async (ref: ActorRef): Promise<GpuRef> =>
      resultOf(await run(kernel.ask.allocateFor({ sizeBytes: 16, owner: ref })));
    const lost = [await allocateFor(owner), await allocateFor(owner)];
    const kept = [await allocateFor(heir), await bufferOf(bench, kernel, [1, 2, 3, 4])];
    const freed = await allocateFor(owner);
    resultOf(await run(kernel.ask.free(freed)));
    system.exit(owner, 'normal');
    await system.settle();
    const outcomes = async (buffers: readonly GpuRef[]): Promise<readonly boolean[]> =>
      Promise.all(buffers.map(async (buffer) => 'result' in await run(kernel.ask.free(buffer))));
    expect(await outcomes(lost)).toEqual([false, false]);
    expect(await outcomes(kept)).toEqual([true, true]);
    expect(kernel.incarnation).toBe(1);
  });

  it('LOSS-6: an owner that has ended keeps nothing', async () => {
    const { kernel, run, system } = await setUp();
    const owner = system.spawn(0, BufferOwner);
    system.exit(owner, 'normal');
    await system.settle();
    const buffer = resultOf(await run(kernel.ask.allocateFor({ sizeBytes: 16, owner })));
    await system.settle();
    const again = await run(kernel.ask.free(buffer));
    expect(again).toMatchObject({ refused: { code: 'GPU_STALE_SLOT' } });
  });

  it('LOSS-6: an owner is watched while it has memory; one that cannot be gets none', async () => {
    // The pool has one piece of 1 MiB and gets no other.
    const { kernel, run, system } =
      await setUp({ call: 'allocate', at: 2, to: Infinity, code: 'GPU_OUT_OF_MEMORY' });
    const relations = 64; // of the system
    const ask = (owner: ActorRef, sizeBytes: number): ReturnType<typeof kernel.ask.allocateFor> =>
      run(kernel.ask.allocateFor({ sizeBytes, owner }));
    const first = system.spawn(0, BufferOwner);
    for (let round = 0; round <= relations; round += 1)
      resultOf(await run(kernel.ask.free(resultOf(await ask(first, 16)))));
    for (let owner = 0; owner < relations; owner += 1)
      resultOf(await ask(system.spawn(0, BufferOwner), 16));
    // Together they would be more than the pool has.
    for (let round = 0; round < 8; round += 1) {
      expect(await ask(first, 2 ** 17)).toMatchObject({
        refused: { code: 'GPU_OUT_OF_MEMORY', message: expect.stringContaining('not watched') },
      });
    }
  });

  it('LOSS-5: a device that is away for a while is opened again', async () => {
    const bench = await setUp(
      { call: 'read', at: 1, code: 'GPU_DEVICE_LOST' },
      { call: 'open', at: 2, to: 4, code: 'GPU_NOT_SUPPORTED' },
    );
    const { kernel, run, system } = bench;
    const buffer = await bufferOf(bench, kernel, []);
    await run(kernel.ask.read({ buffer, block: block(0, 16) }));
    await bench.restarted(kernel, 2);
    expect(system.events).toHaveLength(4);
    expect(system.events.at(-1)).toMatchObject({ text: expect.stringContaining('open 4') });
    expect(await bufferOf(bench, kernel, [])).toMatchObject({ generation: 2 });
  });

  it('LOSS-5: a device that stays away ends alone where it is a temporary child', async () => {
    const bench = await setUp(
      { call: 'read', at: 1, code: 'GPU_DEVICE_LOST' },
      { call: 'open', at: 2, to: 1_000, code: 'GPU_NOT_SUPPORTED' },
    );
    const { kernel, other, run } = bench;
    const buffer = await bufferOf(bench, kernel, []);
    await run(kernel.ask.read({ buffer, block: block(0, 16) }));
    while (kernel.alive) await bench.pass();
    await expect(run(kernel.ask.info())).rejects.toMatchObject({ code: 'ACTORS_EXITED' });
    expect(await bufferOf(bench, other, [])).toMatchObject({ generation: 1 });
    expect(other.incarnation).toBe(1);
  });
});

describe('deviceSupervisor', () => {
  const noDevice = { call: 'open', at: 2, to: 9, code: 'GPU_NOT_SUPPORTED' } as const;

  it('takes the first backend that the machine has, or the one that is named', async () => {
    const choices = [
      [[], undefined, 'failing'], [[], 'cpu', 'cpu'],
      [[noDevice], undefined, 'cpu'], [[noDevice], 'auto', 'cpu'],
    ] as const;
    for (const [failures, chosen, backend] of choices) {
      const { run, system } = await setUp(...failures);
      const tree = await run(system.supervise('Another', device('several', { device: chosen })));
      const kernel = tree.ref('kernel-0', KernelActor);
      expect(await run(kernel.ask.info())).toMatchObject({ backend });
    }
  });

  it('does not start where there is no such device, and says why', async () => {
    const { run, system } = await setUp(noDevice);
    const causes = [
      [device('failing'), 'no backend runs here; failing: open 2 was made to fail'],
      [device('several', { device: 'failing' }), 'open 3 was made to fail'],
      [device('several', { device: 'cuda' }), 'no backend cuda, there are failing, cpu'],
    ] as const;
    for (const [spec, cause] of causes) {
      await expect(run(system.supervise('Another', spec))).rejects.toMatchObject({
        code: 'ACTORS_START_FAILED', message: expect.stringContaining(cause),
      });
    }
  });

  it('gives up as its options say', () => {
    expect(device('sound', { maxRestarts: 3, backoff: 'none' }))
      .toMatchObject({ maxRestarts: 3, backoff: 'none' });
    expect(() => device('sound', { memory: [] })).toThrow('kernel-0 has no memory');
  });
});

/** Two launches, so that it becomes a graph. */
const QUADRUPLE: Program = {
  values: [...DOUBLE.values, { shape: [4], dtype: 'f32', role: 'temporary' }],
  ops: DOUBLE.ops.flatMap((op) => [{ ...op, outs: [2] }, { ...op, inputs: [2] }]),
};

/** Tells the fakes of CUDA and ROCm how to behave. */
const fake = (words: string): unknown => vi.stubEnv('GANGLION_FAKE_CUDA', words);

async function superviseFake({ system, run }: Bench, name: string): Promise<Kernel> {
  const module = new URL('../../dist/fixtures/fake-gpu.js', import.meta.url).href;
  const spec = device('sound', { backend: { module, name: 'fakeGpus' }, device: name });
  const children = [child('fake', spec, { restart: 'temporary' })];
  const tree = await run(system.supervise('Fake', supervisor({ children })));
  // A context left to the collector would call the fake in a later test, and take its failure.
  onTestFinished(() => run(tree.stop()));
  return tree.ref('fake/kernel-0', KernelActor);
}

/** Loads QUADRUPLE and runs it three times: launched, captured, replayed. */
async function quadrupled(bench: Bench, kernel: Kernel): Promise<readonly number[]> {
  const { run } = bench;
  const x = await bufferOf(bench, kernel, [1, 2, 3, 4]);
  const y = await bufferOf(bench, kernel, [0, 0, 0, 0]);
  resultOf(await run(kernel.ask.load({ id: 0, program: QUADRUPLE, bindings: [] })));
  for (let step = 0; step < 3; step += 1) {
    resultOf(await run(kernel.ask.launch({ program: 0, buffers: [x, y, null] })));
  }
  resultOf(await run(kernel.ask.read({ buffer: y, block: block(0, 16) })));
  return [...floats.subarray(0, 4)];
}

/** Device, version of the driver, cause and remedy. */
const naming = (cause: string, remedy: string): unknown =>
  expect.stringMatching(`fake GPU 0, (CUDA|HIP) \\d+\\.\\d+: .*${cause}.*: ${remedy}`);

describe.each(['cuda', 'rocm'])('deviceSupervisor on a fake of %s', (name) => {
  beforeEach(({ skip }) => skip(fakeGpus === undefined, 'no fakes: build the addon on Linux'));
  afterEach(() => vi.unstubAllEnvs());

  it.each([
    ['version=11020', 'the driver is too old', 'install one for'],
    ['architecture1=80', 'the devices are of two kinds', 'choose devices of one kind'],
    ['linked=0', 'no access to each other', 'copy through the host'],
  ])('LOSS-5: does not start with %s, and auto takes the CPU', async (words, cause, remedy) => {
    const bench = await setUp();
    fake(words);
    await expect(superviseFake(bench, name))
      .rejects.toMatchObject({ code: 'ACTORS_START_FAILED', message: naming(cause, remedy) });
    const kernel = await superviseFake(bench, 'auto');
    expect(await bench.run(kernel.ask.info())).toMatchObject({ backend: 'cpu' });
  });

  it.each([
    ['load=222', 'GPU_KERNEL_REFUSED', 'older than the compiler', 'install a newer driver'],
    ['allocate=2', 'GPU_OUT_OF_MEMORY', 'allocating: out of memory', 'use a smaller batch'],
    ['launch@2=2', 'GPU_OUT_OF_MEMORY', 'a kernel: out of memory', 'use a smaller batch'],
    ['instantiateGraph=2', 'GPU_OUT_OF_MEMORY', 'a graph: out of memory', 'use a smaller batch'],
  ])('LOSS-1: answers %s with %s, and keeps the context', async (words, code, cause, remedy) => {
    const bench = await setUp();
    const kernel = await superviseFake(bench, name);
    fake(words);
    await expect(quadrupled(bench, kernel))
      .rejects.toMatchObject({ code, message: naming(cause, remedy) });
    fake('');
    expect(await quadrupled(bench, kernel)).toEqual([4, 8, 12, 16]);
    expect([kernel.incarnation, bench.system.events]).toEqual([1, []]);
  });

  it.each([
    ['launch@4=700', 'GPU_DEVICE_FAILED', 'memory that is not there', 'open the device again'],
    ['synchronize@3=719', 'GPU_DEVICE_FAILED', 'a kernel failed', 'open the device again'],
    ['launchGraph=214', 'GPU_DEVICE_LOST', 'could not be corrected', 'reset the device'],
  ])('LOSS-2: answers %s with %s, and makes a new context', async (words, code, cause, remedy) => {
    const bench = await setUp();
    const kernel = await superviseFake(bench, name);
    fake(words);
    const message = naming(cause, remedy);
    await expect(quadrupled(bench, kernel)).rejects.toMatchObject({ code, message });
    fake('');
    await bench.restarted(kernel, 2);
    expect(bench.system.events).toMatchObject([{ kind: 'restart', text: message }]);
    expect(await quadrupled(bench, kernel)).toEqual([4, 8, 12, 16]);
  });

  it('LOSS-5: gives up where a sticky error stays with the process; others go on', async () => {
    const bench = await setUp();
    const kernel = await superviseFake(bench, name);
    fake('launchGraph=700 open=700');
    await expect(quadrupled(bench, kernel)).rejects.toMatchObject({ code: 'GPU_DEVICE_FAILED' });
    while (kernel.alive) await bench.pass();
    const text = naming('opening the device', 'open the device again, in a new process');
    expect(bench.system.events).toContainEqual(expect.objectContaining({ text }));
    expect(await quadrupled(bench, bench.other)).toEqual([4, 8, 12, 16]);
  });
});

it('LOSS-4: a resident buffer outlives loads, and not its context', async () => {
  const { run, kernel, restarted } =
    await setUp({ call: 'launch', at: 2, code: 'GPU_DEVICE_LOST' });
  const [x, y] = [{ resident: 1, sizeBytes: 16 }, { resident: 2, sizeBytes: 16 }];
  const bound = { id: 0, program: DOUBLE, bindings: [[x, y]] };
  const back = { buffer: y, block: block(0, 16) };
  floats.set([1, 2, 3, 4]);
  resultOf(await run(kernel.ask.load(bound)));
  resultOf(await run(kernel.ask.write({ ...back, buffer: x })));
  resultOf(await run(kernel.ask.load(bound)));
  await run(kernel.ask.run({ program: 0, bindings: 0 }));
  resultOf(await run(kernel.ask.read(back)));
  expect([...floats.subarray(0, 4)]).toEqual([2, 4, 6, 8]);
  await expect(run(kernel.ask.run({ program: 0, bindings: 0 })))
    .rejects.toMatchObject({ code: 'ACTORS_RESTARTED' });
  await restarted(kernel, 2);
  expect(await run(kernel.ask.read(back))).toMatchObject({ refused: { code: 'GPU_STALE_SLOT' } });
});

it('LOSS-7: the context of a killed actor is closed at the next start, and no other', async () => {
  const bench = await setUp();
  const { system, kernel, other, restarted } = bench;
  const kept = await bufferOf(bench, other, [1, 2, 3, 4]);
  const close = vi.spyOn(DeviceContext.prototype, 'close');
  onTestFinished(() => close.mockRestore());
  for (const kills of [1, 2]) {
    system.exit(kernel, 'killed');
    await restarted(kernel, kills + 1);
    expect(close).toHaveBeenCalledTimes(kills);
  }
  expect(await numbersOf(bench, kept)).toEqual([1, 2, 3, 4]);
});
