import type { ElementType } from '../../contract/kernel.js';
import type { KernelBuilder, MemoryOf, Value } from '../../kernel/builder.js';
import { defineKernel } from '../../kernel/define.js';
import type { DeviceCase, Trial } from './trial.js';
import { assertSame, deviceCase, runEach } from './trial.js';

/** Constants, blocks, variables, workgroup memory and barriers (KERNELS-K2). */

const count = Array.from({ length: 100 }, (_, i) => i);

/** A case that compares a function of u32 with the same one in TypeScript, for 0 to 99. */
function ofCount(
  name: string,
  build: (k: KernelBuilder, x: Value<'u32'>) => Value<'u32'>,
  expected: (x: number) => number,
): DeviceCase {
  return deviceCase(`KERNELS-K2: ${name}`, (trial) => {
    assertSame(runEach(trial, ['u32', 'u32'], [count], build), count.map(expected));
  });
}

/** The indices of a loop. */
function range(from: number, to: number, step = 1): number[] {
  return Array.from({ length: Math.max(0, Math.ceil((to - from) / step)) }, (_, i) =>
    from + i * step);
}

function sumOf(numbers: readonly number[], each: (i: number) => number = (i) => i): number {
  return numbers.reduce((sum, i) => sum + each(i), 0);
}

const blocks: readonly DeviceCase[] = [
  ofCount('a loop of each work-item\'s own length', (k, x) => {
    const sum = k.variable(k.constant('u32', 0));
    k.loop({ from: k.divide(x, 2), to: x, step: k.add(k.remainder(x, 3), 1) }, (i) =>
      k.set(sum, k.add(k.get(sum), i)));
    return k.get(sum);
  }, (x) => sumOf(range(Math.floor(x / 2), x, (x % 3) + 1))),
  ofCount('loops within loops', (k, x) => {
    const sum = k.variable(k.constant('u32', 0));
    k.loop({ to: k.remainder(x, 7) }, (i) => {
      k.loop({ from: i, to: 9, step: 2 }, (j) =>
        k.set(sum, k.add(k.get(sum), k.multiply(k.add(i, x), j))));
    });
    return k.get(sum);
  }, (x) => sumOf(range(0, x % 7), (i) => sumOf(range(i, 9, 2), (j) => (i + x) * j))),
  ofCount('a loop that ends at the last u32', (k, x) => {
    const sum = k.variable(x);
    k.loop({ from: 2 ** 32 - 4, to: 2 ** 32 - 1 }, () => k.set(sum, k.add(k.get(sum), 1)));
    return k.get(sum);
  }, (x) => x + 3),
  ofCount('a loop that never begins', (k, x) => {
    const sum = k.variable(x);
    k.loop({ from: k.add(x, 1), to: x }, () => k.set(sum, 0));
    return k.get(sum);
  }, (x) => x),
  ofCount('conditions within conditions', (k, x) => {
    const result = k.variable(k.constant('u32', 7));
    const small = k.less(x, 50);
    k.when(k.equal(k.remainder(x, 2), 0), () => {
      k.when(small, () => k.set(result, x), () => {
        k.when(k.less(x, 75), () => k.set(result, k.add(x, 1_000)));
      });
    }, () => {
      k.when(small, () => {}, () => k.set(result, k.multiply(k.get(result), x)));
    });
    return k.get(result);
  }, (x) => {
    if (x % 2 === 0) return x < 50 ? x : x < 75 ? x + 1_000 : 7;
    return x < 50 ? 7 : 7 * x;
  }),
  ofCount('a condition in a loop', (k, x) => {
    const longest = k.variable(k.constant('u32', 0));
    k.loop({ to: x }, (i) => {
      const square = k.multiply(i, i);
      k.when(k.lessOrEqual(square, x), () => k.set(longest, i));
    });
    return k.get(longest);
  }, (x) => Math.max(0, ...range(0, x).filter((i) => i * i <= x))),
  ofCount('a variable that is made anew in each turn', (k, x) => {
    const all = k.variable(k.constant('u32', 0));
    k.loop({ to: 5 }, (i) => {
      const own = k.variable(i);
      k.when(k.less(i, x), () => k.set(own, k.add(k.get(own), 10)));
      k.set(all, k.add(k.get(all), k.get(own)));
    });
    return k.get(all);
  }, (x) => 10 + 10 * Math.min(x, 5)),
  ofCount('what get gave stays when the variable changes', (k, x) => {
    const changing = k.variable(x);
    const before = k.get(changing);
    k.set(changing, k.add(before, 5));
    return k.add(k.multiply(before, 100), k.get(changing));
  }, (x) => 100 * x + x + 5),
  ofCount('a variable that is a bool', (k, x) => {
    const isFound = k.variable(k.constant('bool', false));
    k.loop({ to: 12 }, (i) => k.when(k.equal(k.multiply(i, 7), x), () => k.set(isFound, true)));
    return k.select(k.get(isFound), x, 0);
  }, (x) => (x < 84 && x % 7 === 0 ? x : 0)),
];

const CONSTANTS = {
  f32: [0, -0, 1, -1.5, Math.fround(0.1), 2 ** -149, -(2 ** -126), (2 - 2 ** -23) * 2 ** 127, 1e10,
    Math.fround(1e-10), 16_777_216, Infinity, -Infinity, Number.NaN],
  i32: [0, -1, 2 ** 31 - 1, -(2 ** 31), -(2 ** 31) + 1],
  u32: [0, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1],
} as const;

const constants = (['f32', 'i32', 'u32'] as const).map((type: ElementType): DeviceCase =>
  deviceCase(`KERNELS-K5: constants of ${type}`, (trial) => {
    const numbers: readonly number[] = CONSTANTS[type];
    const kernel = defineKernel({
      name: 'constants', workgroup: [1], buffers: { out: { type, access: 'write' } },
    }, (k, { buffers: { out } }) => {
      numbers.forEach((number, at) => k.store(out, at, k.constant(type, number)));
    });
    const out = trial.buffer('u32', numbers.map(() => 5));
    trial.run(kernel, [out]);
    assertSame(trial.read(out, type, numbers.length), numbers);
  }));

const wholeZero = deviceCase('KERNELS-K5: an integer that is given as −0 is 0', (trial) => {
  const kernel = defineKernel({
    name: 'zeros',
    workgroup: [1],
    buffers: { out: { type: 'f32', access: 'write' } },
    uniforms: { given: 'i32' },
  }, (k, { buffers: { out }, uniforms: { given } }) => {
    k.store(out, 0, k.convert('f32', k.constant('i32', -0)));
    k.store(out, 1, k.convert('f32', given));
  });
  const out = trial.buffer('f32', [5, 5]);
  trial.run(kernel, [out], { uniforms: [-0] });
  assertSame(trial.read(out, 'f32', 2), [0, 0]);
});

/** Runs `groups` groups of 32 on 32 numbers each, and gives what they leave. */
function runGroups(
  trial: Trial,
  groups: number,
  build: (k: KernelBuilder, x: MemoryOf<'u32'>, tile: MemoryOf<'u32'>, of: Value<'u32'>) => void,
): ArrayLike<number> {
  const kernel = defineKernel({
    name: 'grouped',
    workgroup: [32],
    buffers: { x: { type: 'u32', access: 'readWrite' } },
    uniforms: { of: 'u32' },
    shared: { tile: { type: 'u32', length: 64 } },
  }, (k, { buffers: { x }, shared: { tile }, uniforms: { of } }) => build(k, x, tile, of));
  const numbers = Array.from({ length: 32 * groups }, (_, i) => i);
  const x = trial.buffer('u32', numbers);
  trial.run(kernel, [x], { groups: [groups, 1, 1], uniforms: [32] });
  return trial.read(x, 'u32', numbers.length);
}

const expectedOf = (groups: number, each: (item: number, group: number) => number): number[] =>
  Array.from({ length: 32 * groups }, (_, i) => each(i % 32, Math.floor(i / 32)));

const barriers: readonly DeviceCase[] = [
  deviceCase('KERNELS-K2: work-items exchange numbers over a barrier', (trial) => {
    const found = runGroups(trial, 5, (k, x, tile) => {
      k.store(tile, k.item(), k.load(x, k.place()));
      k.barrier();
      k.store(x, k.place(), k.load(tile, k.subtract(31, k.item())));
    });
    assertSame(found, expectedOf(5, (item, group) => 32 * group + 31 - item));
  }),
  deviceCase('KERNELS-K2: a tree of sums, with a barrier in each turn of a loop', (trial) => {
    const found = runGroups(trial, 7, (k, x, tile, of) => {
      const item = k.item();
      k.store(tile, item, k.load(x, k.place()));
      k.barrier();
      k.loop({ to: 5 }, (turn) => {
        const width = k.shiftRight(of, k.add(turn, 1));
        k.when(k.less(item, width), () => {
          k.store(tile, item, k.add(k.load(tile, item), k.load(tile, k.add(item, width))));
        });
        k.barrier();
      });
      k.store(x, k.place(), k.load(tile, 0));
    });
    assertSame(found, expectedOf(7, (_, group) => 32 * 32 * group + 31 * 16));
  }),
  deviceCase('KERNELS-K2: workgroup memory is used again after a barrier', (trial) => {
    const found = runGroups(trial, 3, (k, x, tile, of) => {
      const sum = k.variable(k.constant('u32', 0));
      k.loop({ to: of, step: 8 }, (from) => {
        k.when(k.less(k.item(), 8), () => {
          const at = k.add(k.multiply(k.group(), 32), k.add(from, k.item()));
          k.store(tile, k.item(), k.load(x, at));
        });
        k.barrier();
        k.loop({ to: 8 }, (i) => k.set(sum, k.add(k.get(sum), k.load(tile, i))));
        k.barrier();
      });
      k.store(x, k.place(), k.add(k.get(sum), k.item()));
    });
    assertSame(found, expectedOf(3, (item, group) => 32 * 32 * group + 31 * 16 + item));
  }),
  deviceCase('KERNELS-K2: a barrier orders device memory within a group', (trial) => {
    const found = runGroups(trial, 4, (k, x) => {
      const [item, first] = [k.item(), k.multiply(k.group(), 32)];
      k.loop({ to: 3 }, () => {
        const next = k.load(x, k.add(first, k.and(k.add(item, 1), 31)));
        k.barrier();
        k.store(x, k.place(), next);
        k.barrier();
      });
    });
    assertSame(found, expectedOf(4, (item, group) => 32 * group + ((item + 3) % 32)));
  }),
  deviceCase('KERNELS-K2: device memory is read anew after another work-item\'s store', (trial) => {
    const found = runGroups(trial, 1, (k, x) => {
      const before = k.load(x, 7);
      k.barrier();
      k.when(k.equal(k.item(), 3), () => k.store(x, 7, 50));
      k.barrier();
      const after = k.load(x, 7);
      k.barrier();
      k.store(x, k.item(), k.add(before, after));
    });
    assertSame(found, expectedOf(1, () => 57));
  }),
  deviceCase('KERNELS-K2: a barrier in a condition that is the group\'s', (trial) => {
    const found = runGroups(trial, 4, (k, x, tile) => {
      k.when(k.equal(k.and(k.group(), 1), 1), () => {
        k.store(tile, k.item(), k.load(x, k.place()));
        k.barrier();
        k.store(x, k.place(), k.load(tile, k.xor(k.item(), 1)));
      });
    });
    assertSame(found, expectedOf(4, (item, group) =>
      32 * group + (group % 2 === 1 ? item ^ 1 : item)));
  }),
];

const names: readonly DeviceCase[] = ['main', 'kernel', 'float', 'barrier', 'void'].map((name) =>
  deviceCase(`KERNELS-K3: ${name} is a name like any other`, (trial) => {
    const kernel = defineKernel({
      name,
      workgroup: [1],
      buffers: { int: { type: 'u32', access: 'write' } },
      uniforms: { global: 'u32' },
      shared: { if: { type: 'u32', length: 1 } },
    }, (k, { buffers: { int }, uniforms: { global }, shared: { if: tile } }) => {
      k.store(tile, 0, global);
      k.store(int, 0, k.load(tile, 0));
    });
    const out = trial.buffer('u32', [0]);
    trial.run(kernel, [out], { uniforms: [3] });
    assertSame(trial.read(out, 'u32', 1), [3]);
  }));

export const controlCases: readonly DeviceCase[] = Object.freeze([
  ...constants, wholeZero, ...blocks, ...barriers, ...names,
]);
