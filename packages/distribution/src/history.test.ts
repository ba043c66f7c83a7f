import { expect, it } from 'vitest';
import { History } from './history.js';
import type { Packed } from './packed.js';
import { commandAt, endOf, pack } from './packed.js';

const packed = (...texts: readonly string[]): Packed => ({
  count: texts.length,
  bytes: Buffer.concat(texts.map((text) => pack(Buffer.from(text)).bytes)),
});

function textsOf({ bytes }: Packed): readonly string[] {
  const texts: string[] = [];
  for (let at = 0; at < bytes.length; at = endOf(bytes, at)) {
    texts.push(Buffer.from(commandAt(bytes, at)).toString());
  }
  return texts;
}

async function read(history: History, from: number): Promise<readonly string[]> {
  const found: string[] = [];
  history.end();
  for await (const { index, command } of history.readFrom(from)) {
    found.push(`${index}:${Buffer.from(command).toString()}`);
  }
  return found;
}

it('commands that came together are dropped and read one by one', async () => {
  const history = new History({ retainedMax: 4, retainedBytesMax: 100 });
  expect(history.appendAll(packed('a', 'bb', 'ccc'))).toBe(3);
  expect(history.appendAll(packed())).toBe(3);
  expect(history.append(Buffer.from('d'))).toBe(4);
  expect(history.appendAll(packed('e', 'f'))).toBe(6);
  expect(history.firstIndex).toBe(3);
  expect(history.retained().map(textsOf)).toEqual([['ccc'], ['d'], ['e', 'f']]);
  const other = new History({ retainedMax: 4, retainedBytesMax: 100 });
  other.replace(history.length, history.retained());
  other.append(Buffer.from('g'));
  expect(await read(other, 4)).toEqual(['4:d', '5:e', '6:f', '7:g']);
  expect(await read(history, 6)).toEqual(['6:f']);
  await expect(read(history, 2)).rejects.toMatchObject({ code: 'DISTRIBUTION_COMPACTED' });
});

it('no more bytes are retained than the limit, without the lengths of commands', () => {
  const history = new History({ retainedMax: 9, retainedBytesMax: 5 });
  history.appendAll(packed('aa', 'bb', 'c'));
  expect(history.firstIndex).toBe(1);
  history.append(Buffer.from('d'));
  expect(history.retained().map(textsOf)).toEqual([['bb', 'c'], ['d']]);
});

it('a reader that waits misses nothing of a burst; one that has had its turn may', async () => {
  const history = new History({ retainedMax: 2, retainedBytesMax: 100 });
  const reader = history.readFrom(1);
  const next = async (): Promise<string> =>
    Buffer.from((await reader.next()).value?.command ?? []).toString();
  const first = next();
  for (const texts of [['a', 'b'], ['c'], ['d', 'e', 'f']]) history.appendAll(packed(...texts));
  expect(history.firstIndex).toBe(5);
  const found = [await first];
  history.appendAll(packed('g', 'h', 'i'));
  while (found.length < 6) found.push(await next());
  expect(found.join('')).toBe('abcdef');
  await expect(next()).rejects.toMatchObject({ code: 'DISTRIBUTION_COMPACTED' });
});

it.each([[2, 'b'], [3, 'c']])('so does one that waits ahead, for %i', async (index, text) => {
  const history = new History({ retainedMax: 2, retainedBytesMax: 100 });
  const next = history.readFrom(index).next();
  for (const texts of [['a', 'b'], ['c'], ['d', 'e', 'f']]) history.appendAll(packed(...texts));
  expect((await next).value).toEqual({ index, command: new TextEncoder().encode(text) });
});

it('small commands do not keep the buffers that they came in', () => {
  const history = new History({ retainedMax: 100, retainedBytesMax: 100 });
  for (let n = 0; n < 50; n += 1) {
    const traffic = new Uint8Array(65_536);
    traffic.set(packed('a').bytes);
    history.appendAll({ count: 1, bytes: traffic.subarray(0, 5) });
  }
  expect(history.retained().flatMap(textsOf)).toEqual(Array(50).fill('a'));
  expect(new Set(history.retained().map(({ bytes }) => bytes.buffer)).size).toBe(1);
});
