/** Epochs of leases that do not fit a word, in frames and in blocks. */
import { afterEach, describe, expect, test, vi } from 'vitest';
import type { ActorRef } from '../contract/ref.js';
import { Till } from '../fixtures/keyed.js';
import type { Receipt } from '../fixtures/keyed.js';
import { child, supervisor } from '../supervisor-spec.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedCluster } from '../testing/stepped-cluster.js';
import { SteppedLeases } from '../testing/stepped-leases.js';
import type { SteppedSystem } from '../testing/stepped.js';

const { take } = SteppedLeases.prototype;
const TREE = supervisor({ children: [child('a', Till, 'key')] });
const KINDS: Record<string, (system: SteppedSystem) => ActorRef<typeof Till>> = {
  'a singleton': (system) => system.singleton('till', Till, 'key'),
  'a child of a tree': (system) => system.singleton('Tills', TREE).ref('a', Till),
  'a sharded actor': (system) => system.sharded('tills', Till).of('key'),
};

afterEach(() => void vi.restoreAllMocks());

/** Nodes a and b, of whom each lease has epochs from `first` on. */
function clusterFrom(first: number): SteppedCluster {
  const last = new Map<string, number>();
  vi.spyOn(SteppedLeases.prototype, 'take').mockImplementation(
    async function (this: SteppedLeases, name, claimant) {
      const lease = await take.call(this, name, claimant);
      const epoch = (last.get(name) ?? first - 1) + 1;
      last.set(name, epoch);
      return { ...lease, epoch };
    },
  );
  return steppedCluster(['a', 'b'], { behaviours: [Till], workers: 1 });
}

async function paid(
  nodes: SteppedCluster, till: ActorRef<typeof Till>,
): Promise<Receipt | undefined> {
  const receipts: Receipt[] = [];
  till.ask.pay().then((given) => receipts.push(given), () => undefined);
  for (let ms = 0; ms < 300 && receipts.length === 0; ms += 50) {
    await nodes.settle();
    await nodes.system('a').time.run(50);
  }
  return receipts[0];
}

describe.for([2 ** 31 - 1, 2 ** 32 - 1, 2 ** 53 - 2])('from epoch %d', (first) => {
  test.for(Object.entries(KINDS))('%s has the whole, and is followed', async ([, make]) => {
    const nodes = clusterFrom(first);
    const before = await paid(nodes, make(nodes.system('a')));
    const till = make(nodes.system('b'));
    await paid(nodes, till);
    nodes.change('a', 'gone');
    const after = await paid(nodes, till);
    expect([before, after]).toMatchObject([{ epoch: first }, { epoch: first + 1, node: 2 }]);
  });
});
