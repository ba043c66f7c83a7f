import { describe, expect, test } from 'vitest';
import { actor } from './behaviour.js';
import { reply, u32 } from './kinds.js';
import { steppedSystem } from './testing/index.js';

const Counter = actor('file:///counter.js', 'Counter', {
  state: { count: u32 },
  messages: { add: reply({ by: u32 }, u32) },
  receive: { add: (self, message) => message.reply(self.state.count += message.by) },
});

describe.each(['ask', 'tellWait', 'whenRegistered'] as const)('%s', (call) => {
  test.each([
    [{ timeout: 100 }, `${call} has no option timeout; it has timeoutMs`],
    [100, `the options of ${call} are 100, must be { timeoutMs }`],
    [null, `the options of ${call} are null, must be { timeoutMs }`],
    [{ timeoutMs: '100' }, 'timeoutMs is of type string; it must be a number'],
    ...[0, -1, Number.NaN, 86_400_001].map((timeoutMs): [unknown, string] =>
      [{ timeoutMs }, `timeoutMs is ${timeoutMs}; it must be above 0 and at most 86400000`]),
  ])('ACTORS_OPTION_INVALID, and nothing is sent or kept: %j', async (given, message) => {
    const system = steppedSystem({ workers: 1, behaviours: [Counter] });
    const counter = system.spawn(0, Counter);
    const options = given as never; // as from JavaScript
    const calls = {
      ask: () => counter.ask.add({ by: 1 }, options),
      tellWait: () => counter.tellWait.add({ by: 1 }, options),
      whenRegistered: () => system.main.names.whenRegistered('counter', Counter, options),
    };
    await expect(calls[call]()).rejects.toMatchObject({ code: 'ACTORS_OPTION_INVALID', message });
    expect(system.main.asks.pending).toBe(0);
    const count = counter.ask.add({ by: 0 }, { timeoutMs: undefined });
    await system.settle();
    expect(await count).toBe(0);
  });
});
