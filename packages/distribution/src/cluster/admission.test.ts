import { memoryStorage } from '@ganglion/runtime';
import { virtualTime } from '@ganglion/runtime/testing';
import { afterEach, expect, it, vi } from 'vitest';
import type { Consensus } from '../contract.js';
import { single } from '../single/single.js';
import { Admission } from './admission.js';
import type { ClusterMessage } from './messages.js';
import type { NodeStart } from './registry.js';
import { encodeCommand, RegistryLog } from './registry-log.js';

let consensus: Consensus | undefined;
afterEach(() => consensus?.stop());

const node = (id: string, start = 1, disk = id): NodeStart =>
  ({ id, disk, start, boot: `${disk} ${start}` });

/** The door of a cluster whose group has one member, a. */
function door() {
  const log = new RegistryLog(memoryStorage(), () => undefined);
  const group = single({ id: 'a' });
  consensus = group;
  void log.follow(group);
  const time = virtualTime();
  const sent: ClusterMessage[] = [];
  const send = (_address: string, message: ClusterMessage): void => void sent.push(message);
  const admission = new Admission({
    cluster: 'c', hasRaft: false, consensus: group, log, send, removedStart: () => 0,
    joinedIndex: 2, clock: time.clock,
  });
  const ask = (of: NodeStart): Promise<void> => admission.join({
    kind: 'join', node: of, address: 'there', asked: 'here', hasRaft: false, reuseId: true,
    seekers: [],
  });
  const remove = async (of: NodeStart): Promise<void> => {
    const command = encodeCommand({ kind: 'remove', id: of.id, boot: of.boot });
    await log.reached(await group.propose(command));
  };
  return { time, group, log, sent, ask, remove, admission };
}

it('a node is no member anew while the group still has its old disk', async () => {
  const { log, sent, ask, remove } = door();
  await ask(node('a'));
  await ask(node('b'));
  expect(sent.map(({ kind }) => kind)).toEqual(['joined', 'joined']);
  await remove(node('a'));
  await ask(node('a', 2, 'another'));
  expect(sent).toHaveLength(2);
  expect(log.registry.nodes().map(({ id }) => id)).toEqual(['b']);
});

it('ADMISSION-2: the registry goes again after a time by its size', async () => {
  const { time, sent, ask, remove } = door();
  await ask(node('a'));
  for (let count = 0; count < 498; count += 1) {
    await ask(node(`${count}`));
    await remove(node(`${count}`));
  }
  sent.length = 0;
  const answers = [];
  for (let times = 0; times < 6; times += 1) {
    await ask(node('b'));
    answers.push(sent.length);
    await time.run(250);
  }
  expect(answers).toEqual([1, 1, 1, 1, 2, 2]);
});

it('the founder is the first member', async () => {
  const { log, sent, ask } = door();
  await ask(node('b'));
  expect(sent).toEqual([]);
  await ask(node('a'));
  await ask(node('b'));
  expect(log.registry.nodes().map(({ id }) => id)).toEqual(['a', 'b']);
});

it('a node that is asked again answers without another decision', async () => {
  const { time, log, sent, ask } = door();
  await ask(node('a'));
  await time.run(250);
  await ask(node('a'));
  expect(sent).toHaveLength(2);
  expect(log.index).toBe(1);
});

it('a new disk learns of the starts of the old one', async () => {
  const { sent, ask, remove } = door();
  await ask(node('a'));
  await ask(node('b', 7));
  await remove(node('b', 7));
  await ask(node('b', 1, 'another'));
  expect(sent.at(-1)).toEqual({ kind: 'earlierStarts', boot: 'another 1', starts: 7 });
  await ask(node('b', 8, 'another'));
  expect(sent.at(-1)).toMatchObject({ kind: 'joined', boot: 'another 8' });
});

it('a node is let go only by one whose group has come as far as its leave', async () => {
  const { log, sent, ask, remove, admission } = door();
  const check = (): void => admission.check(
    { kind: 'memberCheck', cluster: 'c', node: node('b'), address: 'there', index: 2 });
  await ask(node('a'));
  log.restore({ ...log.snapshot, index: 2 });
  check();
  expect(sent.map(({ kind }) => kind)).toEqual(['joined']);
  await remove(node('b'));
  check();
  expect(sent.map(({ kind }) => kind)).toEqual(['joined', 'noMember']);
});

it('REGISTRY-4: a superseded node does not let itself in', async () => {
  const { log, ask, remove, admission } = door();
  await ask(node('a'));
  for (const start of [node('b'), node('b', 2, 'another')]) {
    await ask(start);
    await remove(start);
  }
  expect(await admission.admit(node('b', 3), { isOwn: true }))
    .toMatch(/^b has joined with another storage/);
  expect(log.registry.node('b')).toBeUndefined();
});

it('CLUSTER-C3: a node is told no entry that lies before its own join', async () => {
  const { time, group, sent, ask } = door();
  await ask(node('a'));
  const status = vi.spyOn(group, 'status');
  for (const [committedIndex, committedEntry] of [[0, 4], [1, 5]]) {
    await time.run(250);
    status.mockReturnValue({ role: 'leader', leader: 'a', committedIndex, committedEntry });
    await ask(node('a'));
  }
  expect(sent.slice(1)).toMatchObject([{ kind: 'joined', entry: 5 }]);
});
