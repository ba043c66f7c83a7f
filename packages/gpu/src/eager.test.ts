import { createAllocator, createHostArena } from '@ganglion/memory';
import { describe, expect, expectTypeOf, test, vi } from 'vitest';
import { cpu } from './cpu/cpu.js';
import { deviceBackend } from './device/device-backend.js';
import type { Eager, EagerTensor } from './eager.js';
import { createEager } from './eager.js';
import { element, expression } from './expression.js';
import { referenceDevice } from './kernel/reference.js';
import { sum as sumOf } from './sums.js';
import type { Tape, Tensor } from './tensor.js';
import { failingDevice } from './testing/failing-device.js';
import { concat, reshape, slice, transpose } from './views.js';

interface Fixture {
  readonly eager: Eager;
  readonly allocated: () => number;
}

function fixture(sizeBytes = 2 ** 20): Fixture {
  const arena = createHostArena({ id: 23, sizeBytes });
  const allocator = createAllocator({ arena });
  const eager = createEager(cpu()({ arenas: [arena], allocator }));
  return { eager, allocated: () => allocator.allocatedBytes };
}

const SQUARE = expression((x) => element.multiply(x, x));

function square(tape: Tape, a: Tensor): Tensor {
  return tape.map(SQUARE, [a])[0] as Tensor; // one result
}

function twelveSquares(tape: Tape, a: Tensor): readonly Tensor[] {
  return Array.from({ length: 12 }, () => square(tape, a));
}

function stale(message: string): unknown {
  return expect.objectContaining({ code: 'GPU_STALE_SLOT', message });
}

describe('run', () => {
  test('gives copies of an input and of what is detached', () => {
    const { eager } = fixture();
    const x = eager.tensor([2], [1, 2]);
    const found = eager.run([x], (tape, a) => [concat(tape, [a], 0), tape.detach(square(tape, a))]);
    eager.free(x);
    expect(found.map((each) => [...eager.read(each)])).toEqual([[1, 2], [1, 4]]);
  });

  test('copies a view that strides cannot express, beside an output that is not returned', () => {
    const { eager } = fixture();
    const x = eager.tensor([2, 3], [1, 2, 3, 4, 5, 6]);
    const y = eager.run([x], (tape, a) => {
      const turned = tape.output(transpose(tape, a, [1, 0]));
      return slice(tape, reshape(tape, turned, [6], 'all'), { axis: 0, from: 1, to: 4 });
    });
    expect([...eager.read(y)]).toEqual([4, 2, 5]);
  });

  test('sums all axes of the highest rank', () => {
    const { eager } = fixture();
    const x = eager.tensor([2, 1, 1, 1, 1, 1, 1, 2], [1, 2, 3, 4]);
    expect([...eager.read(eager.run([x], (tape, a) => sumOf(tape, a)))]).toEqual([10]);
  });

  test('takes nothing for elements that cannot be read', () => {
    const { eager, allocated } = fixture();
    expect(() => eager.tensor([2], [1, 2n] as never))
      .toThrow('tensor: an element is a bigint, needed is a number');
    expect(() => eager.tensor([2], [1, null] as never, 'bool'))
      .toThrow('tensor: an element is null, needed is a number');
    expect(allocated()).toBe(0);
  });

  test('gives what is returned, whatever else was marked as an output', () => {
    const { eager } = fixture();
    const x = eager.tensor([2], [1, 2]);
    const y = eager.run([x], (tape, a) => square(tape, tape.output(square(tape, a))));
    expect([...eager.read(y)]).toEqual([1, 16]);
    expect(eager.live).toBe(2);
  });

  test.for(['input', 'parameter'] as const)('refuses a new %s, which has no numbers', (role) => {
    const { eager } = fixture();
    const x = eager.tensor([2], [1, 2]);
    expect(() => eager.run([x], (tape, a) => tape.add(a, tape[role]([2]))))
      .toThrow(`run: tape.${role} made (2), which has no numbers: give it among the inputs`);
    expect(eager.live).toBe(1);
  });

  test('computes one result or several, which are tensors of their own', () => {
    const { eager } = fixture();
    const x = eager.tensor([2, 2], [1, 2, 3, 4]);
    const y = eager.run([x], square);
    const [sums, same, again] = eager.run([x, y], (tape, a, b) => {
      const sum = tape.add(a, b);
      return [sum, tape.relu(b), sum] as const;
    });
    expectTypeOf(y).toEqualTypeOf<EagerTensor>();
    expectTypeOf(sums).toEqualTypeOf<EagerTensor>();
    expect(Array.from(eager.read(y))).toEqual([1, 4, 9, 16]);
    expect(Array.from(eager.read(sums))).toEqual([2, 6, 12, 20]);
    expect(Array.from(eager.read(same))).toEqual([1, 4, 9, 16]);
    expect(again).toBe(sums);
    expect(eager.live).toBe(4);
  });

  test('EAGER-1, KERNELS-A1: numbers stay what they were when more is run', () => {
    const { eager } = fixture();
    const given = [1, 2, 3];
    const x = eager.tensor([3], given);
    given.fill(9);
    const y = eager.run([x, x], (tape, a, b) => tape.add(a, b));
    eager.run([x], square);
    eager.read(x).fill(7);
    expect(Array.from(eager.read(x))).toEqual([1, 2, 3]);
    expect(Array.from(eager.read(y))).toEqual([2, 4, 6]);
  });

  test('every dtype is read as it was written, halves rounded', () => {
    const { eager } = fixture();
    expect(eager.read(eager.tensor([2], [1, -3], 'i32'))).toEqual(Int32Array.of(1, -3));
    expect(eager.read(eager.tensor([2], [1, 255], 'u8'))).toEqual(Uint8Array.of(1, 255));
    expect(eager.read(eager.tensor([2], [1, 0], 'bool'))).toEqual(Uint8Array.of(1, 0));
    const third = 1 / 3;
    expect(Array.from(eager.read(eager.tensor([1], [third], 'bf16')))).toEqual([171 / 512]);
    expect(Array.from(eager.read(eager.tensor([], [third], 'f16')))).toEqual([1365 / 4096]);
    expect(Array.from(eager.read(eager.tensor([0, 3], [])))).toEqual([]);
    expect(eager.live).toBe(6);
  });

  test('numbers become what a cast makes of them', () => {
    const { eager } = fixture();
    const given = [3e9, -1.9, Number.NaN, 5, 0.5, -3e9, 16_777_217];
    for (const dtype of ['i32', 'u8', 'bool'] as const) {
      const made = eager.read(eager.tensor([7], given, dtype));
      const x = eager.tensor([7], given);
      const cast = eager.read(eager.run([x], (tape, a) => tape.cast(a, dtype)));
      expect(Array.from(made).slice(0, 6)).toEqual(Array.from(cast).slice(0, 6));
    }
    expect(eager.read(eager.tensor([1], [16_777_217], 'i32'))).toEqual(Int32Array.of(16_777_217));
    const wide = 'f64' as 'f32';
    expect(() => eager.tensor([1], [1], wide)).toThrow('tensor: dtype f64, there are f32, bf16, f');
  });

  test('whole numbers, halves and bytes are moved and looked up as they are', () => {
    const { eager } = fixture();
    for (const dtype of ['i32', 'u8', 'bool', 'bf16', 'f16'] as const) {
      const x = eager.tensor([2, 3], [0, 1, 1, 1, 0, 0], dtype);
      const rows = eager.tensor([1], [1], 'i32');
      const found = eager.run([x, rows], (tape, a, at) => [
        transpose(tape, a, [1, 0]), slice(tape, a, { axis: 0, from: 1, to: 2 }),
        concat(tape, [a, a], 0), reshape(tape, a, [6], 'all'), tape.gather(a, at),
      ]);
      expect(found.map(({ shape }) => shape)).toEqual([[3, 2], [1, 3], [4, 3], [6], [1, 3]]);
      expect(found.map((tensor) => Array.from(eager.read(tensor)))).toEqual([
        [0, 1, 1, 0, 1, 0], [1, 0, 0], [0, 1, 1, 1, 0, 0, 0, 1, 1, 1, 0, 0], [0, 1, 1, 1, 0, 0],
        [1, 0, 0],
      ]);
    }
  });

  test('a vector is one row', () => {
    const { eager } = fixture();
    const x = eager.tensor([3], [1, 2, 3]);
    const spread = expression((a) => element.divide(a, element.rowSum(a)));
    const found = eager.run([x], (tape, a) => [
      tape.reduce(a, 'sum'), tape.argmax(a), tape.softmax(a), tape.map(spread, [a])[0] as Tensor,
      tape.normalize(a).out,
    ]);
    expect(found.map(({ shape }) => shape)).toEqual([[], [], [3], [3], [3]]);
    const [sum, best, shares] = found.map((tensor) => Array.from(eager.read(tensor)));
    expect([sum, best]).toEqual([[6], [2]]);
    expect(shares?.[2]).toBeCloseTo(0.665_241);
  });

  test('programs that differ in the sign of a zero are two', () => {
    const { eager } = fixture();
    const inputs = [eager.tensor([1, 2], [1, 2]), eager.tensor([1], [0], 'i32')] as const;
    const gradients = [0, -0].map((scale) => [...eager.read(eager.run(inputs, (tape, a, labels) =>
      tape.softmaxCrossEntropy(a, labels, { scale }).gradient))]);
    expect(gradients).toEqual([[-0, 0], [0, -0]]);
  });

  test('programs stay compiled, the oldest are given up', () => {
    const { eager, allocated } = fixture();
    const x = eager.tensor([2, 2], [1, 2, 3, 4]);
    const run = (i: number): number => {
      eager.free(eager.run([x], (tape, a) => {
        const scaled = expression((y) => element.multiply(y, i));
        // A fused chain has no temporary, what a product reads has one.
        return tape.matmul(a, square(tape, tape.map(scaled, [a])[0] as Tensor));
      }));
      return allocated();
    };
    const held = allocated();
    const one = run(1) - held;
    expect(one).toBeGreaterThan(0);
    expect(run(1)).toBe(held + one);
    for (let i = 2; i <= 128; i += 1) expect(run(i)).toBe(held + i * one);
    for (let i = 129; i <= 200; i += 1) expect(run(i)).toBe(held + 128 * one);
    eager.close();
    expect(allocated()).toBe(0);
  });
});

/** Runs a program with temporaries, and leaves no tensor. */
function normalized(eager: Eager, rows: number): void {
  eager.scope(() => {
    const x = eager.tensor([rows, 256], new Float32Array(rows * 256).fill(1));
    eager.run([x], (tape, a) => tape.reduce(tape.softmax(tape.normalize(a).out), 'sum'));
  });
}

describe('memory of programs that stay compiled', () => {
  test('is at most a quarter of the backend\'s, whatever lengths come', () => {
    const { eager, allocated } = fixture();
    for (let rows = 1; rows <= 60; rows += 1) {
      normalized(eager, rows);
      expect(allocated()).toBeLessThanOrEqual(2 ** 18);
    }
    expect(allocated()).toBeGreaterThan(2 ** 17);
  });

  test('is given up where a tensor, a result or a program needs it', () => {
    const { eager, allocated } = fixture();
    const most = (2 ** 20 - 2 ** 16) / 4;
    normalized(eager, 100);
    expect(allocated()).toBeGreaterThan(2 ** 17);
    eager.free(eager.tensor([most], new Float32Array(most)));
    expect(allocated()).toBe(0);
    const x = eager.tensor([100_000], new Float32Array(100_000).fill(2));
    normalized(eager, 100);
    expect(allocated()).toBeGreaterThan(400_000 + 2 ** 17);
    expect(eager.read(eager.run([x], square))[0]).toBe(4);
    expect(allocated()).toBeLessThan(800_000 + 2 ** 17);
  });
});

describe('EAGER-2, KERNELS-A1: scope', () => {
  test('frees what it made and does not return, at every depth', () => {
    const { eager, allocated } = fixture();
    const x = eager.tensor([64], Array.from({ length: 64 }, (_, i) => i));
    const before = allocated();
    const kept = eager.scope(() => {
      const y = eager.run([x], square);
      const inner = eager.scope(() => {
        const z = eager.run([y], square);
        return { list: [eager.run([z], square)], n: 3 };
      });
      expect(eager.live).toBe(3);
      return inner;
    });
    expect(eager.live).toBe(2);
    expect(eager.read(kept.list[0] as EagerTensor)[2]).toBe(256);
    eager.free(kept.list[0] as EagerTensor);
    expect(allocated()).toBe(before);
  });

  test('keeps what it returns in maps, sets and objects of classes', () => {
    const { eager } = fixture();
    const [x, lost] = [eager.tensor([2], [1, 2]), new Set<EagerTensor>()];
    class Model {
      readonly weights = new Map([['w', { velocity: eager.run([x], square) }]]);
      readonly self = this;
    }
    const kept = eager.scope(() => {
      lost.add(eager.run([x], square));
      return new Set([new Model()]);
    });
    expect(eager.live).toBe(2);
    const [model] = kept;
    expect(eager.read(model?.weights.get('w')?.velocity ?? x)[1]).toBe(4);
    expect(() => eager.read([...lost][0] as EagerTensor)).toThrow(GPU_STALE);
  });

  test.for<[string, object, PropertyKey, boolean]>([
    ['under a symbol', {}, Symbol('w'), true],
    ['under a symbol of a list', [], Symbol('w'), true],
    ['as a field of a function', () => 0, 'w', true],
    ['as a field of a map', new Map(), 'w', true],
    ['as a field that is not enumerable', {}, 'w', false],
  ])('keeps what it returns %s', ([, holder, key, enumerable]) => {
    const { eager } = fixture();
    eager.scope(() =>
      Object.defineProperty(holder, key, { value: eager.tensor([], [1]), enumerable }));
    expect(eager.live).toBe(1);
  });

  test('that throws frees all, as does one whose body is asynchronous', () => {
    const { eager } = fixture();
    const x = eager.tensor([2], [1, 2]);
    expect(() => eager.scope(() => {
      eager.run([x], square);
      throw new Error('broken');
    })).toThrow('broken');
    expect(() => eager.scope(async () => {
      eager.run([x], square);
      await Promise.resolve();
    })).toThrow('scope: its body returned a promise');
    expect(() => eager.scope(function* later() {
      yield eager.run([x], square);
    })).toThrow('scope: its body returned a generator');
    expect(eager.live).toBe(1);
  });

  test('leaves no unhandled rejection of an asynchronous body', async () => {
    const { eager } = fixture();
    const unhandled: unknown[] = [];
    const note = (reason: unknown): void => void unhandled.push(reason);
    process.on('unhandledRejection', note);
    expect(() => eager.scope(async () => eager.read(await Promise.resolve(eager.tensor([], [1])))))
      .toThrow('scope: its body returned a promise');
    await new Promise(setImmediate);
    process.off('unhandledRejection', note);
    expect(unhandled).toEqual([]);
  });

  test('may free early, and tensors from outside it stay', () => {
    const { eager } = fixture();
    const x = eager.tensor([2], [1, 2]);
    eager.scope(() => eager.free(eager.run([x], square)));
    expect(Array.from(eager.read(x))).toEqual([1, 2]);
  });
});

describe('refusals', () => {
  test('a tensor of another device names operation, shapes and rule, and leaks nothing', () => {
    const { eager } = fixture();
    const own = eager.tensor([1, 2], [1, 2]);
    const foreign = fixture().eager.tensor([2, 3], [1, 2, 3, 4, 5, 6]);
    expect(() => eager.run([own, foreign], (t, a, b) => t.matmul(t.relu(a), b))).toThrow(
      expect.objectContaining({
        code: 'GPU_DEVICE_MISMATCH',
        message: 'matmul on cpu was given (1, 2) and (2, 3) of another Eager on cpu: a tensor ' +
          'stays with the Eager that made it, whose read(…) gives its numbers',
      }),
    );
    expect(() => eager.run([foreign], (t, a) => t.reduce(t.part(a, 0, [6]), 'sum')))
      .toThrow('reduce on cpu was given (2, 3) of another Eager');
    expect(() => eager.read(foreign)).toThrow('read on cpu was given (2, 3) of another Eager');
    expect(() => eager.free(foreign)).toThrow('free on cpu was given (2, 3) of another Eager');
    expect(eager.live).toBe(1);
  });

  test('use after free, and after close', () => {
    const { eager } = fixture();
    const x = eager.tensor([2, 3], [1, 2, 3, 4, 5, 6]);
    eager.free(x);
    const message = 'the tensor (2, 3) was freed';
    expect(() => eager.read(x)).toThrow(stale(message));
    expect(() => eager.run([x], square)).toThrow(stale(message));
    expect(() => eager.free(x)).toThrow(stale(message));
    const y = eager.tensor([1], [1]);
    eager.close();
    eager.close();
    expect(() => eager.read(y)).toThrow(GPU_STALE);
    expect(eager.live).toBe(0);
  });

  test('close after that of the backend has nothing left to free', () => {
    const arena = createHostArena({ id: 23, sizeBytes: 2 ** 20 });
    const backend = cpu()({ arenas: [arena], allocator: createAllocator({ arena }) });
    const eager = createEager(backend);
    eager.scope(() => {
      eager.run([eager.tensor([1], [1])], square);
      backend.close();
      eager.close();
    });
    eager.close();
    expect(eager.live).toBe(0);
  });

  test('memory that does not suffice leaks nothing', () => {
    const { eager, allocated } = fixture(2 ** 16);
    const x = eager.tensor([2_048], new Float32Array(2_048));
    const before = allocated();
    expect(() => eager.run([x], twelveSquares)).toThrow(
      expect.objectContaining({ code: 'GPU_OUT_OF_MEMORY' }),
    );
    expect(() => eager.tensor([99_999], new Float32Array(99_999))).toThrow('asked of the cpu');
    expect(allocated()).toBe(before);
    expect(eager.live).toBe(1);
  });

  test('numbers that a device does not take leave no tensor', () => {
    const arena = createHostArena({ id: 23, sizeBytes: 2 ** 16 });
    const open = failingDevice(referenceDevice(), [
      { call: 'write', at: 1, code: 'GPU_OUT_OF_MEMORY' },
    ]);
    const components = { arenas: [arena], allocator: createAllocator({ arena }) };
    const eager = createEager(deviceBackend('failing', open)(components));
    expect(() => eager.tensor([1], [1])).toThrow('write 1 was made to fail');
    expect(eager.live).toBe(0);
  });

  test('labels out of range leave no result', () => {
    const { eager } = fixture();
    const [table, at] = [eager.tensor([2, 1], [1, 2]), eager.tensor([1], [5], 'i32')];
    expect(() => eager.run([table, at], (tape, t, i) => tape.gather(t, i))).toThrow('[0, 2)');
    expect(eager.live).toBe(2);
  });

  test('shapes, by name', () => {
    const { eager } = fixture();
    expect(() => eager.tensor([2, 3], [1])).toThrow('tensor: 1 elements for (2, 3)');
    const x = eager.tensor([2], [1, 2]);
    expect(() => eager.run([x], (tape, a) => tape.matmul(a, a))).toThrow('matmul: a is (2)');
    const nothing = (() => undefined) as unknown as typeof square; // of a caller without types
    expect(() => eager.run([x], nothing)).toThrow('run: undefined is returned, needed is a result');
    expect(eager.live).toBe(1);
  });
});

const GPU_STALE = expect.objectContaining({ code: 'GPU_STALE_SLOT' }) as Error;

test('a scope finds a tensor at the end of a long list', () => {
  const { eager } = fixture();
  let kept: EagerTensor | undefined;
  eager.scope(() => {
    kept = eager.tensor([1], [7]);
    return Array.from({ length: 50_000 }).reduce((next) => ({ next }), kept);
  });
  expect([...eager.read(kept as EagerTensor)]).toEqual([7]);
});

test('elements in lists of rows are refused, and take no memory', () => {
  const { eager, allocated } = fixture();
  expect(() => eager.tensor([2], [[1], [2]] as never))
    .toThrow('tensor: an element is a list, needed is a number');
  expect(allocated()).toBe(0);
});

test('an async function that is refused by run does not end the process later', async () => {
  const { eager } = fixture();
  const unhandled = vi.fn<() => void>();
  process.once('unhandledRejection', unhandled);
  const failure = new Error('after an await');
  const record = (): Promise<never> => Promise.reject(failure);
  expect(() => eager.run([], record as never)).toThrow('run: its function returned a promise');
  await new Promise(setImmediate);
  process.off('unhandledRejection', unhandled);
  expect(unhandled).not.toHaveBeenCalled();
});
