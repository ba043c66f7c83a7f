import { createActorSystem } from '@ganglion/actors';
import { Dimmer, Meter } from './pipeline.js';

const system = await createActorSystem({ workers: 2 });
const pixels = system.allocate(256 * 256);
pixels.write((bytes) => bytes.fill(200));
console.log(await system.spawn(Dimmer).ask.dim({ pixels, by: 4, next: system.spawn(Meter) })); // 50
await system.stop();
