import { assert, expect, test } from 'vitest';
import { layoutsOf } from './layout.js';
import { elementCount } from './shape.js';
import { createTape } from './tape.js';
import { Draws } from './testing/draws.js';
import type { View } from './view.js';

function placesOf({ offset, sizes, strides }: View): number[] {
  return sizes.reduce((places, size, axis) => places.flatMap((place) =>
    Array.from({ length: size }, (_, i) => place + i * (strides[axis] ?? 0))), [offset]);
}

/** Any that lies within so many elements: also backwards, askew and overlapping itself. */
function viewWithin(count: number, draws: Draws): View {
  const sizes = Array.from({ length: 1 + draws.below(3) }, () => draws.of([1, 2, 3, 4, 6]));
  const strides = sizes.map(() => draws.below(13) - 4);
  const places = placesOf({ offset: 0, sizes, strides });
  const [first, last] = [Math.min(...places), Math.max(...places)];
  if (last - first >= count) return viewWithin(count, draws);
  return { offset: draws.below(count - last + first) - first, sizes, strides };
}

test('the layout of a view of a view has the elements of one after the other', () => {
  const draws = new Draws(1);
  const counts = { joined: 0, split: 0, apart: 0 };
  for (let round = 0; round < 3_000; round += 1) {
    const tape = createTape();
    const source = tape.input([1, 100]);
    const inner = viewWithin(100, draws);
    const outer = viewWithin(elementCount(inner.sizes), draws);
    const { id } = tape.view(tape.view(source, inner), outer);
    const layout = layoutsOf(tape.program())(id);
    assert(layout !== undefined);
    const [isJoined, through] = [layout.of === source.id, placesOf(inner)];
    expect(placesOf(layout), `round ${round}`)
      .toEqual(placesOf(outer).map((place) => (isJoined ? through[place] : place)));
    if (!isJoined) counts.apart += 1;
    else counts[layout.sizes.length > outer.sizes.length ? 'split' : 'joined'] += 1;
  }
  expect(Math.min(...Object.values(counts))).toBeGreaterThan(0);
});
