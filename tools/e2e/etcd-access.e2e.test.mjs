/** `etcd()` where etcd wants a certificate or a login, and where there is something else. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { etcd } from '@ganglion/distribution';
import { nodeRuntime } from '@ganglion/runtime';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { inRoot } from '../bootstrap/paths.mjs';
import { capabilities } from '../test/capabilities.mjs';
import { quickElections, startEtcd } from './etcd-servers.mjs';

const present = capabilities(inRoot());
const { clock, timers } = nodeRuntime();
const bytes = (text) => new TextEncoder().encode(text);
const base64 = (text) => Buffer.from(text).toString('base64');
const cleanups = [];

afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

async function start(flags = []) {
  const servers = await startEtcd(1, { flags: [...quickElections, ...flags] });
  cleanups.push(servers.stop);
  return servers;
}

async function node(options) {
  const consensus = await etcd({ id: 'a', founders: ['a'], clock, timers, ...options });
  cleanups.push(() => consensus.stop());
  return consensus;
}

async function call([endpoint], path, body) {
  const response = await fetch(endpoint + path, { method: 'POST', body: JSON.stringify(body) });
  expect(await response.json()).toHaveProperty('header');
}

/** Has etcd take itself for full, or no longer. */
async function alarm([endpoint], action) {
  const body = JSON.stringify({ action, memberID: '1', alarm: 'NOSPACE' });
  await fetch(`${endpoint}/v3/maintenance/alarm`, { method: 'POST', body });
}

async function fillUp(consensus) {
  for (;;) await consensus.propose(new Uint8Array(200_000));
}

const refusal = (reason) => ({
  code: 'DISTRIBUTION_ETCD_REFUSED',
  message: expect.stringMatching(`^etcd refuses an access to /ganglion: .*${reason}`),
});

describe.skipIf(!present.includes('etcd'))('etcd()', () => {
  it('DISTRIBUTION_ETCD_REFUSED: logs in, again if need be, and keeps to its prefix', async () => {
    const servers = await start();
    const { endpoints } = servers;
    const prefix = '/runs';
    const permission = { permType: 2, key: base64(`${prefix}/`), range_end: base64(`${prefix}0`) };
    await call(endpoints, '/v3/auth/role/add', { name: 'trainer' });
    await call(endpoints, '/v3/auth/role/grant', { name: 'trainer', perm: permission });
    for (const [name, role] of [['root', 'root'], ['ada', 'trainer']]) {
      await call(endpoints, '/v3/auth/user/add', { name, password: 'secret' });
      await call(endpoints, '/v3/auth/user/grant', { user: name, role });
    }
    await call(endpoints, '/v3/auth/enable', {});
    const [endpoint] = endpoints;
    await expect(node({ endpoints, prefix })).rejects.toMatchObject({
      code: 'DISTRIBUTION_ETCD_REFUSED',
      message: `etcd at ${endpoint} refuses a client without a user: `
        + 'authentication failed, invalid user ID or password',
    });
    await expect(node({ endpoints, prefix, user: 'ada', password: 'x' })).rejects.toMatchObject({
      code: 'DISTRIBUTION_ETCD_REFUSED',
      message: `etcd at ${endpoint} refuses the user ada: `
        + 'authentication failed, invalid user ID or password',
    });
    const ada = { endpoints, user: 'ada', password: 'secret', retryMs: 20 };
    await expect(node({ ...ada, prefix: '/others' })).rejects.toMatchObject({
      code: 'DISTRIBUTION_ETCD_REFUSED',
      message: 'etcd refuses an access to /others: permission denied',
    });
    const consensus = await node({ ...ada, prefix });
    expect(await consensus.propose(bytes('x'))).toBe(1);
    await servers.kill(0);
    await servers.start(0); // which forgets its tokens
    expect(await consensus.propose(bytes('y'))).toBe(2);
    await consensus.read();
  });

  it.skipIf(!present.includes('openssl'))('checks certificates on both sides', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ganglion-etcd-tls-'));
    cleanups.push(() => rmSync(folder, { recursive: true, force: true }));
    const [cert, key] = [join(folder, 'cert.pem'), join(folder, 'key.pem')];
    execFileSync('openssl', [
      'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes',
      '-subj', '/CN=etcd', '-addext', 'subjectAltName=IP:127.0.0.1',
      '-addext', 'extendedKeyUsage=serverAuth,clientAuth', '-keyout', key, '-out', cert,
    ], { stdio: 'ignore' });
    const { endpoints } = await start([
      `--cert-file=${cert}`, `--key-file=${key}`, `--trusted-ca-file=${cert}`, '--client-cert-auth',
    ]);
    const failure = (reason) => ({
      code: 'DISTRIBUTION_ETCD_UNREACHABLE',
      message: expect.stringMatching(`^no endpoint of etcd answers: ${endpoints[0]}: .*${reason}`),
    });
    vi.stubEnv('NODE_TLS_REJECT_UNAUTHORIZED', '0'); // which changes nothing
    onTestFinished(() => void vi.unstubAllEnvs());
    await expect(node({ endpoints })).rejects.toMatchObject(failure('self-signed certificate'));
    const tls = { ca: readFileSync(cert) };
    await expect(node({ endpoints, tls })).rejects.toMatchObject(failure('certificate'));
    const own = { cert: readFileSync(cert), key: readFileSync(key) };
    const consensus = await node({ endpoints, tls: { ...tls, ...own } });
    expect(await consensus.propose(bytes('x'))).toBe(1);
  });

  it('DISTRIBUTION_PREFIX_IN_USE: leaves the keys of others alone', async () => {
    const { endpoints } = await start();
    await call(endpoints, '/v3/kv/put', { key: base64('/shop/cart'), value: base64('7') });
    await expect(node({ endpoints, prefix: '/shop' })).rejects.toMatchObject({
      code: 'DISTRIBUTION_PREFIX_IN_USE',
      message: '/shop/cart is not of a group of this version: choose a prefix of its own',
    });
  });

  it('DISTRIBUTION_ETCD_UNSUPPORTED: says how to get the JSON API', async () => {
    const { endpoints } = await start(['--enable-grpc-gateway=false']);
    await expect(node({ endpoints })).rejects.toMatchObject({
      code: 'DISTRIBUTION_ETCD_UNSUPPORTED',
      message: `${endpoints[0]} has no JSON API: start etcd with --enable-grpc-gateway`,
    });
  });

  it('DISTRIBUTION_ETCD_REFUSED: what etcd has no room for, and nothing else', async () => {
    const { endpoints } = await start(['--quota-backend-bytes=3000000']);
    const consensus = await node({ endpoints, commandBytesMax: 3_000_000, retryMs: 20 });
    await expect(consensus.propose(new Uint8Array(1_600_000))).rejects
      .toMatchObject(refusal('request is too large'));
    let done = 0;
    const fill = async () => {
      for (;;) done = await consensus.propose(new Uint8Array(200_000));
    };
    await expect(fill()).rejects.toMatchObject(refusal('database space exceeded'));
    await consensus.read();
    expect(consensus.status().committedIndex).toBe(done);
  });

  it('WRITER-1: keeps to the limits of an etcd that takes less at once', async () => {
    const { endpoints } = await start(['--max-txn-ops=32', '--max-request-bytes=100000']);
    const consensus = await node({ endpoints, retryMs: 20 });
    const sizes = Array.from({ length: 100 }, (_, at) => (at === 50 ? 200_000 : 40_000 * (at % 2)));
    const outcomes = await Promise.all(sizes.map((size) =>
      consensus.propose(new Uint8Array(size)).catch(({ message }) => message)));
    const indices = Array.from({ length: 99 }, (_, at) => at + 1);
    expect(outcomes).toEqual(indices.toSpliced(50, 0, refusal('request is too large').message));
  });

  it('stops where etcd was wiped and another group has passed its revision', async () => {
    const [wiped, next] = [await start(), await start()];
    const founders = ['a', 'b'];
    const b = await node({ id: 'b', founders, endpoints: [...wiped.endpoints, ...next.endpoints] });
    await Promise.all(['old', 'old'].map((word) => b.propose(bytes(word))));
    const a = await node({ founders, endpoints: next.endpoints });
    for (let count = 0; count < 10; count += 1) await a.propose(bytes('new'));
    await wiped.stop();
    await expect(b.propose(bytes('late'))).rejects.toThrow('the group below /ganglion is gone');
    const seen = await Array.fromAsync(b.committed(1), ({ command }) => `${Buffer.from(command)}`);
    await a.read();
    expect([seen, a.status().committedIndex]).toEqual([['old', 'old'], 10]);
  });

  it('DISTRIBUTION_ETCD_REFUSED: a start for whose session etcd has no room', async () => {
    const { endpoints } = await start(['--quota-backend-bytes=100000']);
    const full = refusal('database space exceeded');
    await expect(fillUp(await node({ endpoints, retryMs: 20 }))).rejects.toMatchObject(full);
    await expect(node({ endpoints })).rejects.toMatchObject(full);
  });

  it('DISTRIBUTION_ETCD_REFUSED: a release without room, which is made once there is', async () => {
    const { endpoints } = await start();
    const consensus = await node({ endpoints, retryMs: 20 });
    const lease = await consensus.lease('trainer');
    const next = consensus.lease('trainer');
    await consensus.propose(bytes('after the claim'));
    await alarm(endpoints, 'ACTIVATE');
    await expect(lease.release()).rejects.toMatchObject(refusal('database space exceeded'));
    expect(lease.isHeld()).toBe(false);
    await alarm(endpoints, 'DEACTIVATE');
    expect((await next).isHeld()).toBe(true);
  });

  it('stands for leader again after a refusal, although nobody writes', async () => {
    const { endpoints } = await start();
    const consensus = await node({ endpoints, retryMs: 20 });
    await alarm(endpoints, 'ACTIVATE');
    const claims = { key: base64('/ganglion/claims/'), range_end: base64('/ganglion/claims0') };
    await call(endpoints, '/v3/kv/deleterange', claims);
    await expect.poll(() => consensus.status().leader).toBe(undefined);
    await expect(consensus.propose(bytes('after the claim'))).rejects
      .toMatchObject(refusal('database space exceeded'));
    await alarm(endpoints, 'DEACTIVATE');
    await expect.poll(() => consensus.status().leader).toBe('a');
  });
});
