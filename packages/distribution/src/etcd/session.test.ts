import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it } from 'vitest';
import type { Answer } from './gateway.js';
import { Session } from './session.js';

const LEASE_MS = 3_000;

/** A session whose etcd takes `delayMs` for an answer. */
function session(delayMs: number) {
  const { clock, timers, run } = virtualTime();
  const etcd = { isLost: false, isExpired: false, asked: [] as (readonly [string, object])[] };
  const silent = new Set<string>();
  const gateway = {
    endpoint: '0',
    prefer: (endpoint: string): void => void (gateway.endpoint = endpoint),
    pass: (endpoint: string): void => void (gateway.endpoint = `${Number(endpoint) + 1}`),
    call: async <Body>(path: string, body: object): Promise<Answer<Body>> => {
      etcd.asked.push([path, body]);
      await timers.sleep(silent.has(gateway.endpoint) ? 2 * LEASE_MS : delayMs);
      if (etcd.isLost) return { kind: 'lost', reason: 'x' };
      const kept = { result: etcd.isExpired ? {} : { TTL: '5' } };
      return { kind: 'done', body: { ID: `${etcd.asked.length}`, ...kept } as Body };
    },
  };
  const warnings: string[] = [];
  const made = new Session({
    gateway, clock, leaseMs: LEASE_MS, granted: () => undefined, refused: () => undefined,
    warn: (text) => warnings.push(text),
  });
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 100) {
      made.tick();
      await run(100);
    }
  };
  return { etcd, gateway, silent, made, pass, warnings };
}

it('CLUSTER-C6: is valid from the question on, for less than etcd keeps it', async () => {
  const { etcd, made, pass } = session(1_000);
  await pass(1_100);
  expect(etcd.asked[0]).toEqual(['/v3/lease/grant', { TTL: '5' }]); // seconds, 1.5 leases
  expect(made.grant?.isValid).toBe(true);
  etcd.isLost = true;
  await pass(LEASE_MS - 1_200);
  expect(made.grant?.isValid).toBe(true);
  await pass(100);
  expect(made.grant?.isValid).toBe(false);
});

it('SESSION-2: tells once that it has lapsed, and once that it is back', async () => {
  const { etcd, pass, warnings } = session(0);
  const outage = async (ms: number): Promise<void> => {
    etcd.isLost = true;
    await pass(ms);
    etcd.isLost = false;
    await pass(LEASE_MS);
  };
  await outage(2 * LEASE_MS); // before the first grant
  await outage(LEASE_MS / 2);
  expect(warnings).toEqual([]);
  await outage(3 * LEASE_MS);
  await outage(2 * LEASE_MS);
  const told = [
    'this node has no session in etcd, so it holds no lease and its calls wait; 0: x',
    'this node has a session in etcd again',
  ];
  expect(warnings).toEqual([...told, ...told]);
});

it('is renewed three times in its length', async () => {
  const { etcd, made, pass } = session(0);
  await pass(10 * LEASE_MS);
  expect(made.grant?.isValid).toBe(true);
  expect(etcd.asked).toHaveLength(30);
});

it('CONSENSUS-4: a grant that etcd has ended is never valid again', async () => {
  const { etcd, made, pass } = session(0);
  await pass(100);
  const first = made.grant;
  etcd.isExpired = true;
  await pass(LEASE_MS);
  etcd.isExpired = false;
  await pass(LEASE_MS);
  expect([first?.isValid, made.grant?.isValid]).toEqual([false, true]);
  expect(made.grant?.id).not.toBe(first?.id);
  expect(made.boot).toBe(first?.id);
});

it('SESSION-1: stays valid while two endpoints are silent, and when they answer', async () => {
  const { silent, made, pass } = session(0);
  await pass(100);
  silent.add('0').add('1');
  for (let passedMs = 0; passedMs < 4 * LEASE_MS; passedMs += 100) {
    await pass(100);
    expect(made.grant?.isValid, `after ${passedMs} ms`).toBe(true);
  }
});

it('SESSION-1: goes back from a silent endpoint to one that was slow', async () => {
  const { gateway, silent, pass } = session(700);
  silent.add('1');
  await pass(1_600);
  expect(gateway.endpoint).toBe('1');
  await pass(200);
  expect(gateway.endpoint).toBe('0');
});

it('CONSENSUS-4: a renewal that comes for a grant that was given up is void', async () => {
  const { etcd, made, pass } = session(300);
  await pass(1_100);
  expect(etcd.asked.at(-1)?.[0]).toBe('/v3/lease/keepalive');
  const { grant } = made;
  void made.end();
  await pass(300);
  expect(grant?.isValid).toBe(false);
});
