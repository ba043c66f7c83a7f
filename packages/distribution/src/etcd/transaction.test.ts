import { expect, it } from 'vitest';
import { Calls } from './calls.js';
import type { Request } from './calls.js';
import { GROUP } from './group-keys.js';
import { GroupView } from './group-view.js';
import { founding, transactionOf } from './transaction.js';
import type { Operation } from './transaction.js';

const text = (base64: string): string => Buffer.from(base64, 'base64').toString();

/** A put as `key=value`, a deletion as `-key` or `-from..to`. */
function readable(operation: Operation): string {
  if ('request_put' in operation) {
    const { key, value, lease } = operation.request_put;
    return `${text(key)}=${text(value)}${lease === undefined ? '' : ` (${lease})`}`;
  }
  const { key, range_end } = operation.request_delete_range;
  return `-${text(key)}${range_end === undefined ? '' : `..${text(range_end)}`}`;
}

const numbered = (n: number): string => String(n).padStart(16, '0');
const writer = { id: 'a', boot: '77', session: '78' };

/** A group of `a` and `b` with 5 commands, of which the last 2 are retained. */
function viewOfFive(): GroupView {
  const view = new GroupView('/g', { retainedMax: 2, retainedBytesMax: 100 });
  const keys: readonly [string, string][] = [
    ...[4, 5].map((n): [string, string] => [`commands/${numbered(n)}`, `${n}`]),
    [GROUP, '{"ganglion":1,"foundedMs":9,"commands":5,"claims":2}'],
    ['members/"a"', '{"isMember":true,"boot":"5","done":2}'],
    ['members/"b"', '{"isMember":true,"boot":"6","done":9}'],
  ];
  view.load(keys.map(([key, value]) => (
    { key, value: Buffer.from(value), revision: 30, session: '0' }
  )), 31);
  return view;
}

it('carries out calls in order if the group is unchanged, and writes the group last', () => {
  const calls = new Calls();
  const results: unknown[] = [];
  const requests: readonly Request[] = [
    { kind: 'command', data: Buffer.from('x') },
    { kind: 'claim', name: 'lease t' },
    { kind: 'release', epoch: 1 },
    { kind: 'change', change: { add: 'c' } },
    { kind: 'change', change: { remove: 'b' } },
    { kind: 'command', data: Buffer.from('y') },
  ];
  for (const request of requests) calls.add(request, (result) => results.push(result));
  const { compare, success } = transactionOf('/g', viewOfFive(), writer, calls.next(100));
  expect(compare).toEqual([
    { key: btoa('/g/group'), target: 'MOD', mod_revision: '30' },
    { key: btoa('/g/group'), target: 'VALUE', value: btoa(viewOfFive().group.text) },
  ]);
  expect(success.map(readable)).toEqual([
    `/g/commands/${numbered(6)}=x`,
    `/g/claims/${numbered(3)}={"name":"lease t","member":"a"} (78)`,
    `-/g/claims/${numbered(1)}`,
    `/g/commands/${numbered(7)}=y`,
    '/g/members/"c"={"isMember":true,"boot":"","done":0}',
    '/g/members/"b"={"isMember":false,"boot":"6","done":9}',
    '/g/members/"a"={"isMember":true,"boot":"77","done":6}',
    `-/g/commands/${numbered(0)}../g/commands/${numbered(4)}`,
    '-/g/turns/"a"',
    '/g/group={"ganglion":1,"foundedMs":9,"commands":7,"claims":3}',
  ]);
  calls.done(5);
  expect(results).toEqual([6, 3, 0, 0, 0]);
  expect(calls.size).toBe(1);
});

it('takes as many calls as fit, and one at least', () => {
  const calls = new Calls();
  for (const size of [60, 50, 50]) {
    calls.add({ kind: 'command', data: Buffer.alloc(size) }, () => undefined);
  }
  expect(calls.next(40)).toHaveLength(1);
  expect(calls.next(110)).toHaveLength(2);
  for (let n = 0; n < 200; n += 1) calls.add({ kind: 'release', epoch: n }, () => undefined);
  const batch = calls.next(1_000);
  // etcd takes no more than 128 operations in a transaction by default.
  expect(transactionOf('/g', viewOfFive(), writer, batch).success.length).toBeLessThanOrEqual(128);
});

it('CLUSTER-C1: founds a group only where there is none', () => {
  const { compare, success } = founding('/g', ['a', 'b', 'a'], 9);
  expect(compare).toMatchObject([{ target: 'MOD', mod_revision: '0' }]);
  expect(success.map(readable)).toEqual([
    '/g/members/"a"={"isMember":true,"boot":"","done":0}',
    '/g/members/"b"={"isMember":true,"boot":"","done":0}',
    '/g/group={"ganglion":1,"foundedMs":9,"commands":0,"claims":0}',
  ]);
});
