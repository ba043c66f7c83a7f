/** The training script of train/gpt2-124m. `?steps=N&size=S` of its URL are as in chargpt.ts. */
import { gpt2Definition } from './gpt2-definition.js';

const { searchParams } = new URL(import.meta.url);

export const training = gpt2Definition(
  searchParams.get('size') === 'small' ? 'small' : 'full',
  Number(searchParams.get('steps')),
  process.env['GANGLION_BENCH_TOKENS'],
);
