/** `createNode` composes a node from its parts (ARCHITECTURE section 9). */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createNode, etcd, phiAccrual, raft, seedFile, swim, tcp } from '@ganglion/app/node';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { inRoot } from '../bootstrap/paths.mjs';
import { capabilities } from '../test/capabilities.mjs';
import { quickElections, startEtcd } from './etcd-servers.mjs';
import { freePorts } from './free-ports.mjs';
import { abacus, Cell, named } from './outside-parts.mjs';

const PATIENCE = { timeout: 30_000 };
const LONG = { tags: ['long'] };
const running = [];
let folder;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ganglion-parts-'));
});
afterEach(async () => {
  await Promise.all(running.splice(0).map((system) => system.stop()));
  rmSync(folder, { recursive: true });
});

async function start(id, options) {
  const system = await createNode({
    id, cluster: 'shop', folder: join(folder, id), root: new URL('.', import.meta.url).href,
    bootstrap: id === 'a', system: { workers: 1 }, ...options,
  });
  running.push(system);
  return system;
}

it('nodes with certificates meet by a file, see load, and place by device', LONG, async () => {
  const [first, second] = (await freePorts(2)).map((port) => `tcp://127.0.0.1:${port}`);
  const [certificateFile, keyFile, authorityFile] = ['member.pem', 'member.key', 'authority.pem']
    .map((name) => inRoot('packages/runtime/src/fixtures/certificates', name));
  const path = join(folder, 'seeds');
  writeFileSync(path, first);
  const parts = {
    transport: tcp({ tls: { certificateFile, keyFile, authorityFile } }),
    discovery: seedFile({ path }),
    membership: swim({ network: 'local', detector: phiAccrual({ threshold: 9 }) }),
    consensus: raft({ votersMax: 1 }),
  };
  const a = await start('a', { ...parts, listen: first });
  await start('b', { ...parts, listen: second, gpu: abacus() });
  await expect.poll(() => a.nodes(), PATIENCE).toMatchObject([
    { id: 'b', state: 'alive', gpus: [{ name: 'oak' }], load: { gpuUsage: [0.25] } },
  ]);
  const [{ number, load }] = a.nodes();
  expect(load.memoryUsage).toBeGreaterThan(0);
  const ofHandler = await a.spawn(Cell, { count: 0 }).ask.divide();
  for (const cell of [a.spawn(Cell, { count: 2 }, { device: 'abacus' }), ofHandler.as(Cell)]) {
    expect([await cell.ask.get(), cell.id.node]).toEqual([2, number]);
  }
});

it('a node tells of mail for an actor that another node does not have', LONG, async () => {
  const [first, second] = (await freePorts(2)).map((port) => `tcp://127.0.0.1:${port}`);
  const letters = [];
  const onEvent = (event) => event.kind === 'deadLetter' && letters.push(event);
  const a = await start('a', { listen: first, system: { workers: 1, onEvent } });
  await start('b', { listen: second, seeds: [first] });
  await expect.poll(() => a.nodes(), PATIENCE).toMatchObject([{ state: 'alive' }]);
  a.actorOn('b', 'nobody', Cell).tell.bump();
  await expect.poll(() => letters, PATIENCE)
    .toMatchObject([{ worker: undefined, receiver: 'Cell on b', message: 'bump' }]);
});

const skip = !capabilities(inRoot()).includes('etcd');

it('nodes on a transport from outside let an etcd decide', { skip, ...LONG }, async () => {
  const servers = await startEtcd(1, { flags: quickElections });
  onTestFinished(() => servers.stop());
  const parts = { transport: named({ folder }), consensus: etcd({ endpoints: servers.endpoints }) };
  const a = await start('a', { ...parts, listen: 'first' });
  await start('b', { ...parts, listen: 'second', seeds: ['first'] });
  await expect.poll(() => a.nodes(), PATIENCE).toMatchObject([{ state: 'alive' }]);
  expect(await a.spawn(Cell, { count: 3 }, { node: 'b' }).ask.get()).toBe(3);
  expect(existsSync(join(folder, 'a', 'raft'))).toBe(false);
});
