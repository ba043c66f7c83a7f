import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';

import { expect, it } from 'vitest';

import { textOf } from './errors.js';

const read = (path: string): Promise<string> => readFile(new URL(path, import.meta.url), 'utf8');

function codes(text: string): string[] {
  return [...text.matchAll(/[|] ['`](RUNTIME_[A-Z_]+)['`]/g)].map(([, code = '']) => code);
}

it('the README describes exactly the codes that there are', async () => {
  const [source, readme] = await Promise.all([read('errors.ts'), read('../README.md')]);
  expect(codes(source)).toHaveLength(21);
  expect(codes(readme)).toEqual(codes(source));
});

it('the text of a failure within `using` is that of the body, and then of the disposal', () => {
  const text = 'cannot read; then, at a disposal: cannot close';
  assert.throws(() => {
    using opened = new DisposableStack();
    for (let n = 0; n < 9; n++) opened.defer(() => assert.fail('cannot close'));
    throw new Error('cannot read');
  }, (thrown) => textOf(thrown) === text);
});

it('that of several errors names the first four, unless it has a message', () => {
  const errors = ['a', 'b', 'c', 'd', 'e'].map((text) => new Error(text));
  expect(textOf(new AggregateError(errors))).toBe('a; b; c; d');
  expect(textOf(new AggregateError(errors.slice(3), 'none came'))).toBe('none came');
});

it('that of an error within itself ends', () => {
  const error = new SuppressedError(Object.create(null), undefined, 'again');
  error.suppressed = error;
  expect(textOf(error)).toBe('again; then, at a disposal: something without a text was thrown');
});
