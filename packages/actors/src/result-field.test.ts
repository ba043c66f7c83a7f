import { expect, test } from 'vitest';
import { i32, u32, u8 } from './kinds.js';
import { checkedResult } from './result-field.js';
import { steppedSystem } from './testing/stepped.js';

test('ACTORS_FIELD_INVALID: a result that no integer operation takes', () => {
  const { main } = steppedSystem({ behaviours: [], workers: 1 });
  for (const kind of [u8, i32, u32]) {
    for (const result of [1n, Symbol('x'), Object.create(null)]) {
      expect(() => checkedResult(main, kind, result, 'get'))
        .toThrow(expect.objectContaining({ code: 'ACTORS_FIELD_INVALID' }));
    }
  }
});
