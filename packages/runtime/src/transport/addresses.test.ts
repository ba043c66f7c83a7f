import { expect, it } from 'vitest';

import { parseHostPort, parseUnixPath, withoutLogin } from './addresses.js';

it.each([
  ['tcp://ada:hunter2@host:1', 'tcp://…@host:1'],
  ['tcp://:hun/t@er\n2@host:1', 'tcp://…@host:1'],
  ['ada:hunter2@host:1', '…@host:1'],
  ['unix:/x,tcp://ada:hunter2@host:1', '…@host:1'],
  ['unix://ada:hunter2@host/x', 'unix://…@host/x'],
  ['tcp://host:1?password=hunter2', 'tcp://host:1?…'],
  ['tcp://host:1?password=hun@ter2', 'tcp://…'],
  ['tcp://ada:hun?ter2@host:1', 'tcp://…'],
])('%j is refused as %s', (address, shown) => {
  expect(() => parseHostPort(address, 'tcp')).toThrow(`${shown} is not tcp://host:port`);
  expect(() => parseUnixPath(address)).toThrow(`"${shown}" is not unix:/path`);
});

it('a line of a secret file that is taken for an address is not shown', () => {
  const secret = 'c2VjcmV0IG9mIHRoZSBzaG9w/+8=';
  const shown = '<28 characters, perhaps a secret>';
  expect(() => parseHostPort(secret, 'tcp')).toThrow(`${shown} is not tcp://host:port`);
  expect(() => parseUnixPath(secret)).toThrow(`"${shown}" is not unix:/path`);
  expect(() => parseHostPort('node-a.shop.internal', 'tcp')).toThrow('node-a.shop.internal is not');
});

it('the path of a socket may have an @', () => {
  expect(withoutLogin('unix:/run/node@1')).toBe('unix:/run/node@1');
  expect(parseUnixPath('unix:/run/node@1')).toEqual({ path: '/run/node@1' });
});
