/** `ganglion node`, as three people start it on one machine. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { inRoot } from '../bootstrap/paths.mjs';
import { capabilities } from '../test/capabilities.mjs';
import { makeFolder } from './command.mjs';
import { quickElections, startEtcd } from './etcd-servers.mjs';
import { faultyLink } from './faulty-link.mjs';
import { freePorts } from './free-ports.mjs';

const SCRIPT = inRoot('examples', 'nodes', 'dist', 'main.js');
const GUESTBOOK = inRoot('examples', 'nodes', 'dist', 'guestbook.js');

let place;
const started = [];
afterEach(async () => {
  for (const { child } of started) child.kill('SIGKILL');
  await Promise.all(started.splice(0).map(({ ended }) => ended));
  place.remove();
});

const LONG = { tags: 'long' };

const freeAddresses = async (count) =>
  (await freePorts(count)).map((port) => `tcp://127.0.0.1:${port}`);

function launch(id, listen, ...how) {
  const node = place.start('node', '--id', id, '--listen', listen, '--workers=1', ...how);
  started.push(node);
  return node;
}

async function start(id, listen, ...how) {
  const node = launch(id, listen, SCRIPT, ...how);
  await node.waitForOutput('stdout', `ready      node ${id} of cluster ganglion at ${listen}\n`);
  return node;
}

test('APP_NODE_ENDED: three commands make a cluster; one leaves, one is frozen out', async () => {
  place = makeFolder();
  const [first, second, third] = await freeAddresses(3);
  const a = await start('a', first, '--found');
  await a.waitForOutput('stdout', 'in the book: a\n');
  mkdirSync(place.path('settings'));
  writeFileSync(place.path('settings', 'b.json'), JSON.stringify({ join: [first] }));
  const b = await start('b', second, '--config', place.path('settings', 'b.json'));
  await b.waitForOutput('stdout', 'in the book: a, b\n');
  await b.waitForOutput('stdout', 'it takes three nodes to survive the loss of any one\n');
  const c = await start('c', third, '--join', first);
  await c.waitForOutput('stdout', 'in the book: a, b, c\n');

  // While there are three: of two, the frozen one may be the only voter.
  b.child.kill('SIGSTOP');
  await a.waitForOutput('stdout', 'node       b is gone\n');
  b.child.kill('SIGCONT');
  const { status, stdout } = await b.ended;
  expect({ status, last: stdout.trimEnd().split('\n').at(-1) }).toEqual({
    status: 1, last: expect.stringMatching(/^stopped {4}the system is in its cluster no more: /),
  });
  c.child.kill('SIGINT');
  await a.waitForOutput('stdout', 'node       c is gone\n');
  expect(await c.ended).toMatchObject({ status: 0, signal: null, stderr: '' });
  a.child.kill('SIGINT');
  expect(await a.ended).toMatchObject({ status: 0 });
});

test('CLUSTER-C5: a node says who leads, and when nobody does', LONG, async () => {
  place = makeFolder();
  const [first, second] = await freeAddresses(2);
  const a = await start('a', first, '--found');
  const b = await start('b', second, '--join', first);
  await b.waitForOutput('stdout', 'leader     a leads\n');
  a.child.kill('SIGSTOP');
  await b.waitForOutput('stdout', 'leader     no node leads the cluster: joins, failovers and ');
  a.child.kill('SIGCONT');
  await b.waitForOutput('stdout', 'a is alive\n');
  a.child.kill('SIGINT');
  await b.waitForOutput('stdout', 'leader     b leads\n');
  expect(await a.ended).toMatchObject({ status: 0, stderr: '' });
});

test('what is wrong with a line is one sentence', LONG, async () => {
  place = makeFolder();
  const [port] = await freePorts(1);
  const listen = `tcp://127.0.0.1:${port}`;
  writeFileSync(place.path('broken.json'), '{');
  writeFileSync(place.path('word'), 'hunter2');
  for (const [args, sentence] of [
    [[], 'node needs --id, a name of its own in the cluster'],
    [['--id', 'a', '--found', '--expect=3'], '--found and --expect were both given'],
    [['--id', 'a', '--config=broken.json'], '--config broken.json cannot be read'],
    [['--id', 'a', '--listen=7420'], 'listen is 7420, it must begin with one of tcp:, unix:, ws:'],
    [['--id', 'a', '--found', '--listen=tcp://x'], 'tcp://x'],
    [['broken.json', '--id', 'a'], 'broken.json cannot be loaded'],
    [['word', '--id', 'a'], 'word cannot be loaded: it has a ReferenceError, and may be no script'],
    [[GUESTBOOK, '--id', 'a', '--listen', listen],
      'exports no function start(system, id)'],
  ]) {
    const { status, stdout, stderr } = await place.run('node', ...args);
    expect({ status: status > 0, stdout }).toEqual({ status: true, stdout: '' });
    expect(stderr).toContain(sentence);
    expect(stderr.trimEnd().split('\n')).toHaveLength(1);
  }
});

test('a node with another secret is told so while it tries, and is counted', LONG, async () => {
  place = makeFolder();
  const [first, second] = await freeAddresses(2);
  for (const name of ['right', 'wrong']) writeFileSync(place.path(name), name.repeat(8));
  const a = await start('a', first, '--found', '--secret-file=right');
  const b = launch('b', second, '--join', first, '--secret-file=wrong');
  await b.waitForOutput('stdout', 'no member of the cluster ganglion has answered within 3000 ms');
  await b.waitForOutput('stdout', 'do both ends have the same secret');
  await a.waitForOutput('stdout', 'refused    a connection was closed: credential (');
  await a.waitForOutput('stdout', ' so far), with 127.0.0.1:');
  for (const { child, ended } of [a, b]) {
    child.kill('SIGKILL');
    expect((await ended).stdout).not.toMatch(/is alive|rightright|wrongwrong/);
  }
});

test('CLUSTER-C3: a new folder gets the id of a former node by --reuse-id only', LONG, async () => {
  place = makeFolder();
  const [first, second] = await freeAddresses(2);
  await start('a', first, '--found');
  const b = await start('b', second, '--join', first);
  b.child.kill('SIGINT');
  await b.ended;
  const anew = ['--join', first, '--folder=new'];
  expect(await launch('b', second, ...anew).ended)
    .toMatchObject({ status: 1, stderr: expect.stringContaining('(--reuse-id)') });
  await start('b', second, ...anew, '--reuse-id');
});

test('other nodes reach a node at its --public address', LONG, async () => {
  place = makeFolder();
  const [first, second] = await freeAddresses(2);
  await (await start('a', first, '--found')).waitForOutput('stdout', 'in the book: a\n');
  let passed = '';
  const mapping = await faultyLink(second, (text) => void (passed += text));
  onTestFinished(mapping.stop);
  const b = await start('b', second, '--join', first, '--public', mapping.url);
  await b.waitForOutput('stdout', `public     other nodes will connect to ${mapping.url}, which`);
  await b.waitForOutput('stdout', 'in the book: a, b\n');
  for (const service of ['cluster', 'actors']) expect(passed).toContain(service);
});

test('a node on port 0 says the port it got, and others reach it there', LONG, async () => {
  place = makeFolder();
  const a = launch('a', 'tcp://127.0.0.1:0', SCRIPT, '--found');
  let said = '';
  a.child.stdout.on('data', (text) => void (said += text));
  await a.waitForOutput('stdout', 'in the book: a\n');
  const [, address] = /^ready .* at (.*)$/m.exec(said);
  expect(address).toMatch(/^tcp:\/\/127\.0\.0\.1:[1-9]\d*$/);
  const b = launch('b', 'tcp://127.0.0.1:0', SCRIPT, '--join', address);
  await b.waitForOutput('stdout', 'in the book: a, b\n');
});

test('a node whose script leaves the cluster ends with status 0', LONG, async () => {
  place = makeFolder();
  writeFileSync(place.path('job.mjs'), 'export const start = (system) => system.leave();');
  const { ended } = launch('a', 'tcp://127.0.0.1:0', place.path('job.mjs'), '--found');
  expect(await ended).toMatchObject({ status: 0, stderr: '' });
});

/** A founder whose script has these lines in its `start`. */
function scripted(lines) {
  place = makeFolder();
  writeFileSync(place.path('job.mjs'), `
    import { setTimeout as sleep } from 'node:timers/promises';
    import { Guestbook } from '${pathToFileURL(GUESTBOOK)}';
    export async function start(system, id, signal) { ${lines} }`);
  return launch('a', 'tcp://127.0.0.1:0', place.path('job.mjs'), '--found');
}

test.each([
  ['in its start', 'await system.leave(); await sleep(1500); console.log("done");'],
  ['later', 'sleep(1).then(() => system.stop()).then(() => sleep(1, "done")).then(console.log);'],
])('a timer does not keep a node that its script ends %s', LONG, async (_, lines) => {
  expect(await scripted(`setInterval(() => {}, 1000); ${lines}`).ended)
    .toMatchObject({ status: 0, stdout: expect.stringMatching(/\ndone\n$/), stderr: '' });
});

test('a script that fails after it has stopped its node fails the command', LONG, async () => {
  expect(await scripted('await system.stop(); throw new Error("no report");').ended)
    .toMatchObject({ status: 1, stdout: expect.stringContaining('stopped    no report\n') });
});

test.each([
  ['is told first', `
    signal.onabort = () => console.log('told', system.spawn(Guestbook) !== undefined);
    void sleep(60_000, 0, { signal });`, 0, 'told true\n'],
  ['goes on asking', `
    const book = system.singleton('book', Guestbook);
    await book.ask.sign(id);
    system.stopping.then(() => system.stop()).then(() => book.ask.sign(id));
    system.stopping.then(() => setInterval(() => system.spawn(Guestbook), 1));`, 0, ''],
  ['fails then', 'signal.onabort = () => { throw new Error("no flush"); };', 1, 'no flush\n'],
  ['fails then in its start', `
    console.log('runs');
    await new Promise((resolve) => { signal.onabort = resolve; });
    throw new Error('no flush');`, 1, 'no flush\n'],
])('a node leaves in order whose script %s', LONG, async (_, lines, status, said) => {
  const node = scripted(`${lines} console.log('runs');`);
  await node.waitForOutput('stdout', 'runs\n');
  node.child.kill('SIGTERM');
  const stdout = expect.stringContaining(`${said}left       node a has left the cluster\n`);
  expect(await node.ended).toMatchObject({ status, stdout, stderr: '' });
});

test('a script that waits for its signal may stop its node', LONG, async () => {
  const node = scripted('void system.stop(); await sleep(60_000, 0, { signal });');
  expect(await node.ended).toMatchObject({ status: 0, stderr: '' });
});

test('ACTORS-T1: a busy main thread and a computing worker delay no heartbeat', LONG, async () => {
  place = makeFolder();
  const [first, second] = await freeAddresses(2);
  const a = await start('a', first, '--found');
  const b = launch('b', second, inRoot('tools', 'e2e', 'busy-node.mjs'), '--join', first);
  await b.waitForOutput('stdout', 'both are done\n');
  b.child.kill('SIGINT');
  await a.waitForOutput('stdout', 'b is gone\n');
  a.child.kill('SIGKILL');
  expect((await a.ended).stdout.match(/b is \w+/g)).toEqual(['b is alive', 'b is gone']);
});

test.each([
  ['--etcd=foo', 'endpoint foo is none'],
  ['--network=moon', 'network is moon'],
  ['--gpus=cdua', 'gpus has the backends cdua'],
  ['--dns=shop:99999', 'port is 99999'],
])('%s ends with status 2, and no cluster is founded', async (flag, text) => {
  place = makeFolder();
  expect(await launch('a', 'tcp://127.0.0.1:0', '--found', flag).ended)
    .toMatchObject({ status: 2, stdout: '', stderr: expect.stringContaining(text) });
  expect(existsSync(place.path('nodes'))).toBe(false);
});

const hasEtcd = capabilities(inRoot()).includes('etcd');

test.runIf(hasEtcd)('of two on etcd, one goes on', LONG, async () => {
  place = makeFolder();
  const servers = await startEtcd(1, { flags: quickElections });
  onTestFinished(() => servers.stop());
  const etcd = `--etcd=${servers.endpoints[0]}`;
  const [first, second] = await freeAddresses(2);
  const a = await start('a', first, etcd, '--found');
  await a.waitForOutput('stdout', 'it takes two nodes to survive the loss of any one\n');
  await a.waitForOutput('stdout', 'in the book: a\n');
  const b = await start('b', second, etcd, '--join', first);
  await b.waitForOutput('stdout', 'in the book: a, b\n');
  a.child.kill('SIGKILL');
  await b.waitForOutput('stdout', 'node       a is gone\n');
  b.child.kill('SIGINT');
  const { status, stdout } = await b.ended;
  expect([status, stdout.includes('it takes')]).toEqual([0, false]);
});

test.each([
  ['while it waits for its seeds', '--join', 'has answered', 143, ''],
  ['in order as a member', '--found', 'ready', 0, 'has left the cluster'],
])('the first process of a container ends at a kill %s', async (_, flag, seen, status, said) => {
  place = makeFolder();
  const [own, nobody] = await freeAddresses(2);
  // A real one would need a namespace; only the status tells that this one has listened.
  vi.stubEnv('NODE_OPTIONS',
    `--import data:text/javascript,Object.defineProperty(process,'pid',{value:1})`);
  const node = launch('a', own, flag, ...flag === '--join' ? [nobody] : []);
  vi.unstubAllEnvs();
  await node.waitForOutput('stdout', seen);
  node.child.kill('SIGTERM');
  expect(await node.ended).toMatchObject({ status, stdout: expect.stringContaining(said) });
});
