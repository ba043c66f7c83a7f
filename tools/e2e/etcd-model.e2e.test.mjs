/** The etcd of the simulation and a real one are given the same calls, and answer the same. */
import { seededRandom } from '@ganglion/runtime';
import { expect, onTestFinished, test } from 'vitest';
import { EtcdModel } from '../../packages/distribution/dist/testing/etcd/etcd-model.js';
import { inRoot } from '../bootstrap/paths.mjs';
import { capabilities } from '../test/capabilities.mjs';
import { quickElections, startEtcd } from './etcd-servers.mjs';

const CALLS = 1_500;
/** What `etcd()` reads of an answer. */
const FIELDS = [
  'result', 'header', 'revision', 'code', 'message', 'succeeded', 'kvs', 'more', 'key', 'value',
  'mod_revision', 'lease', 'ID', 'TTL', 'keys', 'events', 'type', 'kv', 'canceled',
  'compact_revision', 'count',
];
const keyOf = (n) => btoa(`k${n}`);
const ALL = { key: keyOf(0), range_end: btoa('l') };
const read = (answer) => JSON.parse(JSON.stringify(answer, FIELDS));

/** Calls as `etcd()` makes them, on eight keys and the last three leases. */
function callsOf(random, model) {
  let granted = 0;
  const lease = () => String(Math.max(1, granted - random.below(3)));
  const put = (n) => ({
    key: keyOf(n), value: btoa('v'.repeat(random.below(3))),
    ...(random.below(3) === 0 && { lease: lease() }),
  });
  const comparison = (key) => {
    const [{ mod_revision = '0' } = {}] = model.call('/v3/kv/range', { key }).body.kvs ?? [];
    return [
      { key, target: 'MOD', mod_revision },
      { key, target: 'MOD', mod_revision: '0' },
      { key, target: 'LEASE', lease: lease() },
      { key, target: 'VALUE', value: btoa('v'.repeat(random.below(3))) },
    ][random.below(4)];
  };
  const transaction = () => ['/v3/kv/txn', {
    compare: [comparison(keyOf(random.below(8)))].slice(random.below(2)),
    success: [
      { request_put: put(random.below(4)) },
      { request_delete_range: { key: keyOf(4), range_end: keyOf(5 + random.below(4)) } },
    ].slice(random.below(2)),
  }];
  const kinds = [
    transaction,
    transaction,
    () => ['/v3/kv/put', put(random.below(8))],
    () => ['/v3/kv/put', put(random.below(8))],
    () => ['/v3/kv/range', { key: keyOf(random.below(8)) }],
    () => ['/v3/kv/range', { ...ALL, limit: '4', revision: String(past(random, model)) }],
    () => ['/v3/kv/range', { ...ALL, key: keyOf(random.below(8)), count_only: true }],
    () => ['/v3/lease/grant', { TTL: '900', ID: String(granted += 1) }],
    () => ['/v3/lease/keepalive', { ID: lease() }],
    () => ['/v3/lease/revoke', { ID: lease() }],
    () => ['/v3/lease/timetolive', { ID: lease(), keys: true }],
  ];
  return () => kinds[random.below(kinds.length)]();
}

const past = (random, model) => Math.max(1, model.revision - random.below(12));

async function linesOf(response, count) {
  let text = '';
  for await (const part of response.body.pipeThrough(new TextDecoderStream())) {
    text += part;
    if (text.split('\n').length > count) break;
  }
  return text.split('\n').slice(0, count).map((line) => read(JSON.parse(line)));
}

test.skipIf(!capabilities(inRoot()).includes('etcd'))(`${CALLS} calls, and watches`, async () => {
  const servers = await startEtcd(1, { flags: quickElections });
  onTestFinished(() => servers.stop());
  const post = (path, body) =>
    fetch(new URL(path, servers.endpoints[0]), { method: 'POST', body: JSON.stringify(body) });
  const random = seededRandom(1);
  const model = new EtcdModel({ monotonicMs: () => 0 });
  const next = callsOf(random, model);
  const seen = new Set();
  let compacted = 0;
  for (let n = 1; n <= CALLS; n += 1) {
    const [path, body] = next();
    const response = await post(path, body);
    const real = { status: response.status, ...read(await response.json()) };
    if (path.endsWith('timetolive')) delete real.TTL; // it runs, and is not read
    if (!body.count_only) delete real.count;
    real.keys?.sort();
    const { status, body: answer } = model.call(path, body);
    expect({ status, ...read(answer) }, `${n}: ${path} ${JSON.stringify(body)}`).toEqual(real);
    seen.add(`${path} ${real.code ?? 'done'}`);
    if (n % 100 === 0) {
      await post('/v3/kv/compaction', { revision: String(compacted = model.revision) });
      model.compact();
    }
    const from = past(random, model);
    // Versions of etcd differ in what they have of the revision of a compaction.
    if (n % 20 !== 5 || model.revision === 1 || from === compacted) continue;
    const watch = { ...ALL, start_revision: String(from) };
    const expected = [model.created(), model.watch(watch)].map(read);
    expect(await linesOf(await post('/v3/watch', { create_request: watch }), 2)).toEqual(expected);
    seen.add(`watch ${from < compacted}`);
  }
  // Seven calls, four of which may be refused, and watches that are compacted or not.
  expect([...seen]).toHaveLength(7 + 4 + 2);
}, 120_000);
