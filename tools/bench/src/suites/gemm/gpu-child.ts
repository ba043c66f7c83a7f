/** Ganglion's side of gpu-cases.ts. Arguments: columns of the matrices, products of a sample. */
import { bf16Bytes, periodic } from '../../child/bf16.js';
import { resultOn, serveOnGpu, upload } from '../../child/gpu.js';
import { bf16Product } from './gpu-cases.js';
import { ERROR_LIMIT, verifyProduct } from './verify.js';

const [n = 0, products = 0] = process.argv.slice(2).map(Number);

await serveOnGpu<number>((backend) => {
  const [a, b, c] = [periodic(1, n * n), periodic(2, n * n), resultOn(backend, n * n)];
  const slots = [upload(backend, bf16Bytes(a)), upload(backend, bf16Bytes(b)), c.slot];
  const product = backend.compile(bf16Product(n));
  return {
    prepare: c.spoil,
    run() {
      for (let i = 0; i < products; i++) backend.launch(product, slots);
      backend.synchronize();
      return Promise.resolve(products);
    },
    judge(completed) {
      const { sum, error } = verifyProduct(a, b, c.read(), { m: n, n });
      const check = `sum ${sum.toFixed(3)} error ${error.toExponential(1)}`;
      return error <= ERROR_LIMIT ? { completed, check } : { refused: `wrong product: ${check}` };
    },
  };
});
