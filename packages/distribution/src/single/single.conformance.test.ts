import { describe, expect, it } from 'vitest';

import { memoryStorage } from '@ganglion/runtime';

import { topic } from '../cluster/topic.js';
import { consensusConformance } from '../testing/consensus.js';
import type { ConsensusSubject } from '../testing/consensus-scene.js';
import { single } from './single.js';

const subjects: readonly [string, ConsensusSubject][] = [
  ['single()', { joins: false, aborts: true, create: async () => single({ id: 'a' }) }],
  ['single() with storage', {
    joins: false,
    aborts: true,
    create: async () => single({ id: 'a', storage: memoryStorage() }),
  }],
  ['a topic of single()', {
    joins: false, aborts: true, create: async () => topic(single({ id: 'a' }), 'names'),
  }],
];

describe.each(subjects)('%s', (_name, subject) => {
  it.for(consensusConformance)('$name', async ({ requires, run }, { skip }) => {
    skip(requires?.(subject) === false, 'capability not declared');
    await expect((async () => run(subject))()).resolves.toBeUndefined();
  });
});
