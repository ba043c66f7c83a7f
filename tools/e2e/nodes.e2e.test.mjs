/** `ganglion node`, as three people start it on one machine. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { afterEach, expect, test } from 'vitest';
import { inRoot } from '../bootstrap/paths.mjs';
import { makeFolder } from './command.mjs';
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

test('APP_NODE_ENDED: three commands make a cluster; one leaves, one is frozen out', async () => {
  place = makeFolder();
  const [first, second, third] = (await freePorts(3)).map((port) => `tcp://127.0.0.1:${port}`);
  const start = async (id, listen, ...how) => {
    const node = place.start('node', SCRIPT, '--id', id, '--listen', listen, '--workers=1', ...how);
    started.push(node);
    await node.waitForOutput('stdout', `ready      node ${id} of cluster ganglion at ${listen}\n`);
    return node;
  };
  const a = await start('a', first, '--found');
  await a.waitForOutput('stdout', 'in the book: a\n');
  mkdirSync(place.path('settings'));
  writeFileSync(place.path('settings', 'b.json'), JSON.stringify({ join: [first] }));
  const b = await start('b', second, '--config', place.path('settings', 'b.json'));
  await b.waitForOutput('stdout', 'in the book: a, b\n');
  await b.waitForOutput('stdout', 'it takes three nodes to survive the loss of any one\n');
  const c = await start('c', third, '--join', first);
  await c.waitForOutput('stdout', 'in the book: a, b, c\n');

  c.child.kill('SIGINT');
  await a.waitForOutput('stdout', 'node       c is gone\n');
  expect(await c.ended).toMatchObject({ status: 0, signal: null, stderr: '' });
  b.child.kill('SIGSTOP');
  await a.waitForOutput('stdout', 'node       b is gone\n');
  b.child.kill('SIGCONT');
  const { status, stdout } = await b.ended;
  expect({ status, last: stdout.trimEnd().split('\n').at(-1) }).toEqual({
    status: 1, last: expect.stringMatching(/^stopped {4}the system is in its cluster no more: /),
  });
  a.child.kill('SIGINT');
  expect(await a.ended).toMatchObject({ status: 0 });
});

test('what is wrong with a line is one sentence', { tags: 'long' }, async () => {
  place = makeFolder();
  const [port] = await freePorts(1);
  const listen = `tcp://127.0.0.1:${port}`;
  writeFileSync(place.path('broken.json'), '{');
  for (const [args, sentence] of [
    [[], 'node needs --id, a name of its own in the cluster'],
    [['--id', 'a', '--found', '--expect=3'], '--found and --expect were both given'],
    [['--id', 'a', '--config=broken.json'], '--config broken.json cannot be read'],
    [['--id', 'a', '--listen=7420'], 'listen is 7420, it must begin with one of tcp:, unix:, ws:'],
    [['--id', 'a', '--found', '--listen=tcp://x'], 'tcp://x'],
    [[GUESTBOOK, '--id', 'a', '--listen', listen],
      'exports no function start(system, id)'],
  ]) {
    const { status, stdout, stderr } = await place.run('node', ...args);
    expect({ status: status > 0, stdout }).toEqual({ status: true, stdout: '' });
    expect(stderr).toContain(sentence);
    expect(stderr.trimEnd().split('\n')).toHaveLength(1);
  }
});
