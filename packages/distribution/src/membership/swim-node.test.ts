import { seededRandom } from '@ganglion/runtime';
import { describe, expect, it } from 'vitest';

import type { MemberFact, SwimBody, SwimMessage } from './messages.js';
import { resolveSwimOptions, swimPresets } from './options.js';
import type { SwimOptions } from './options.js';
import { phiAccrual } from './phi-accrual.js';
import { swimNode } from './swim-node.js';
import type { SwimNode } from './swim-node.js';

const START = 4_096;

function nodeOf(options: Partial<SwimOptions> = {}): SwimNode {
  const random = seededRandom(1);
  return swimNode({ id: 'a', address: 'a:1', start: 1, random, ...options });
}

function fact(id: string, rest: Partial<MemberFact> = {}): MemberFact {
  return { id, address: `${id}:1`, incarnation: START, state: 'alive', ...rest };
}

function message(from: string, body: SwimBody, updates: readonly MemberFact[] = []): SwimMessage {
  return { ...body, from: fact(from), updates };
}

/** What the node sends and tells after a message. */
function receive(node: SwimNode, received: SwimMessage, nowMs = 0): ReturnType<SwimNode['take']> {
  node.receive(received, nowMs);
  return node.take();
}

function tick(node: SwimNode, nowMs: number): SwimMessage[] {
  node.tick(nowMs);
  return node.take().messages.map((outgoing) => outgoing.message);
}

describe('what a node hears', () => {
  it('is answered to the address of the sender', () => {
    const node = nodeOf();
    const ping = message('b', { kind: 'ping', target: 'a', sequence: 9 });
    const { messages, events } = receive(node, ping);
    expect(messages).toMatchObject([{ to: 'b:1', message: { kind: 'ack', sequence: 9 } }]);
    expect(events).toEqual([{ kind: 'alive', id: 'b', address: 'b:1', incarnation: START }]);
    expect(node.activeCount).toBe(2);
  });

  it('is ignored if a ping was meant for who had the address before', () => {
    const ping = message('b', { kind: 'ping', target: 'z', sequence: 9 });
    expect(receive(nodeOf(), ping).messages).toEqual([]);
  });

  it('SWIM-2: a suspicion of itself is refuted by a higher incarnation', () => {
    const node = nodeOf();
    const suspicion = fact('a', { incarnation: START + 6, state: 'suspect', by: 'b' });
    receive(node, message('b', { kind: 'gossip' }, [suspicion]));
    expect(node.member('a')).toEqual(fact('a', { incarnation: START + 7 }));
    const [gossip] = tick(node, 0).filter(({ kind }) => kind === 'ping');
    expect(gossip.updates).toContainEqual(fact('a', { incarnation: START + 7 }));
  });

  it('SWIM-6: a suspicion is hearsay until the node finds the member silent itself', () => {
    const node = nodeOf();
    receive(node, message('c', { kind: 'gossip' }));
    const tickFrom = (fromMs: number, toMs: number): void => {
      for (let nowMs = fromMs; nowMs <= toMs; nowMs += 200) tick(node, nowMs);
    };
    tickFrom(0, 600); // its probe of c fails at 1,000
    expect(node.isHearsay('c')).toBe(false);
    const suspicion = fact('c', { state: 'suspect', by: 'b' });
    receive(node, message('b', { kind: 'gossip' }, [suspicion]), 600);
    tickFrom(800, 800);
    expect(node.isHearsay('c')).toBe(true);
    tickFrom(1_000, 1_000);
    expect([node.isHearsay('c'), node.member('c')?.state]).toEqual([false, 'suspect']);
  });

  it('SWIM-2: no refutation takes an incarnation of the next start', () => {
    const node = nodeOf();
    for (const incarnation of [2 * START - 2, 2 * START - 1]) {
      const suspicion = fact('a', { incarnation, state: 'suspect', by: 'b' });
      receive(node, message('b', { kind: 'gossip' }, [suspicion]));
      expect(node.member('a')?.incarnation).toBe(2 * START - 1);
    }
  });

  it('its own word, and older suspicions, change nothing', () => {
    const node = nodeOf({ start: 2 });
    const old = fact('a', { incarnation: START + 9, state: 'suspect', by: 'b' });
    receive(node, message('b', { kind: 'gossip' }, [old, fact('a', { incarnation: 2 * START })]));
    expect(node.member('a')?.incarnation).toBe(2 * START);
  });

  it('another node with its id is reported, and refuted', () => {
    const node = nodeOf();
    const other = fact('a', { address: 'elsewhere:1' });
    const { events } = receive(node, message('b', { kind: 'gossip' }, [other]));
    expect(events).toContainEqual({ ...other, kind: 'conflict', state: undefined });
    expect(node.member('a')).toEqual(fact('a', { incarnation: START + 1 }));
  });

  it('a sender of whom something else is known is told so', () => {
    const node = nodeOf();
    const suspect = fact('b', { incarnation: START + 3, state: 'suspect', by: 'c' });
    receive(node, message('c', { kind: 'gossip' }, [suspect]));
    const { messages } = receive(node, message('b', { kind: 'heartbeat' }));
    expect(messages).toMatchObject([{
      to: 'b:1', message: { updates: [{ id: 'b', incarnation: START + 3, state: 'suspect' }] },
    }]);
  });

  it('if out of date makes what holds news again', () => {
    const node = nodeOf();
    const ping = message('c', { kind: 'ping', target: 'a', sequence: 1 });
    const newsAfter = (received: SwimMessage): string[] => {
      receive(node, received);
      return receive(node, ping).messages[0].message.updates.map(({ id }) => id);
    };
    const current = fact('b', { incarnation: START + 1 });
    expect(newsAfter(message('c', { kind: 'gossip' }, [current]))).toContain('b');
    for (let sent = 0; sent < 4; sent += 1) receive(node, ping);
    expect(newsAfter(ping)).toEqual([]);
    expect(newsAfter(message('c', { kind: 'gossip' }, [current]))).toEqual([]);
    expect(newsAfter(message('c', { kind: 'gossip' }, [fact('b')]))).toEqual(['b']);
  });

  it('members that left before it heard of them stay unknown', () => {
    const node = nodeOf();
    const gone = [fact('x', { state: 'left' }), fact('y', { state: 'removed' })];
    receive(node, message('b', { kind: 'gossip' }, gone));
    expect(node.members().map(({ id }) => id).toSorted()).toEqual(['a', 'b']);
  });
});

describe('removal', () => {
  it('CLUSTER-C5: silence makes a member suspect for good, and only remove() removes it', () => {
    const node = nodeOf();
    receive(node, message('b', { kind: 'heartbeat' }));
    const kinds: string[] = [];
    for (let nowMs = 0; nowMs < 3_600_000; nowMs += 200) {
      node.tick(nowMs);
      kinds.push(...node.take().events.map(({ kind }) => kind));
    }
    expect(kinds).toEqual(['suspect', 'removalDue']);
    expect(node.member('b')?.state).toBe('suspect');
    node.remove('b', 3_600_000);
    expect(node.take().events).toMatchObject([{ kind: 'removed', id: 'b' }]);
    expect(node.member('b')?.state).toBe('removed');
  });

  it('SWIM-2: covers every incarnation of the start, and not the next start', () => {
    const node = nodeOf();
    receive(node, message('b', { kind: 'heartbeat' }));
    node.remove('b', 0);
    node.take();
    const refuted = fact('b', { incarnation: START + 4_000 });
    receive(node, message('c', { kind: 'gossip' }, [refuted]));
    expect(node.member('b')?.state).toBe('removed');
    receive(node, message('c', { kind: 'gossip' }, [fact('b', { incarnation: 2 * START })]));
    expect(node.member('b')?.state).toBe('alive');
  });

  it('what a removed member says of others does not count', () => {
    const node = nodeOf();
    receive(node, message('b', { kind: 'heartbeat' }));
    receive(node, message('c', { kind: 'heartbeat' }));
    node.remove('b', 0);
    node.take();
    const suspicion = fact('c', { state: 'suspect', by: 'b' });
    const { messages } = receive(node, message('b', { kind: 'gossip' }, [suspicion]));
    expect(node.member('c')?.state).toBe('alive');
    expect(messages).toMatchObject([{ to: 'b:1', message: { updates: [{ state: 'removed' }] } }]);
  });

  it('two that have removed each other do not tell each other so for ever', () => {
    const nodes = [nodeOf(), nodeOf({ id: 'b', address: 'b:1' })];
    for (const [node, other] of [nodes, nodes.toReversed()]) {
      receive(node, message(other.id, { kind: 'heartbeat' }));
      node.remove(other.id, 0);
      node.take();
    }
    let flying = [message('b', { kind: 'digest', digest: 0 })];
    for (let turn = 0; turn < 4; turn += 1) {
      flying = flying.flatMap((each) => receive(nodes[turn % 2], each).messages)
        .map((outgoing) => outgoing.message);
    }
    expect(flying).toEqual([]);
  });

  it('SWIM-4: a node that learns of its own removal is silent', () => {
    const node = nodeOf();
    const removed = fact('a', { incarnation: 2 * START - 1, state: 'removed' });
    const { events } = receive(node, message('b', { kind: 'gossip' }, [removed]));
    expect(events.at(-1)).toMatchObject({ kind: 'removed', id: 'a' });
    expect(tick(node, 10_000)).toEqual([]);
    const ping = message('b', { kind: 'ping', target: 'a', sequence: 1 });
    expect(receive(node, ping)).toEqual({ messages: [], events: [] });
  });

  it('members that went are forgotten after a time', () => {
    const node = nodeOf({ goneMs: 60_000, gossipIntervalMs: 60_000 });
    receive(node, message('b', { kind: 'heartbeat' }));
    node.remove('b', 0);
    node.take();
    tick(node, 59_999);
    expect(node.members()).toHaveLength(2);
    tick(node, 60_000);
    expect(node.members()).toHaveLength(1);
  });
});

describe('probes', () => {
  it('ask others before they suspect, and the others pass acks on', () => {
    const node = nodeOf({ heartbeatIntervalMs: 2 ** 30, gossipIntervalMs: 500 });
    for (const id of ['b', 'c', 'd', 'e', 'f', 'g']) {
      receive(node, message(id, { kind: 'heartbeat' }));
    }
    const [ping] = tick(node, 0).filter(({ kind }) => kind === 'ping');
    const requests = tick(node, 500).filter(({ kind }) => kind === 'pingRequest');
    expect(requests).toHaveLength(3);
    const [request] = requests;
    if (ping.kind !== 'ping' || request.kind !== 'pingRequest') throw new Error('other kinds');
    expect(request.target).toBe(ping.target);

    const relay = nodeOf({ id: 'r', address: 'r:1' });
    const [relayed] = receive(relay, request).messages;
    expect(relayed).toMatchObject({ to: `${ping.target}:1`, message: { target: ping.target } });
    if (relayed.message.kind !== 'ping') throw new Error('another kind');
    const { sequence } = relayed.message;
    const passed = receive(relay, message(ping.target, { kind: 'ack', sequence })).messages;
    expect(passed).toMatchObject([
      { to: 'a:1', message: { kind: 'ack', sequence: request.sequence } },
    ]);
    receive(node, passed[0].message);
    tick(node, 1_000);
    expect(node.member(ping.target)?.state).toBe('alive');
  });

  it('on behalf of others end with a nack, and beyond their limit are not answered', () => {
    const node = nodeOf({ relaysMax: 1 });
    const [first, second] = [5, 6].map((sequence) => (
      message('b', { kind: 'pingRequest', target: 'z', address: 'z:1', sequence })
    ));
    expect(receive(node, first).messages).toHaveLength(1);
    expect(receive(node, second).messages).toHaveLength(0);
    node.tick(250);
    const nacks = node.take().messages.filter(({ message: { kind } }) => kind === 'nack');
    expect(nacks).toMatchObject([{ to: 'b:1', message: { sequence: 5 } }]);
  });

  it('are fewer from a node that nobody answers: it doubts itself', () => {
    const node = nodeOf({ heartbeatIntervalMs: 2 ** 30 });
    for (const id of ['b', 'c', 'd', 'e', 'f', 'g']) {
      receive(node, message(id, { kind: 'heartbeat' }));
    }
    let pings = 0;
    for (let nowMs = 0; nowMs < 60_000; nowMs += 100) {
      pings += tick(node, nowMs).filter(({ kind }) => kind === 'ping').length;
    }
    expect(pings).toBeGreaterThan(5);
    expect(pings).toBeLessThan(15); // 60 without doubt
  });
});

describe('heartbeats', () => {
  it('SWIM-5: a node that wakes blames nobody for its pause, but for a silence after it', () => {
    const node = nodeOf();
    for (const nowMs of [0, 200]) {
      receive(node, message('b', { kind: 'heartbeat' }), nowMs);
      tick(node, nowMs);
    }
    tick(node, 60_000);
    expect(node.member('b')?.state).toBe('alive');
    for (const nowMs of [60_200, 60_400]) tick(node, nowMs);
    expect(node.member('b')?.state).toBe('suspect');
  });

  it.each([
    ['the silence of a member is suspicious', START + 1, 'suspect'],
    ['that of its earlier start is not', 2 * START, 'alive'],
  ])('%s', (_, incarnation, expected) => {
    const node = nodeOf({ probeIntervalMs: 2 ** 30, gossipIntervalMs: 5_000 });
    for (let nowMs = 0; nowMs <= 20_000; nowMs += 1_000) {
      receive(node, message('b', { kind: 'heartbeat' }), nowMs);
      tick(node, nowMs);
    }
    expect(node.phi('b', 25_000)).toBeGreaterThan(8);
    receive(node, message('c', { kind: 'gossip' }, [fact('b', { incarnation })]), 24_400);
    tick(node, 25_000);
    expect(node.member('b')?.state).toBe(expected);
  });
});

describe('limits', () => {
  it('membersMax: who left makes room, otherwise newcomers are refused and counted', () => {
    const node = nodeOf({ membersMax: 3 });
    receive(node, message('b', { kind: 'heartbeat' }));
    receive(node, message('c', { kind: 'heartbeat' }));
    receive(node, message('b', { kind: 'gossip' }, [fact('d')]));
    expect(node.refusedCount).toBe(1);
    receive(node, message('b', { kind: 'gossip' }, [fact('c', { state: 'left' }), fact('d')]));
    expect(node.members().map(({ id }) => id).toSorted()).toEqual(['a', 'b', 'd']);
    expect(node.refusedCount).toBe(1);
  });

  it('updatesMax and pageMax bound messages', () => {
    const node = nodeOf({ updatesMax: 2, pageMax: 4 });
    const others = Array.from({ length: 9 }, (_, index) => fact(`n${index}`));
    const ping = message('b', { kind: 'ping', target: 'a', sequence: 1 }, others);
    expect(receive(node, ping).messages[0].message.updates).toHaveLength(2);
    const pages = receive(node, message('b', { kind: 'digest', digest: 0 })).messages;
    expect(pages.map((page) => page.message.updates.length)).toEqual([4, 4, 3]);
    expect(pages.map((page) => page.message)).toMatchObject([
      { kind: 'view', last: false }, { last: false }, { last: true, answer: true },
    ]);
  });

  it('what a call gave rise to must be taken before the next', () => {
    const node = nodeOf();
    node.receive(message('b', { kind: 'heartbeat' }), 0);
    expect(() => node.tick(0)).toThrow('take() was called after the last change');
  });
});

describe('options', () => {
  it.each<[object, string]>([
    [{ id: '' }, 'id has 0 characters, must have 1 to 128'],
    [{ address: '' }, 'address has 0 characters, must have 1 to 256'],
    [{ start: 0 }, 'start is 0, must be an integer 1 to 1048575'],
    [{ probeTimeoutMs: 1_000 }, 'probeTimeoutMs is 1000, must be an integer 1 to 999'],
    [{ gossipFanout: 0 }, 'gossipFanout is 0, must be an integer 1 to 64'],
    [{ membersMax: 0 }, 'membersMax is 0, must be an integer 1 to 1048576'],
    [{ phi: { threshold: 0 } }, 'threshold is 0, must be an integer 1 to 300'],
    [{ fanout: 3 }, 'swim: unknown option fanout; known are id, address, start, random'],
  ])('DISTRIBUTION_OPTION_INVALID: %j', (options, text) => {
    expect(() => nodeOf(options)).toThrow(expect.objectContaining({
      code: 'DISTRIBUTION_OPTION_INVALID', message: expect.stringContaining(text) as string,
    }));
  });

  it.each(['lan', 'wan', 'local'] as const)('in the preset %s news lasts for a round', (name) => {
    const node = nodeOf(swimPresets[name]);
    receive(node, message('b', { kind: 'gossip' }, [fact('c'), fact('d')]));
    const told = tick(node, 0).filter(({ kind, updates }) =>
      kind === 'gossip' && updates.some(({ id }) => id === 'd'));
    expect(told).toHaveLength(3);
  });

  it.each(['lan', 'wan', 'local'] as const)('the preset %s is valid', (name) => {
    expect(nodeOf(swimPresets[name]).state).toBe('alive');
  });
});

/** What is due at a node of five when the shortest time-out of a suspicion of b has passed. */
function dueAfter(accusers: readonly (string | undefined)[]): readonly string[] {
  const node = nodeOf({ suspicionFactor: 4, probeIntervalMs: 1_000 });
  const suspicions = accusers.map((by) => fact('b', { state: 'suspect', ...(by && { by }) }));
  receive(node, message('c', { kind: 'gossip' }, [fact('d'), fact('e'), ...suspicions]));
  for (let nowMs = 0; nowMs < 4_000; nowMs += 100) tick(node, nowMs);
  node.tick(4_000);
  return node.take().events.filter(({ kind }) => kind === 'removalDue').map(({ id }) => id);
}

it('Lifeguard: only other accusers, by name, make a removal due sooner', () => {
  expect([['a', 'd', 'e'], ['a', 'd', 'd'], ['a', 'd', undefined]].map(dueAfter))
    .toEqual([['b'], [], []]);
});

it('a probe that has no answer goes by way of members that are alive, not its target', () => {
  const node = nodeOf({ indirectProbes: 9 });
  const facts = [fact('c'), fact('d'), fact('x'), fact('x', { state: 'left' })];
  receive(node, message('b', { kind: 'gossip' }, facts));
  const target = tick(node, 0).find((sent) => sent.kind === 'ping')?.target;
  for (let nowMs = 0; nowMs <= swimPresets.lan.probeTimeoutMs; nowMs += 100) node.tick(nowMs);
  const asked = node.take().messages.filter((sent) => sent.message.kind === 'pingRequest');
  expect([...asked.map(({ to }) => to), `${target}:1`].toSorted()).toEqual(['b:1', 'c:1', 'd:1']);
});

it('Lifeguard: a suspicion is news again with each new accuser', () => {
  const node = nodeOf({ suspicionFactor: 4 });
  const ping = message('c', { kind: 'ping', target: 'a', sequence: 1 });
  receive(node, message('c', { kind: 'gossip' }, [fact('d'), fact('e')]));
  const passedOn = ['d', 'd', 'e'].map((by) => {
    for (let sent = 0; sent < 10; sent += 1) receive(node, ping);
    receive(node, message('c', { kind: 'gossip' }, [fact('b', { state: 'suspect', by })]));
    return receive(node, ping).messages[0].message.updates.map((update) => update.by);
  });
  expect(passedOn).toEqual([['d'], [], ['e']]);
});

describe('a detector', () => {
  const slow = { id: 'a', address: 'a:1', start: 1, heartbeatIntervalMs: 6_000 };

  it('expects heartbeats as seldom as they come', () => {
    const options = { ...slow, goneMs: undefined as never, random: seededRandom(1) };
    const detector = resolveSwimOptions(options).detector();
    detector.heartbeat(0);
    expect([detector.silent(6_000), detector.silent(20_000)]).toEqual([false, true]);
  });

  it('is refused if it does not', () => {
    expect(() => nodeOf({ ...slow, detector: phiAccrual }))
      .toThrow('heartbeatIntervalMs is 6000, which the detector takes for a silence');
  });

  it('is given no time that is none, after which it would never find a silence', () => {
    expect(() => nodeOf().remove('b', undefined as never)).toThrow('the time is given');
    expect(() => phiAccrual().heartbeat(Number.NaN)).toThrow('the time is given');
  });
});
