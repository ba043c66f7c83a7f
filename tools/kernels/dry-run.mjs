/**
 * A driver that only tells which kernels it is given. Nothing runs on it and all that is read is
 * zero, so whatever is computed with it is thrown away.
 */
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { native as addon } from '../../native/dist/index.js';

const nothing = () => undefined;

/** One device, with the limits of native/core/cuda/driver.cc. `found` takes `{ name, text }`. */
export function dryDriver(architecture, found) {
  const info = {
    name: 'dry run', driver: 'none', memoryBytes: 2 ** 40, bufferBytes: 2 ** 34, buffers: 128,
    workgroupSize: 1_024, workgroupBytes: architecture.startsWith('sm_') ? 49_152 : 65_536,
    groups: 65_535, vectorWidth: 1, subgroupSize: 1, sharesMemory: false, features: [architecture],
  };
  let handles = 0;
  const handle = () => ++handles;
  const device = {
    info,
    build(text, name) {
      found({ name, text });
      return handle();
    },
    read: (_buffer, _offsetBytes, into) => into.fill(0),
    allocate: handle, capture: handle,
    free: nothing, write: nothing, release: nothing, run: nothing, replay: nothing,
    releaseGraph: nothing, synchronize: nothing, close: nothing,
  };
  return { devices: () => [info], open: () => device };
}

/**
 * For `ganglion train --native`: GANGLION_DRY_RUN has the architecture, and the folder that gets a
 * file for each kernel from every thread.
 * @public
 */
export function native() {
  const { architecture, folder } = JSON.parse(process.env.GANGLION_DRY_RUN);
  const driver = dryDriver(architecture, (kernel) =>
    writeFileSync(join(folder, randomUUID()), JSON.stringify(kernel)));
  return { ...addon(), cuda: driver, rocm: driver };
}
