/** What every implementation of `Consensus` must do, seen through the contract alone. */
import assert from 'node:assert/strict';

import type { ConformanceCase } from '@ganglion/runtime/testing';

import type { Consensus } from '../contract.js';
import { groupCases } from './consensus-group.js';
import { bytes, isSettled, proposeAll, take } from './consensus-scene.js';
import type { ConsensusSubject } from './consensus-scene.js';

/** A case with a consensus that is stopped at its end. */
function withConsensus(
  name: string,
  run: (consensus: Consensus) => Promise<void>,
  requires?: (subject: ConsensusSubject) => boolean,
): ConformanceCase<ConsensusSubject> {
  return {
    name,
    ...(requires === undefined ? {} : { requires }),
    run: async (subject) => {
      const consensus = await subject.create();
      try {
        await run(consensus);
      } finally {
        await consensus.stop();
      }
    },
  };
}

const refusals: readonly [string, (consensus: Consensus) => Promise<unknown>][] = [
  ['propose', (consensus) => consensus.propose(bytes('late'))],
  ['read', (consensus) => consensus.read()],
  ['lease', (consensus) => consensus.lease('late')],
  ['changeMembers', (consensus) => consensus.changeMembers({ add: 'late' })],
];

const commandCases: readonly ConformanceCase<ConsensusSubject>[] = [
  withConsensus('CONSENSUS-1: propose resolves with the index of the command', async (c) => {
    const indices = await proposeAll(c, ['a', 'b', 'c']);
    assert.deepEqual(indices.toSorted((a, b) => a - b), [1, 2, 3]);
    const commands = await take(c, 1, 3);
    assert.equal(commands[(indices[1] ?? 0) - 1], `${indices[1]}:b`);
  }),
  withConsensus('CONSENSUS-1: a command is copied when it is proposed', async (consensus) => {
    const command = bytes('before');
    const index = consensus.propose(command);
    command.set(bytes('after!'));
    assert.deepEqual(await take(consensus, await index, 1), ['1:before']);
  }),
  withConsensus('CONSENSUS-1: any bytes are a command, and stay as they were read', async (c) => {
    // A part of a `Buffer`, whose `slice` makes no copy.
    const given = Buffer.from([1, 255, 10, 0, 128, 2]).subarray(1, 5);
    const first = c.propose(given);
    given.fill(7);
    await first;
    await c.propose(given);
    const kept: Uint8Array[] = [];
    for await (const { command } of c.committed(1)) if (kept.push(command) === 2) break;
    assert.deepEqual(kept.map((command) => [...command]), [[255, 10, 0, 128], [7, 7, 7, 7]]);
  }),
  withConsensus('CONSENSUS-2: a reader owns the bytes that it gets', async (consensus) => {
    await consensus.propose(bytes('a'));
    for await (const { command } of consensus.committed(1)) {
      command.fill(0);
      break;
    }
    assert.deepEqual(await take(consensus, 1, 1), ['1:a']);
  }),
  withConsensus('CONSENSUS-1: equal commands are committed one by one, past ten', async (c) => {
    const all = Array.from({ length: 12 }, (_, n) => n + 1);
    const indices = await proposeAll(c, all.map(() => 'same'));
    assert.deepEqual(indices.toSorted((a, b) => a - b), all);
    assert.deepEqual(await take(c, 1, all.length), all.map((index) => `${index}:same`));
  }),
  withConsensus('CONSENSUS-1: what is no Uint8Array is refused and not committed', async (c) => {
    await assert.rejects(c.propose('text' as never), { code: 'DISTRIBUTION_OPTION_INVALID' });
    assert.equal(await c.propose(bytes('a')), 1);
  }),
  withConsensus('CONSENSUS-1: bytes that were transferred are refused, alone', async (c) => {
    const gone = new Uint8Array(4);
    structuredClone(gone, { transfer: [gone.buffer] });
    await Promise.all(
      [c.propose(bytes('same')), assert.rejects(c.propose(gone)), c.propose(bytes('same'))]);
    assert.deepEqual(await take(c, 1, 2), ['1:same', '2:same']);
  }),
  withConsensus('CONSENSUS-1: an empty command is a command', async (consensus) => {
    assert.equal(await consensus.propose(new Uint8Array()), 1);
    assert.deepEqual(await take(consensus, 1, 1), ['1:']);
  }),
  withConsensus('CONSENSUS-2: committed yields in order without gaps from any index', async (c) => {
    await proposeAll(c, ['a', 'b', 'c', 'd']);
    assert.deepEqual((await take(c, 1, 4)).map((entry) => entry[0]), ['1', '2', '3', '4']);
    assert.deepEqual((await take(c, 3, 2)).map((entry) => entry[0]), ['3', '4']);
  }),
  withConsensus('CONSENSUS-2: committed waits for an index that is still to come', async (c) => {
    const later = take(c, 2, 1);
    await c.propose(bytes('first'));
    assert.equal(await isSettled(c, later), false);
    await c.propose(bytes('second'));
    assert.deepEqual(await later, ['2:second']);
  }),
  withConsensus('CONSENSUS-2: readers do not take commands from each other', async (consensus) => {
    const readers = [take(consensus, 1, 2), take(consensus, 1, 2)];
    await consensus.propose(bytes('a'));
    await consensus.propose(bytes('b'));
    assert.deepEqual(await Promise.all(readers), [['1:a', '2:b'], ['1:a', '2:b']]);
  }),
  withConsensus('CONSENSUS-2: on stop committed ends after what was committed', async (c) => {
    await proposeAll(c, ['a', 'b']);
    const reading = take(c, 1, 3);
    const waiting = take(c, 3, 1);
    await c.stop();
    assert.deepEqual((await reading).map((entry) => entry[0]), ['1', '2']);
    assert.deepEqual(await waiting, []);
  }),
  withConsensus('CONSENSUS-3: after read the status shows what was committed', async (c) => {
    const last = Math.max(...await proposeAll(c, ['a', 'b', 'c']));
    await c.read();
    assert.equal(c.status().committedIndex, last);
  }),
];

const leaseCases: readonly ConformanceCase<ConsensusSubject>[] = [
  withConsensus('CONSENSUS-4: a lease that is held is waited for', async (consensus) => {
    const first = await consensus.lease('singleton');
    const second = consensus.lease('singleton');
    assert.equal(await isSettled(consensus, second), false);
    await first.release();
    assert.ok((await second).epoch > first.epoch);
  }),
  withConsensus('CONSENSUS-4: waiters hold in the order of their calls', async (consensus) => {
    const order: string[] = [];
    const hold = async (who: string): Promise<void> => {
      const lease = await consensus.lease('singleton');
      order.push(who);
      await lease.release();
    };
    await Promise.all([hold('first'), hold('second'), hold('third')]);
    assert.deepEqual(order, ['first', 'second', 'third']);
  }),
  withConsensus('CONSENSUS-4: a lease is valid for some time until it is released', async (c) => {
    const lease = await c.lease('singleton');
    assert.ok(lease.isHeld() && lease.validForMs() > 0, `${lease.validForMs()} > 0`);
    await lease.release();
    assert.deepEqual([lease.isHeld(), lease.validForMs()], [false, 0]);
  }),
  withConsensus('CONSENSUS-4: releasing twice frees the name once', async (consensus) => {
    const first = await consensus.lease('singleton');
    const second = consensus.lease('singleton');
    await first.release();
    await first.release();
    await second;
    const third = consensus.lease('singleton');
    third.catch(() => undefined); // it is refused at the end of the case
    assert.equal(await isSettled(consensus, third), false);
  }),
  withConsensus('CONSENSUS-4: an earlier holder neither has nor frees the next one', async (c) => {
    const first = await c.lease('singleton');
    await first.release();
    const second = await c.lease('singleton');
    assert.deepEqual([first.isHeld(), first.validForMs()], [false, 0]);
    await first.release();
    assert.ok(second.isHeld(), 'the next holder still holds');
  }),
  withConsensus('CONSENSUS-4: names do not wait for each other', async (consensus) => {
    const held = await Promise.all([consensus.lease('a'), consensus.lease('b')]);
    assert.deepEqual(held.map((lease) => lease.name), ['a', 'b']);
  }),
  withConsensus('CONSENSUS-4: a name that was free again has a higher epoch', async (consensus) => {
    const first = await consensus.lease('singleton');
    await first.release();
    const second = await consensus.lease('singleton');
    assert.ok(second.epoch > first.epoch, `${second.epoch} > ${first.epoch}`);
  }),
  withConsensus('CONSENSUS-6: a signal ends a wait, and no lease', async (consensus) => {
    const [early, late] = [new AbortController(), new AbortController()];
    const first = await consensus.lease('singleton', late.signal);
    const giveUp = ({ signal }: AbortController): Promise<void> =>
      assert.rejects(consensus.lease('singleton', signal), (reason) => reason === signal.reason);
    const givenUp = [giveUp(early), giveUp(late)];
    early.abort();
    const next = consensus.lease('singleton');
    assert.equal(await isSettled(consensus, next), false);
    late.abort();
    await Promise.all([...givenUp, giveUp(late)]);
    assert.deepEqual([await isSettled(consensus, next), first.isHeld()], [false, true]);
    await first.release();
    assert.ok((await next).isHeld(), 'those that gave up are not in its way');
  }, ({ aborts }) => aborts === true),
  withConsensus('CONSENSUS-6: a signal that meets the lease on its way loses none', async (c) => {
    const patience = new AbortController();
    const first = await c.lease('singleton');
    const second = c.lease('singleton', patience.signal).then((own) => own.release(), String);
    const third = c.lease('singleton');
    const released = first.release();
    patience.abort();
    await Promise.all([released, second]);
    assert.ok((await third).isHeld());
  }),
  withConsensus('CONSENSUS-6: what is no signal is refused, and spoils no name', async (c) => {
    const options = { signal: new AbortController().signal };
    await assert.rejects(c.lease('singleton', options as never),
      { code: 'DISTRIBUTION_OPTION_INVALID' });
    assert.ok((await c.lease('singleton')).isHeld());
  }, ({ aborts }) => aborts === true),
  withConsensus('CONSENSUS-5: a release that a stop overtakes resolves', async (consensus) => {
    const lease = await consensus.lease('singleton');
    await Promise.all([lease.release(), consensus.stop()]);
    assert.equal(lease.isHeld(), false);
  }),
  withConsensus('CONSENSUS-5: stop refuses those that wait for a lease', async (consensus) => {
    await consensus.lease('singleton');
    const waiting = consensus.lease('singleton');
    const refused = assert.rejects(waiting, { code: 'DISTRIBUTION_STOPPED' });
    await consensus.stop();
    await refused;
  }),
];

const memberCases: readonly ConformanceCase<ConsensusSubject>[] = [
  withConsensus('CLUSTER-C1: without joins a member is refused in one sentence', async (c) => {
    const before = c.members();
    await assert.rejects(c.changeMembers({ add: 'stranger' }), (error: Error) => {
      assert.equal((error as Error & { code: string }).code, 'DISTRIBUTION_JOIN_REFUSED');
      assert.match(error.message, /stranger/);
      assert.equal(error.message.includes('\n'), false);
      return true;
    });
    const removal = c.changeMembers({ remove: before[0] ?? '' });
    await assert.rejects(removal, { code: 'DISTRIBUTION_JOIN_REFUSED' });
    assert.deepEqual(c.members(), before);
  }, (subject) => !subject.joins),
  withConsensus('CLUSTER-C7: a member is one from its addition to its removal', async (c) => {
    await c.changeMembers({ add: 'stranger' });
    await c.read();
    assert.ok(c.members().includes('stranger'), `${c.members()} after the addition`);
    await c.changeMembers({ remove: 'stranger' });
    await c.read();
    assert.ok(!c.members().includes('stranger'), `${c.members()} after the removal`);
  }, (subject) => subject.joins),
  withConsensus('CLUSTER-C7: a change is the one that it was at the call', async (consensus) => {
    const change = { add: 'stranger' };
    const changed = consensus.changeMembers(change);
    change.add = 'another';
    await changed;
    await consensus.read();
    assert.ok(consensus.members().includes('stranger'), `${consensus.members()} are members`);
  }, (subject) => subject.joins),
  withConsensus('CONSENSUS-5: calls that are under way at stop are done or refused', async (c) => {
    const calls = Promise.allSettled([c.propose(bytes('a')), c.read()]);
    await c.stop();
    for (const call of await calls) {
      if (call.status === 'rejected') assert.equal(call.reason.code, 'DISTRIBUTION_STOPPED');
    }
  }),
  withConsensus('CONSENSUS-5: who has stopped holds no lease', async (consensus) => {
    const lease = await consensus.lease('singleton');
    await consensus.stop();
    assert.deepEqual([lease.isHeld(), lease.validForMs()], [false, 0]);
  }),
  withConsensus('CLUSTER-C7: a founded group has a leader among its members', async (consensus) => {
    await consensus.read();
    const { leader } = consensus.status();
    assert.ok(leader !== undefined && consensus.members().includes(leader), String(leader));
  }),
  withConsensus('CONSENSUS-5: stopping twice is allowed', async (consensus) => {
    await consensus.stop();
    await consensus.stop();
  }),
  ...refusals.map(([method, call]) => (
    withConsensus(`CONSENSUS-5: after stop ${method} is refused`, async (consensus) => {
      await consensus.stop();
      await assert.rejects(call(consensus), { code: 'DISTRIBUTION_STOPPED' });
    })
  )),
];

/** The conformance kit of `Consensus`. */
export const consensusConformance: readonly ConformanceCase<ConsensusSubject>[] = [
  ...commandCases, ...leaseCases, ...memberCases, ...groupCases,
];
