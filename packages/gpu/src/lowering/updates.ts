import type { Op } from '../contract.js';
import type { KernelBuilder, Value } from '../kernel/builder.js';
import { runElementKernel } from './element-kernel.js';
import type { Lowering } from './step.js';

/** Steps of optimisers: each element alone, in the order of operations that the contract states. */

const REAL = { type: 'f32' } as const;
const WRITTEN = { type: 'f32', access: 'write' } as const;

export function lowerUpdate(to: Lowering, op: Op & { kind: 'sgd' | 'adamw' }): void {
  if (op.kind === 'sgd') runSgd(to, op);
  else runAdamw(to, op);
}

function flush(k: KernelBuilder, state: Value<'f32'>): Value<'f32'> {
  return k.select(k.less(k.absolute(state), 2 ** -126), k.constant('f32', 0), state);
}

function runSgd(to: Lowering, { kind: name, ...values }: Op & { kind: 'sgd' }): void {
  const buffers = {
    parameter: REAL, gradient: REAL, velocity: REAL, hyper: REAL,
    nextParameter: WRITTEN, nextVelocity: WRITTEN,
  };
  const numbers = { count: to.countOf(values.parameter) };
  const options = { name, buffers, uniforms: { count: 'u32' }, values, numbers } as const;
  runElementKernel(to, options, (k, { buffers: of }, i) => {
    const hyper = (at: number) => k.load(of.hyper, at);
    const p = k.load(of.parameter, i);
    const carried = k.add(k.multiply(hyper(1), k.load(of.velocity, i)), k.load(of.gradient, i));
    const v = flush(k, k.add(carried, k.multiply(hyper(2), p)));
    k.store(of.nextVelocity, i, v);
    k.store(of.nextParameter, i, k.subtract(p, k.multiply(hyper(0), v)));
  });
}

function runAdamw(to: Lowering, { kind: name, ...values }: Op & { kind: 'adamw' }): void {
  const buffers = {
    parameter: REAL, gradient: REAL, first: REAL, second: REAL, hyper: REAL,
    nextParameter: WRITTEN, nextFirst: WRITTEN, nextSecond: WRITTEN,
  };
  const numbers = { count: to.countOf(values.parameter) };
  const options = { name, buffers, uniforms: { count: 'u32' }, values, numbers } as const;
  runElementKernel(to, options, (k, { buffers: of }, i) => {
    const hyper = (at: number) => k.load(of.hyper, at);
    const [learningRate, beta1, beta2] = [hyper(0), hyper(1), hyper(2)];
    const [p, g] = [k.load(of.parameter, i), k.load(of.gradient, i)];
    const m = flush(k, k.add(
      k.multiply(beta1, k.load(of.first, i)),
      k.multiply(k.subtract(1, beta1), g),
    ));
    const squares = k.add(
      k.multiply(beta2, k.load(of.second, i)),
      k.multiply(k.multiply(k.subtract(1, beta2), g), g),
    );
    const v = k.select(k.equal(m, 0), flush(k, squares), squares);
    const root = k.add(k.multiply(k.squareRoot(v), hyper(6)), hyper(3));
    const step = k.divide(k.multiply(m, hyper(5)), root);
    const decayed = k.subtract(p, k.multiply(k.multiply(learningRate, hyper(4)), p));
    k.store(of.nextFirst, i, m);
    k.store(of.nextSecond, i, v);
    k.store(of.nextParameter, i, k.subtract(decayed, k.multiply(learningRate, step)));
  });
}
