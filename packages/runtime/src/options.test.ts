import { expect, it } from 'vitest';
import { nodeCache } from './storage/node-cache.js';
import { nodeStorage } from './storage/node-storage.js';

it.each([nodeStorage, nodeCache])('%o without a root says so', (make) => {
  expect(() => make({} as never)).toThrow(expect.objectContaining({
    code: 'RUNTIME_OPTION_INVALID', message: 'root is undefined, must be a path',
  }));
});
