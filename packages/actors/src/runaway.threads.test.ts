/** What a system reserves at its start is all that it has: beyond it a typed error, and no end. */
import {
  ACTOR_HEAP_SIZE, child, createActorSystem, MAILBOX_CAPACITY, MAX_SYSTEM_ACTORS, supervisor,
} from '@ganglion/actors';
import type { ActorRef, ActorSystem, SystemEvent } from '@ganglion/actors';
import { afterEach, beforeEach, expect, test } from 'vitest';

// Worker threads load compiled modules, so the fixture comes from dist.
const fixture = new URL('../dist/fixtures/runaway.js', import.meta.url).href;
const { Runaway } = (await import(fixture)) as typeof import('./fixtures/runaway.js');

const MIB = 2 ** 20;
const SIZES = { workers: 2, maxActors: 1_000, slots: 4_096, heapMiB: 8 } as const;

let system: ActorSystem;
let events: SystemEvent[];
beforeEach(async () => {
  events = [];
  system = await createActorSystem({ ...SIZES, onEvent: (event) => events.push(event) });
});
afterEach(() => system.stop());

async function supervised(): Promise<ActorRef<typeof Runaway>> {
  const spec = supervisor({ children: [child('runaway', Runaway)] });
  return (await system.supervise('Tree', spec)).ref('runaway');
}

/** Why actors were restarted. */
const crashes = (): readonly string[] =>
  events.flatMap((event) => (event.kind === 'restart' ? [event.text] : []));

test('the report of the start has the sizes that were asked for, and their sum', () => {
  const bytes = new Map(system.reserved.map(({ name, sizeBytes }) => [name, sizeBytes]));
  // Each pool has one element more: its first stands for none.
  expect(bytes.get('slots')).toBe((1 + SIZES.slots) * 320);
  expect(bytes.get('actors'))
    .toBe((1 + SIZES.maxActors + MAX_SYSTEM_ACTORS) * (128 + ACTOR_HEAP_SIZE));
  expect(bytes.get('blocks')).toBe(SIZES.heapMiB * MIB);
  const sections = system.reserved.filter(({ name }) => name !== 'total');
  const sum = sections.reduce((total, { sizeBytes }) => total + sizeBytes, 0);
  // Sections are aligned.
  expect(bytes.get('total')).toBeGreaterThanOrEqual(sum);
  expect(bytes.get('total')).toBeLessThan(sum + MIB);
});

test('ACTORS-O4: who floods itself crashes at the bound, and keeps that mail', async () => {
  const runaway = await supervised();
  runaway.tell.flood();
  await expect.poll(crashes).toEqual([expect.stringMatching(/is full: up to 256 messages wait$/)]);
  await expect.poll(() => runaway.ask.drops()).toBe(MAILBOX_CAPACITY);
});

test('ACTORS-I3: who spawns without end crashes at the limit, and is restarted', async () => {
  const runaway = await supervised();
  runaway.tell.breed();
  await expect.poll(crashes).toEqual(['all 1000 actor blocks are in use (option maxActors)']);
  expect(await runaway.ask.drops()).toBe(0);
  expect(system.stats().actors).toEqual({ used: 1_000, max: 1_000 });
});

test('a value above 1 MiB is refused at its sender, and a smaller one goes', async () => {
  const runaway = await supervised();
  expect(() => runaway.tell.weigh(new Uint8Array(MIB + 1))).toThrow(expect.objectContaining({
    code: 'ACTORS_HEAP_EXHAUSTED', message: expect.stringMatching(/the limit is 1048576$/),
  }));
  expect(await runaway.ask.weigh(new Uint8Array(MIB / 2))).toBe(MIB / 2);
});
