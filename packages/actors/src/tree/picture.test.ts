import { expect, test } from 'vitest';
import { idLow } from '../actor-id.js';
import { supervisor } from '../supervisor-spec.js';
import { TreePicture } from './picture.js';

test('a tree that has ended is shown until another supervisor has its block', () => {
  const picture = new TreePicture();
  const spec = supervisor({ children: [] });
  const start = (id: string, index: number, generation: number): readonly string[] => {
    const words = { low: idLow(index, generation), high: 0 };
    const parent = { low: 0, high: 0 };
    picture.apply({ kind: 'placed', parent, id, subject: 'supervisor', words });
    picture.show(words, spec);
    return picture.roots.map((root) => root.id);
  };
  start('a', 1, 0);
  expect(start('b', 2, 0)).toEqual(['a', 'b']);
  expect(start('c', 1, 1)).toEqual(['b', 'c']);
  expect(start('b', 3, 0)).toEqual(['c', 'b']);
  expect(start('d', 2, 1)).toEqual(['c', 'b', 'd']);
});
