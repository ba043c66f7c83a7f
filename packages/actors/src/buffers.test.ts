import { describe, expect, test } from 'vitest';
import { indexOfId } from './actor-id.js';
import { actor } from './behaviour.js';
import type { BufferKeeper } from './contract/buffers.js';
import { settled } from './fixtures/near-node.js';
import { filled, inUse, Scale, Shelf, sumOf } from './fixtures/porters.js';
import { buffer, reply } from './kinds.js';
import { ZeroCopyPayload } from './layouts.js';
import { steppedSystem } from './testing/stepped.js';
import type { SteppedOptions, SteppedSystem } from './testing/stepped.js';
import { blockIn } from './value-message.js';

const coded = (code: string): Error => expect.objectContaining({ code });

const Careless = actor(import.meta.url, 'Careless', {
  state: {},
  mailbox: 'dropNewest',
  messages: { take: { block: buffer }, later: { block: buffer }, make: {} },
  receive: {
    take: () => undefined,
    later: (self, { block }) => void self.after(1, self.ref).take({ block }),
    make: (self) => void (self as object as BufferKeeper).allocate(1),
  },
});

async function stage(options: Partial<SteppedOptions> = {}) {
  const system = steppedSystem({ behaviours: [Scale, Shelf, Careless], ...options });
  const [near, far] = [system.spawn(0, Scale), system.spawn(1, Scale)];
  const shelf = system.spawn(0, Shelf);
  await system.settle();
  const expectNothingLeft = async (): Promise<void> => {
    await system.settle();
    expect(inUse(system.memory)).toEqual({ blocks: 0, slots: 0 });
  };
  return { system, near, far, shelf, expectNothingLeft };
}

/** The indices of the living actors that payloads name, in order; 0 for a thread. */
function owners({ main, memory: { slots } }: SteppedSystem): number[] {
  const { ownerLow, ownerHigh } = ZeroCopyPayload.plain;
  const all = Array.from({ length: slots.count }, (_, n) => n + 1);
  return all.filter((slot) => slots.isTaken(slot) && blockIn(main, slot) !== 0).map((slot) => {
    const [low, high] = [ownerLow, ownerHigh].map((n) => main.words[main.payloadWord(slot) + n]);
    return low === 0 || main.isAlive(low, high) ? indexOfId(low) : -1;
  }).toSorted((a, b) => a - b);
}

describe.each(['development', 'off'] as const)('with checks %s, a buffer', (checks) => {
  test.each([1, 2 ** 20])('of %i bytes is moved, and not copied', async (size) => {
    const { system, far, expectNothingLeft } = await stage({ checks });
    const block = system.allocate(size);
    const at = block.read((bytes) => bytes.byteOffset);
    const asked = far.ask.locate({ block });
    expect(() => sumOf(block)).toThrow(`the buffer of ${size} bytes was given to Scale.locate`);
    expect(() => far.tell.weigh({ times: 1, block })).toThrow(coded('ACTORS_BUFFER_GONE'));
    block.free();
    expect(await settled(system, asked)).toBe(at);
    await expectNothingLeft();
  });

  test('names its one owner wherever it goes', async () => {
    const { system, near, far, shelf } = await stage({ checks });
    const [nearId, farId, shelfId] = [near, far, shelf].map(({ id }) => id.index);
    const block = filled(system, 10, 1);
    expect(owners(system)).toEqual([0]);
    near.tell.double({ to: far, block });
    expect(owners(system)).toEqual([nearId]);
    system.step(0);
    expect(owners(system)).toEqual([farId]);
    await system.settle();
    shelf.tell.keep({ block: filled(system, 10, 1) });
    shelf.tell.make({ sizeBytes: 1 });
    await system.settle();
    expect(owners(system)).toEqual([shelfId, shelfId]);
    shelf.tell.lend({ to: far });
    system.step(0);
    expect(owners(system)).toEqual([farId, farId, shelfId, shelfId]);
  });

  test('is changed and passed on', async () => {
    const { system, near, far, expectNothingLeft } = await stage({ checks });
    for (const to of [near, far]) near.tell.double({ to, block: filled(system, 100, 3) });
    await expectNothingLeft();
    for (const to of [near, far]) expect(await settled(system, to.ask.total())).toBe(600);
  });

  test('OWNED-4: ends with its message unless it is kept, and then with its actor', async () => {
    const { system, shelf, expectNothingLeft } = await stage({ checks });
    shelf.tell.hoard({ block: filled(system, 10, 1) });
    shelf.tell.keep({ block: filled(system, 10, 2) });
    shelf.tell.make({ sizeBytes: 30 });
    const ended = 'the buffer of 10 bytes has ended with its message';
    expect(await settled(system, shelf.ask.sums())).toEqual([ended, ended, 20, 30]);
    expect(inUse(system.memory)).toEqual({ blocks: 2, slots: 2 });
    system.exit(shelf, 'killed');
    await expectNothingLeft();
  });

  test.each([
    [0, 70, 0], [1, 'the buffer was taken out of its message', 70],
  ])('comes back with its letter, unless it was passed on (%i)', async (passes, back, passed) => {
    const { system, near, far, shelf, expectNothingLeft } = await stage({ checks });
    shelf.tell.doom({ scale: far, to: near, passes, block: filled(system, 10, 7) });
    await system.settle();
    expect(await settled(system, shelf.ask.sums())).toEqual([back]);
    expect(await settled(system, near.ask.total())).toBe(passed);
    system.exit(shelf, 'normal');
    await expectNothingLeft();
  });
});

test('a new buffer has nothing of an old one', async () => {
  const { system } = await stage();
  filled(system, 100, 9).free();
  expect(sumOf(system.allocate(100))).toBe(0);
});

test('SHARES-1: shared bytes can only be read, and last as long as any share', async () => {
  const { system, near, far, expectNothingLeft } = await stage();
  const block = filled(system, 10, 1);
  near.tell.weigh({ times: 1, block: block.share() });
  expect(() => block.write(() => 0)).toThrow(coded('ACTORS_BUFFER_BUSY'));
  await system.settle();
  block.write((bytes) => bytes.fill(2));
  for (const to of [near, far]) to.tell.weigh({ times: 1, block: block.share() });
  block.free();
  filled(system, 10, 9).free();
  expect(await settled(system, Promise.all([near.ask.total(), far.ask.total()]))).toEqual([30, 20]);
  await expectNothingLeft();
});

test('OWNED-3: bytes stay within their function, and the buffer stays meanwhile', async () => {
  const { system, near } = await stage();
  const block = filled(system, 10, 1);
  const send = (): void => near.tell.weigh({ times: 1, block });
  for (const use of [send, () => block.free(), () => void block.share()])
    expect(() => block.read(use)).toThrow(coded('ACTORS_BUFFER_BUSY'));
  const sly = { block, get times() { return Number(block.free()); } };
  expect(() => near.tell.weigh(sly)).toThrow(coded('ACTORS_BUFFER_BUSY'));
  expect(() => block.read((bytes) => bytes.subarray(1))).toThrow(coded('ACTORS_VIEW_EXPIRED'));
  expect(() => block.write(async () => 0)).toThrow(coded('ACTORS_VIEW_EXPIRED'));
  expect(block.read((bytes) => bytes.slice(8))).toEqual(Uint8Array.of(1, 1));
});

test('a refused buffer stays, one that waits has moved, one that fails is free', async () => {
  const { system, near, expectNothingLeft } = await stage({ mailboxCapacity: 2 });
  const block = filled(system, 10, 1);
  expect(() => near.tell.weigh({ times: -1, block })).toThrow(coded('ACTORS_FIELD_INVALID'));
  near.tell.weigh({ times: 1, block: block.share() });
  expect(() => near.tell.weigh({ times: 1, block })).toThrow(coded('ACTORS_MAILBOX_FULL'));
  const late = near.tellWait.weigh({ times: 100, block: block.share() }, { timeoutMs: 1 })
    .catch((error: unknown) => error);
  const sent = near.tellWait.weigh({ times: 2, block });
  expect(() => sumOf(block)).toThrow(coded('ACTORS_BUFFER_GONE'));
  await system.time.run(2);
  expect(await late).toEqual(coded('ACTORS_MAILBOX_TIMEOUT'));
  await system.settle();
  await system.time.run(20);
  await settled(system, sent);
  expect(await settled(system, near.ask.total())).toBe(30);
  const careless = system.spawn(0, Careless);
  for (let n = 0; n < 5; n++) careless.tell.take({ block: system.allocate(1) });
  await expectNothingLeft();
});

test('without room there is no buffer, and nothing is taken', async () => {
  const { system, expectNothingLeft } = await stage({ slots: 256 });
  for (const [size, code] of [[2 ** 20, 'HEAP'], [1, 'SLOTS']] as const) {
    const made = [system.allocate(size)];
    expect(() => {
      while (made.length < 1_000) made.push(system.allocate(size));
    }).toThrow(coded(`ACTORS_${code}_EXHAUSTED`));
    for (const block of made) block.free();
    await expectNothingLeft();
  }
});

test('what is no buffer, or no place for one, is refused', async () => {
  const { system, near, expectNothingLeft } = await stage();
  for (const size of [0, 1.5, 2 ** 20 + 1])
    expect(() => system.allocate(size)).toThrow('a buffer has 1 to 1048576 bytes');
  for (const block of [undefined, new Uint8Array(1), (await stage()).system.allocate(1)]) {
    // @ts-expect-error bytes are no buffer
    expect(() => near.tell.weigh({ times: 1, block })).toThrow('Scale.weigh takes a buffer');
  }
  const receive = { take: () => undefined };
  for (const wrong of [
    { state: { block: buffer }, messages: { take: {} } },
    { state: {}, messages: { take: { one: buffer, other: buffer } } },
    // @ts-expect-error nobody would own it
    { state: {}, messages: { take: reply(buffer) } },
  ]) {
    const definition = { ...wrong, receive } as never;
    expect(() => system.main.programFor(actor(import.meta.url, 'Wrong', definition)))
      .toThrow('is a buffer; a message has one at most');
  }
  system.spawn(0, Careless).tell.later({ block: system.allocate(1) });
  system.spawn(1, Careless).tell.make();
  await expectNothingLeft();
  expect(system.exits.map(({ text }) => text)).toEqual([
    expect.stringContaining('which no timer sends'), expect.stringContaining('has shared state'),
  ]);
});

test('a tellWait with a buffer waits for a slot', async () => {
  const { system, near, expectNothingLeft } = await stage({ slots: 256 });
  const block = filled(system, 10, 1);
  const others = Array.from({ length: 255 }, () => system.allocate(1));
  const sent = near.tellWait.weigh({ times: 1, block });
  for (const other of others) other.free();
  await Promise.all([sent, system.time.run(2)]);
  expect(await settled(system, near.ask.total())).toBe(10);
  await expectNothingLeft();
});
