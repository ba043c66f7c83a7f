import { expect, it } from 'vitest';
import { notInTime } from './refusals.js';

it('RUNTIME_PEER_SILENT: only a peer that has taken the connection is known to be there', () => {
  expect(notInTime(20, { connecting: false })).toHaveProperty('code', 'RUNTIME_PEER_SILENT');
  expect(notInTime(20, { connecting: true })).toHaveProperty('code', 'ETIMEDOUT');
  expect(notInTime(20, null)).toHaveProperty('code', 'ETIMEDOUT');
});
