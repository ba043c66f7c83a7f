import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it, vi } from 'vitest';
import { Feed } from './feed.js';
import type { FeedOptions } from './feed.js';
import { OUT_OF_RANGE, RESOURCE_EXHAUSTED } from './gateway.js';
import type { Answer, Stream } from './gateway.js';
import { base64 } from './group-keys.js';
import { GroupView } from './group-view.js';

const SILENCE_MS = 1_000;

const entry = (name: string, value: string, revision: number): object => (
  { key: base64(`/g/${name}`), value: base64(value), mod_revision: String(revision) }
);
const group = (commands: number, revision: number): object => (
  entry('group', `{"ganglion":1,"commands":${commands},"claims":0}`, revision)
);
const command = (index: number, revision: number): object => (
  entry(`commands/${String(index).padStart(16, '0')}`, `${index}`, revision)
);

/** A stream to which a test writes. */
class Wire implements Stream {
  readonly endpoint: string;
  readonly from: string;
  readonly #waiting: unknown[] = [];
  #isClosed = false;
  #wake: () => void = () => undefined;

  constructor(endpoint: string, from: string) {
    this.endpoint = endpoint;
    this.from = from;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  async write(result: object | undefined, error?: object): Promise<void> {
    this.#waiting.push({ result, error });
    this.#wake();
    await eventLoopTurn();
  }

  close(): void {
    this.#isClosed = true;
    this.#wake();
  }

  get messages(): AsyncIterable<unknown> {
    return this.#messages();
  }

  async *#messages(): AsyncGenerator<unknown, void> {
    while (!this.#isClosed) {
      yield* this.#waiting.splice(0);
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }
}

/** A feed whose etcd has `keys` at revision 5. */
async function following(keys: () => readonly object[]) {
  const time = virtualTime();
  const wires: Wire[] = [];
  const gateway = {
    endpoint: 'one',
    left: 0,
    call: async <Body>(): Promise<Answer<Body>> => (
      { kind: 'done', body: { header: { revision: '5' }, kvs: keys() } as Body }
    ),
    leave: () => {
      gateway.left += 1;
    },
    stream: async (_path: string, body: object) => {
      const { create_request: { start_revision: from } } = body as {
        create_request: { start_revision: string };
      };
      const wire = new Wire(gateway.endpoint, from);
      wires.push(wire);
      return wire;
    },
  };
  const view = new GroupView('/g', { retainedMax: 9, retainedBytesMax: 99 });
  const failures: unknown[] = [];
  const options: FeedOptions = {
    prefix: '/g', gateway, view, clock: time.clock, silenceMs: SILENCE_MS,
    changed: () => undefined, failed: (cause) => failures.push(cause),
  };
  const feed = new Feed(options);
  await feed.load();
  const tick = async (): Promise<Wire> => {
    feed.tick();
    await eventLoopTurn();
    return wires.at(-1) as Wire; // the first tick opens one
  };
  return { time, gateway, view, failures, feed, tick, wires };
}

it('replaces a connection that is silent, and goes on at the next change', async () => {
  const { time, tick, view } = await following(() => [group(0, 5)]);
  const first = await tick();
  expect(first.from).toBe('5');
  await first.write({ events: [{ kv: command(1, 8) }, { kv: group(1, 8) }] });
  await time.run(SILENCE_MS - 1);
  expect(await tick()).toBe(first);
  await time.run(1);
  const second = await tick();
  expect([first.isClosed, second.from, view.history.length]).toEqual([true, '8', 1]);
  await second.write({ events: [{ kv: command(1, 8) }] });
  expect(view.revision).toBe(8);
});

it('asks an endpoint that is silent, since an observer has no renewals to lose there', async () => {
  const { time, gateway, tick } = await following(() => [group(0, 5)]);
  await tick();
  gateway.call = async () => {
    gateway.endpoint = 'two';
    return { kind: 'lost', reason: 'x' };
  };
  await time.run(SILENCE_MS);
  await tick();
  expect((await tick()).endpoint).toBe('two');
});

it('follows the calls to another endpoint', async () => {
  const { gateway, tick } = await following(() => [group(0, 5)]);
  const first = await tick();
  gateway.endpoint = 'two';
  expect((await tick()).endpoint).toBe('two');
  expect(first.isClosed).toBe(true);
});

it('CONSENSUS-2: reads all keys again after a compaction or a missing change', async () => {
  let keys = [group(0, 5)];
  const { tick, view, wires } = await following(() => keys);
  const first = await tick();
  keys = [command(1, 5), group(1, 5)];
  await first.write({ canceled: true, compact_revision: '7' });
  expect([wires.length, view.history.length]).toEqual([2, 1]);
  keys = [command(1, 5), command(2, 5), command(3, 9), group(3, 9)];
  await wires[1]?.write({ events: [{ kv: command(3, 9) }, { kv: group(3, 9) }] });
  expect([wires.length, view.history.length]).toEqual([3, 3]);
});

it('leaves an endpoint that refuses to be watched, the second time', async () => {
  const { gateway, tick, wires } = await following(() => [group(0, 5)]);
  await (await tick()).write({ canceled: true, cancel_reason: 'permission denied' });
  expect(gateway.left).toBe(0);
  await (await tick()).write(undefined);
  expect([gateway.left, wires.length]).toEqual([1, 2]);
});

it('fails when the group is gone', async () => {
  const { tick, failures } = await following(() => [group(0, 5)]);
  await (await tick()).write({ events: [{ type: 'DELETE', kv: group(0, 6) }] });
  expect(failures).toEqual([expect.objectContaining({ code: 'DISTRIBUTION_PREFIX_IN_USE' })]);
});

it('fails when a silent etcd turns out to be wiped', async () => {
  let keys = [group(0, 5)];
  const { time, tick, failures } = await following(() => keys);
  await tick();
  keys = [];
  await time.run(SILENCE_MS);
  await tick();
  expect(failures).toMatchObject([{ message: 'its revision is 0, and has been 5' }]);
});

it('fails when one that refuses a watch turns out to be wiped', async () => {
  let keys = [group(0, 5)];
  const { tick, failures } = await following(() => keys);
  keys = [];
  await (await tick()).write({ canceled: true, cancel_reason: 'permission denied' });
  expect(failures).toMatchObject([{ message: 'its revision is 0, and has been 5' }]);
});

it('begins anew, without the pages so far, if etcd compacts while it reads', async () => {
  const { gateway, feed, view } = await following(() => [group(0, 5)]);
  const body = { header: { revision: '5' }, kvs: [entry('turns/"gone"', 'x', 5)], more: true };
  vi.spyOn(gateway, 'call').mockResolvedValueOnce({ kind: 'done', body })
    .mockResolvedValueOnce({ kind: 'refused', code: OUT_OF_RANGE, reason: 'compacted' });
  expect([(await feed.load()).kind, view.line()]).toEqual(['done', []]);
});

it('CONSENSUS-2: after a gap it follows nothing until it has read all keys', async () => {
  const { gateway, tick, wires } = await following(() => [group(0, 5)]);
  const first = await tick();
  const call = vi.spyOn(gateway, 'call').mockResolvedValueOnce({ kind: 'lost', reason: 'x' });
  await first.write({ canceled: true, compact_revision: '7' });
  expect(wires).toHaveLength(1);
  await tick();
  expect([wires.length, call.mock.calls.length]).toEqual([2, 2]);
});

it('closes a connection that comes after its own end', async () => {
  const { feed, tick } = await following(() => [group(0, 5)]);
  const coming = tick();
  feed.close();
  expect((await coming).isClosed).toBe(true);
});

it.for(['code', 'grpc_code'])('FEED-1: reads all keys at the %s for too much', async (name) => {
  let keys = [group(0, 5)];
  const { tick, view } = await following(() => keys);
  const wire = await tick();
  keys = [command(1, 5), group(1, 5)];
  await wire.write(undefined, { [name]: RESOURCE_EXHAUSTED });
  expect(view.history.length).toBe(1);
});

it('FEED-1: reads all keys when two connections have not brought a change', async () => {
  let keys = [group(0, 5)];
  const { time, tick, view } = await following(() => keys);
  await tick();
  keys = [command(1, 8), group(1, 8)];
  for (const length of [0, 1]) {
    await time.run(SILENCE_MS);
    await tick();
    expect(view.history.length).toBe(length);
  }
});

it('FEED-1: a group that is quiet is not read again', async () => {
  const { time, tick, view } = await following(() => [group(0, 5)]);
  const load = vi.spyOn(view, 'load');
  for (let times = 0; times < 4; times++) {
    await tick();
    await time.run(SILENCE_MS);
  }
  expect(load).not.toHaveBeenCalled();
});

it('FEED-1: a connection is not silent while a message comes', async () => {
  const { time, gateway, tick } = await following(() => [group(0, 5)]);
  const stream = vi.spyOn(gateway as FeedOptions['gateway'], 'stream');
  const first = await tick();
  await time.run(SILENCE_MS);
  stream.mock.lastCall?.[2]?.();
  expect(await tick()).toBe(first);
});

it('FEED-1: does not ask again for a last revision that is too large', async () => {
  const { tick } = await following(() => [group(0, 5)]);
  await (await tick()).write(undefined, { code: RESOURCE_EXHAUSTED });
  expect((await tick()).from).toBe('6');
});

it('FEED-1: asks again for the revisions after one that was too large', async () => {
  const { tick } = await following(() => [group(0, 5)]);
  await (await tick()).write(undefined, { code: RESOURCE_EXHAUSTED });
  const wire = await tick();
  await wire.write({ events: [{ kv: group(0, 8) }] });
  wire.close();
  await eventLoopTurn();
  expect((await tick()).from).toBe('8');
});

it('FEED-1: and for one that was refused for another reason', async () => {
  const { tick, wires } = await following(() => [group(0, 5)]);
  await (await tick()).write({ canceled: true });
  await tick();
  expect(wires.map(({ from }) => from)).toEqual(['5', '5']);
});

it('a connection that replaces a silent one has its own time', async () => {
  const { time, tick } = await following(() => [group(0, 5)]);
  await tick();
  await time.run(SILENCE_MS);
  expect(await tick()).toBe(await tick());
});

const at = (revision: number): object => ({ header: { revision: String(revision) } });

/** A feed that has seen revision 8, the last of etcd, and nothing for a silence since. */
async function idle() {
  let keys = [group(0, 5)];
  const followed = await following(() => keys);
  const last = { events: [{ kv: command(1, 8) }, { kv: group(1, 8) }] };
  keys = [command(1, 8), group(1, 8)];
  await (await followed.tick()).write({ ...at(8), ...last });
  const afterSilence = async (): Promise<Wire> => {
    await followed.time.run(SILENCE_MS);
    return followed.tick();
  };
  const starts = (): string => followed.wires.map(({ from }) => from).join(' ');
  return { ...followed, last, afterSilence, starts, wire: await afterSilence() };
}

it('FEED-2: an etcd that is idle does not send its last revision again', async () => {
  const { wire, afterSilence, starts, view } = await idle();
  await wire.write({ ...at(8), created: true });
  const next = await afterSilence();
  await next.write({ ...at(8), created: true });
  await next.write({ ...at(9), events: [{ kv: command(2, 9) }, { kv: group(2, 9) }] });
  expect([starts(), view.history.length]).toEqual(['5 9 9', 2]);
});

it('FEED-2: where etcd has gone on, the watch begins at what was seen, at once', async () => {
  const { wire, starts } = await idle();
  await wire.write({ ...at(9), created: true });
  expect([wire.isClosed, starts()]).toEqual([true, '5 9 8']);
});

it('FEED-2: so does one that follows a broken connection', async () => {
  const { wire, tick, starts } = await idle();
  wire.close();
  await eventLoopTurn();
  await tick();
  expect(starts()).toBe('5 9 8');
});

it('FEED-2: an etcd that others write to sends the last revision again only once', async () => {
  const { wire, wires, last, afterSilence, starts } = await idle();
  await wire.write({ ...at(20), created: true });
  await wires.at(-1)?.write({ ...at(20), created: true });
  await wires.at(-1)?.write({ ...at(21), ...last });
  await (await afterSilence()).write({ ...at(30), created: true });
  await wires.at(-1)?.write({ ...at(30), created: true });
  await afterSilence();
  expect(starts()).toBe('5 9 8 22 21 21');
});

it('FEED-2: a message with news may be one of several, and vouches for no more', async () => {
  const { wire, wires, last, afterSilence, starts } = await idle();
  await wire.write({ ...at(20), created: true });
  await wires.at(-1)?.write({ ...at(20), events: [...last.events, { kv: group(1, 9) }] });
  await afterSilence();
  expect(starts()).toBe('5 9 8 9');
});
