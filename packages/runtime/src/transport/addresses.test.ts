import { expect, it } from 'vitest';

import { parseHostPort, parseUnixPath, withoutLogin } from './addresses.js';

it.each([
  ['tcp://ada:hunter2@host:1', 'tcp://…@host:1'],
  ['tcp://:hun/t@er\n2@host:1', 'tcp://…@host:1'],
  ['ada:hunter2@host:1', '…@host:1'],
  ['unix:/x,tcp://ada:hunter2@host:1', '…@host:1'],
  ['unix://ada:hunter2@host/x', 'unix://…@host/x'],
])('%j is refused as %s', (address, shown) => {
  expect(() => parseHostPort(address, 'tcp')).toThrow(`${shown} is not tcp://host:port`);
  expect(() => parseUnixPath(address)).toThrow(`"${shown}" is not unix:/path`);
});

it('the path of a socket may have an @', () => {
  expect(withoutLogin('unix:/run/node@1')).toBe('unix:/run/node@1');
  expect(parseUnixPath('unix:/run/node@1')).toEqual({ path: '/run/node@1' });
});
