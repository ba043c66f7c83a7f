import { memberOf, SharedLog } from './shared-log.js';

const log = new SharedLog(['a', 'b']);
const [a, b] = [memberOf(log, 'a'), memberOf(log, 'b')];

const first = await a.lease('printer');
const second = b.lease('printer'); // waits
await a.propose(new TextEncoder().encode('a prints'));
await a.stop();
const { epoch } = await second;
await b.propose(new TextEncoder().encode('b prints'));

for await (const { index, command } of b.committed(1)) {
  console.log(index, new TextDecoder().decode(command));
  if (index === 2) break;
}
console.log(`b holds the lease: ${epoch > first.epoch}`);
