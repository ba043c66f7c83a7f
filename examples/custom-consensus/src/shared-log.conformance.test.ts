import { consensusConformance } from '@ganglion/distribution/testing';
import { describe, expect, it } from 'vitest';
import { memberOf, SharedLog } from './shared-log.js';

const IDS = ['a', 'b', 'c'];

const subject = {
  joins: true,
  create: async () => memberOf(new SharedLog(IDS), 'a'),
  createGroup: async () => {
    const log = new SharedLog(IDS);
    return IDS.map((id) => memberOf(log, id));
  },
};

describe('a shared log is a consensus', () => {
  it.for(consensusConformance)('$name', async ({ requires, run }, { skip }) => {
    skip(requires?.(subject) === false, 'capability not declared');
    expect(await run(subject)).toBe(undefined);
  });
});
