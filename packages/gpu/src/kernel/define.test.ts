import { describe, expect, expectTypeOf, it } from 'vitest';
import type { Instruction } from '../contract/kernel.js';
import { GpuError } from '../errors.js';
import type { KernelBuilder, MemoryOf, Value, Variable } from './builder.js';
import { defineKernel } from './define.js';

/** What a function writes down. */
function written(build: (k: KernelBuilder) => void): readonly Instruction[] {
  return defineKernel({ name: 'k', workgroup: [4], buffers: {} }, build).body;
}

describe('defineKernel', () => {
  it('KERNELS-K3: gives plain data', () => {
    const kernel = defineKernel({
      name: 'scale',
      workgroup: [64],
      buffers: { x: { type: 'f32' }, out: { type: 'f32', access: 'write' } },
      uniforms: { factor: 'f32' },
      shared: { tile: { type: 'i32', length: 3 } },
    }, (k, { buffers: { x, out }, uniforms: { factor } }) => {
      const at = k.place();
      k.store(out, at, k.multiply(k.load(x, at), factor));
    });
    expect(kernel).toEqual({
      name: 'scale',
      workgroup: [64, 1, 1],
      memories: [
        { space: 'device', name: 'x', type: 'f32', access: 'read' },
        { space: 'device', name: 'out', type: 'f32', access: 'write' },
        { space: 'workgroup', name: 'tile', type: 'i32', length: 3 },
      ],
      uniforms: [{ name: 'factor', type: 'f32' }],
      body: [
        { kind: 'uniform', result: 0, index: 0 },
        { kind: 'place', result: 1, of: 'group', axis: 0 },
        { kind: 'constant', result: 2, type: 'u32', value: 64 },
        { kind: 'multiply', result: 3, of: [1, 2] },
        { kind: 'place', result: 4, of: 'item', axis: 0 },
        { kind: 'add', result: 5, of: [3, 4] },
        { kind: 'load', result: 6, memory: 0, index: 5 },
        { kind: 'multiply', result: 7, of: [6, 0] },
        { kind: 'store', memory: 1, index: 5, value: 7 },
      ],
    });
    expect(JSON.parse(JSON.stringify(kernel))).toEqual(kernel);
  });

  it('writes blocks inside each other, and numbers their values in the order of the text', () => {
    const body = written((k) => {
      const sum = k.variable(k.constant('u32', 0));
      k.loop({ from: 1, to: 9, step: 2 }, (i) => {
        k.when(k.less(i, k.item()), () => k.set(sum, i), () => k.set(sum, 7));
      });
      k.get(sum);
    });
    expect(body.slice(1)).toEqual([
      { kind: 'variable', result: 1, initial: 0 },
      { kind: 'constant', result: 2, type: 'u32', value: 1 },
      { kind: 'constant', result: 3, type: 'u32', value: 9 },
      { kind: 'constant', result: 4, type: 'u32', value: 2 },
      {
        kind: 'loop', result: 5, from: 2, to: 3, step: 4, body: [
          { kind: 'place', result: 6, of: 'item', axis: 0 },
          { kind: 'less', result: 7, of: [5, 6] },
          {
            kind: 'if',
            condition: 7,
            // oxlint-disable-next-line unicorn/no-thenable -- the field is a list
            then: [{ kind: 'set', variable: 1, value: 5 }],
            otherwise: [
              { kind: 'constant', result: 8, type: 'u32', value: 7 },
              { kind: 'set', variable: 1, value: 8 },
            ],
          },
        ],
      },
      { kind: 'get', result: 9, variable: 1 },
    ]);
  });

  it('has every f32 as a constant: what JSON has not, by its bits', () => {
    const bits = [[-0, 0x8000_0000], [Infinity, 0x7f80_0000], [-Infinity, 0xff80_0000],
      [Number.NaN, 0x7fc0_0000], [1e39, 0x7f80_0000]] as const;
    for (const [value, word] of bits) {
      expect(written((k) => k.constant('f32', value))).toEqual([
        { kind: 'constant', result: 0, type: 'u32', value: word },
        { kind: 'bits', result: 1, type: 'f32', of: [0] },
      ]);
    }
    expect(written((k) => k.constant('f32', 0.1)))
      .toEqual([{ kind: 'constant', result: 0, type: 'f32', value: Math.fround(0.1) }]);
  });

  it('takes a plain number or boolean for a constant of the other operand\'s type', () => {
    const body = written((k) => {
      k.subtract(1, k.constant('i32', -2));
      k.select(k.constant('bool', true), k.constant('f32', 1), 0.5);
      k.xor(k.constant('bool', false), true);
    });
    const constants = body.flatMap((instruction) =>
      instruction.kind === 'constant' ? [[instruction.type, instruction.value]] : []);
    expect(constants).toEqual([
      ['i32', -2], ['i32', 1], ['bool', 1], ['f32', 1], ['f32', 0.5], ['bool', 0], ['bool', 1],
    ]);
  });

  it('refuses two plain numbers, a number that its type has not, and what checkKernel does', () => {
    // @ts-expect-error -- neither number has a type
    expect(() => written((k) => k.add(1, 2))).toThrow(new GpuError('GPU_KERNEL_INVALID',
      '1 and 2 have no type: one of two operands is a value'));
    expect(() => written((k) => k.add(k.item(), -1))).toThrow(new GpuError('GPU_KERNEL_INVALID',
      'kernel k, constant after 1 values: u32 has no -1'));
    expect(() => written((k) => k.when(k.less(k.item(), 2), () => k.barrier())))
      .toThrow('kernel k, barrier after 3 values: not every work-item');
  });

  it('refuses a value that left its block', () => {
    expect(() => written((k) => {
      let inner: Value<'u32'> | undefined;
      k.loop({ to: 2 }, (i) => {
        inner = i;
      });
      if (inner !== undefined) k.add(inner, 1);
    })).toThrow('there is no value 3 here');
  });
});

describe('types of a kernel', () => {
  it('are those of its options', () => {
    defineKernel({
      name: 'k',
      workgroup: [4, 2],
      buffers: { x: { type: 'f32' }, labels: { type: 'i32', access: 'readWrite' } },
      uniforms: { n: 'u32' },
      shared: { tile: { type: 'f32', length: 4 } },
    }, (k, { buffers, uniforms, shared }) => {
      expectTypeOf(buffers.x).toEqualTypeOf<MemoryOf<'f32'>>();
      expectTypeOf(buffers.labels).toEqualTypeOf<MemoryOf<'i32'>>();
      expectTypeOf(uniforms.n).toEqualTypeOf<Value<'u32'>>();
      expectTypeOf(shared.tile).toEqualTypeOf<MemoryOf<'f32'>>();
      const loaded = k.load(buffers.x, uniforms.n);
      expectTypeOf(loaded).toEqualTypeOf<Value<'f32'>>();
      expectTypeOf(k.add(loaded, 1)).toEqualTypeOf<Value<'f32'>>();
      expectTypeOf(k.add(1, loaded)).toEqualTypeOf<Value<'f32'>>();
      expectTypeOf(k.less(loaded, 0)).toEqualTypeOf<Value<'bool'>>();
      expectTypeOf(k.select(k.less(loaded, 0), loaded, 0)).toEqualTypeOf<Value<'f32'>>();
      expectTypeOf(k.and(k.less(loaded, 0), true)).toEqualTypeOf<Value<'bool'>>();
      expectTypeOf(k.convert('i32', loaded)).toEqualTypeOf<Value<'i32'>>();
      expectTypeOf(k.variable(loaded)).toEqualTypeOf<Variable<'f32'>>();
    });
  });

  it('keep apart what has unlike types', () => {
    const mixes: readonly ((k: KernelBuilder) => void)[] = [
      // @ts-expect-error -- f32 and u32
      (k) => k.add(k.constant('f32', 1), k.item()),
      // @ts-expect-error -- remainders are of integers
      (k) => k.remainder(k.constant('f32', 1), 1),
      // @ts-expect-error -- multiplyHigh is of u32
      (k) => k.multiplyHigh(k.constant('i32', 1), 1),
      // @ts-expect-error -- a condition is a bool
      (k) => k.when(k.item(), () => {}),
      // @ts-expect-error -- an index is u32
      (k) => k.loop({ to: k.constant('i32', 1) }, () => {}),
      // @ts-expect-error -- squareRoot is of f32
      (k) => k.squareRoot(k.item()),
      // @ts-expect-error -- a bool has no order
      (k) => k.less(k.constant('bool', true), true),
    ];
    for (const mix of mixes) expect(() => written(mix)).toThrow(GpuError);
  });

  it('say which memory there is', () => {
    const options = { name: 'k', workgroup: [1], buffers: { x: { type: 'f32' } } } as const;
    // @ts-expect-error -- it has no buffer y
    expect(() => defineKernel(options, (k, { buffers }) => k.load(buffers.y, 0)))
      .toThrow(TypeError);
    // @ts-expect-error -- x has f32
    expect(() => defineKernel(options, (k, { buffers }) => k.store(buffers.x, 0, k.item())))
      .toThrow(GpuError);
  });
});

it('an operand that is missing is refused, and is no NaN', () => {
  expect(() => written((k) => k.add(k.constant('f32', 1), undefined as never)))
    .toThrow('undefined is no value, number or boolean');
});

it('a loop that would never end is refused', () => {
  expect(() => written((k) => k.loop({ to: 2, step: 0 }, () => {}))).toThrow('its step is 0');
});

it('an access that there is not is refused', () => {
  const buffers = { x: { type: 'f32', access: 'rw' as never } } as const;
  expect(() => defineKernel({ name: 'k', workgroup: [1], buffers }, () => {}))
    .toThrow('x has access rw, not read, write, readWrite');
});
