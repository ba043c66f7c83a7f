/** The options of `ganglion node` that choose its parts. */
import { withoutLogin } from '@ganglion/runtime';

import { dns, etcd, gpus, seedFile, swim } from '../node/index.js';
import type { GpusOptions, NodeOptions, NodePart, SwimPartOptions } from '../node/index.js';
import { transportFor } from '../node/transport.js';
import { usage } from './flags.js';

/** Lines of help on them, aligned. */
export const PARTS_HELP: string = `\
  --tls C,K,A       files of this node's certificate, its key, and the authority
                    whose certificates let nodes in; in the place of a secret
  --dns HOST:PORT   look for other nodes at all addresses of a name
  --seed-file FILE  or at those in a file, one a line
  --network KIND    timings for lan, wan or local (default: lan)
  --etcd URLS       of an etcd cluster that decides (default: the nodes do)
  --gpus BACKENDS   report the devices of cuda, rocm, vulkan or opencl`;

export const PARTS_OPTIONS = {
  tls: { type: 'string' },
  dns: { type: 'string' },
  'seed-file': { type: 'string' },
  network: { type: 'string' },
  etcd: { type: 'string' },
  gpus: { type: 'string' },
} as const;

type Text = (name: keyof typeof PARTS_OPTIONS) => string | undefined;

function transportOf(listen: string, files: string): NodePart<'transport'> {
  const [certificateFile, keyFile, authorityFile, ...rest] = files.split(',');
  if (!certificateFile || !keyFile || !authorityFile || rest.length > 0) {
    throw usage('--tls takes three files with commas between: certificate, key and authority');
  }
  return transportFor(listen, { tls: { certificateFile, keyFile, authorityFile } });
}

function listOf(text: string | undefined): readonly string[] | undefined {
  return text?.split(',').map((item) => item.trim());
}

function dnsOf(name: string): NodePart<'discovery'> {
  const [, host, port] = /^([^:]+):(\d+)$/.exec(name) ?? [];
  if (host === undefined) throw usage(`--dns is ${withoutLogin(name)}, must be HOST:PORT`);
  return dns({ host, port: Number(port) });
}

/** @throws AppError APP_USAGE */
export function partsOf(text: Text, listen: string): Partial<NodeOptions> {
  const [files, name, path] = [text('tls'), text('dns'), text('seed-file')];
  const endpoints = listOf(text('etcd'));
  // The parts refuse other names.
  const network = text('network') as SwimPartOptions['network'];
  const backends = listOf(text('gpus')) as GpusOptions['backends'] | undefined;
  return {
    ...(files !== undefined && { transport: transportOf(listen, files) }),
    ...(name !== undefined && { discovery: dnsOf(name) }),
    ...(path !== undefined && { discovery: seedFile({ path }) }),
    ...(network !== undefined && { membership: swim({ network }) }),
    ...(endpoints && { consensus: etcd({ endpoints }) }),
    ...(backends && { gpu: gpus({ backends }) }),
  };
}
