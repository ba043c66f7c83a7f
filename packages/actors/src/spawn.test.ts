import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import type { SpawnOptions } from './contract/behaviour.js';
import { steppedSystem } from './testing/index.js';

const lines: string[] = [];

const Child = actor(import.meta.url, 'Child', {
  init: () => void lines.push('init'),
  messages: { greet: {} },
  receive: { greet: () => void lines.push('greeted') },
});

const Parent = actor(import.meta.url, 'Parent', {
  init: (self, options: SpawnOptions) => {
    self.spawn(Child, undefined, options).tell.greet();
    lines.push('spawned');
    return options;
  },
  messages: { again: {} },
  receive: {
    again: (self) => {
      self.spawn(Child, undefined, self.state).tell.greet();
      lines.push('spawned');
    },
  },
});

test.each([{}, { worker: 0 }, { worker: 1 }])(
  'ACTORS-O8: the init of a child runs after the init or handler that spawns it with %j',
  async (options) => {
    lines.length = 0;
    const system = steppedSystem({ behaviours: [Child, Parent] });
    const parent = system.spawn(0, Parent, options);
    expect(lines).toEqual([]);
    await system.settle();
    expect(lines.splice(0)).toEqual(['spawned', 'init', 'greeted']);
    parent.tell.again();
    await system.settle();
    expect(lines).toEqual(['spawned', 'init', 'greeted']);
  },
);
