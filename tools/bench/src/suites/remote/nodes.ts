/** This process and those that it starts, as the nodes of a cluster on loopback. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ActorSystem } from '@ganglion/actors';
import { createNode } from '@ganglion/app';
import type { NodeOptions } from '@ganglion/app';
import { freePorts } from '../../child/free-ports.js';
import { failOnLoss } from './fail-on-loss.js';

const FAR_NODE = fileURLToPath(new URL('./far-node.js', import.meta.url));

/** See the file's header. */
export interface Nodes {
  /** The node of this process. */
  readonly near: ActorSystem;
  stop(): Promise<void>;
}

/** @param ids of the other nodes */
export async function startNodes(
  ids: readonly string[],
  system: NodeOptions['system'],
): Promise<Nodes> {
  const folder = await mkdtemp(join(tmpdir(), 'ganglion-bench-'));
  const [port, ...farPorts] = await freePorts(1 + ids.length);
  const listen = `tcp://127.0.0.1:${port}`;
  const shared = { cluster: 'bench', root: new URL('.', import.meta.url).href };
  const near = await createNode({
    ...shared, id: 'near', listen, bootstrap: true, folder: join(folder, 'near'),
    system: { ...system, onEvent: failOnLoss },
  });
  const others = ids.map((id, at) => {
    const options: NodeOptions = {
      ...shared, id, listen: `tcp://127.0.0.1:${farPorts[at]}`, seeds: [listen],
      folder: join(folder, id), ...(system && { system }),
    };
    return fork(FAR_NODE, [JSON.stringify(options)], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
  });
  await Promise.all(others.map((far) => once(far, 'message')));
  return {
    near,
    stop: async () => {
      const exits = others.map((far) => once(far, 'exit'));
      for (const far of others) far.disconnect();
      await Promise.all([...exits, near.stop()]);
      await rm(folder, { recursive: true });
    },
  };
}
