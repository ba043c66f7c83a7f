/**
 * Ganglion's side of the suite remote. Arguments: workload, amount of work of one sample,
 * milliseconds of warm-up at least.
 */
import { serveSamples } from '../../child/serve-samples.js';
import { startNodes } from './nodes.js';
import { workloads } from './workloads.js';

const WARMUPS = 3;

const [name = '', amountText, warmUpText] = process.argv.slice(2);
const workload = workloads[name];
if (workload === undefined) throw new Error(`no workload has the name ${name}`);
const nodes = await startNodes(workload.others, workload.system);
const run = workload.start(nodes.near, Number(amountText));
const warmAtMs = performance.now() + Number(warmUpText);
for (let i = 0; i < WARMUPS || performance.now() < warmAtMs; i++) await run();

await serveSamples({
  note: `Node ${process.version}, ${1 + workload.others.length} processes, tcp transport`,
  run,
  judge: (judgement) => judgement,
  stop: () => nodes.stop(),
});
