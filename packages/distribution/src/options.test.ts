import { expect, it } from 'vitest';
import { seeds } from './cluster/discovery.js';
import { etcd, joinCluster, links, nodeLoadProbe, openPort, raft } from './index.js';
import { requireChange, requireCommand } from './options.js';
import { resolveSingleOptions } from './single/options.js';

const refusal = (text: string): unknown => expect.objectContaining({
  code: 'DISTRIBUTION_OPTION_INVALID', message: expect.stringContaining(text),
});

it.each([undefined, null, 'a'])('%o in the place of options is refused', (given) => {
  expect(() => resolveSingleOptions(given as never))
    .toThrow(refusal('single: the options must be an object; known are id,'));
});

it.each([['tcp://127.0.0.1:7000'], [[7_000]], [undefined]])('%o is no list of seeds', (given) => {
  expect(() => seeds(given as never)).toThrow(refusal('seeds must be a list of addresses'));
});

it.each([
  ['endpoints', etcd], ['probe', joinCluster], ['returned', links], ['clock', nodeLoadProbe],
  ['timers', openPort], ['storage', raft],
])('a missing %s is named before anything starts', async (name, make) => {
  await expect(make({} as never)).rejects.toEqual(refusal(name));
});

it('a command whose buffer was transferred is refused, and an empty one is not', () => {
  const command = new Uint8Array();
  requireCommand(command);
  structuredClone(command, { transfer: [command.buffer] });
  expect(() => requireCommand(command)).toThrow(refusal('its buffer was transferred'));
});

it('an id that would not come out of UTF-8 as it went in is refused', () => {
  expect(() => requireChange({ add: 'x\ud800' })).toThrow(refusal('add has half of a surrogate'));
});
