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
  --etcd-ca FILE    of the authority that signed etcd's certificates
                    (default: those that Node trusts)
  --etcd-cert C,K   files of the certificate that etcd is shown, and its key
  --etcd-user NAME  to log in to etcd as
  --etcd-password-file FILE
                    with the password of that user
  --gpus BACKENDS   report the devices of cuda, rocm, vulkan or opencl`;

export const PARTS_OPTIONS = {
  tls: { type: 'string' },
  dns: { type: 'string' },
  'seed-file': { type: 'string' },
  network: { type: 'string' },
  etcd: { type: 'string' },
  'etcd-ca': { type: 'string' },
  'etcd-cert': { type: 'string' },
  'etcd-user': { type: 'string' },
  'etcd-password-file': { type: 'string' },
  gpus: { type: 'string' },
} as const;

const ETCD_CREDENTIALS = ['etcd-ca', 'etcd-cert', 'etcd-user', 'etcd-password-file'] as const;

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

function etcdCertificateOf(files: string): { certificateFile: string; keyFile: string } {
  const [certificateFile, keyFile, ...rest] = files.split(',');
  if (certificateFile && keyFile && rest.length === 0) return { certificateFile, keyFile };
  throw usage('--etcd-cert takes two files with a comma between: certificate and key');
}

function etcdOf(endpoints: readonly string[], text: Text): NodePart<'consensus'> {
  const [authorityFile, files, user, passwordFile] = ETCD_CREDENTIALS.map(text);
  if ((user === undefined) !== (passwordFile === undefined)) {
    throw usage('--etcd-user and --etcd-password-file go together, and one of them is missing');
  }
  const tls = {
    ...(authorityFile !== undefined && { authorityFile }),
    ...(files !== undefined && etcdCertificateOf(files)),
  };
  return etcd({
    endpoints,
    ...(Object.keys(tls).length > 0 && { tls }),
    ...(user !== undefined && passwordFile !== undefined && { user, passwordFile }),
  });
}

/** @throws AppError APP_USAGE */
export function partsOf(text: Text, listen: string): Partial<NodeOptions> {
  const [files, name, path] = [text('tls'), text('dns'), text('seed-file')];
  const endpoints = listOf(text('etcd'));
  const credential = ETCD_CREDENTIALS.find((option) => text(option) !== undefined);
  if (credential !== undefined && endpoints === undefined) {
    throw usage(`--${credential} needs --etcd, the URLs of an etcd cluster`);
  }
  // The parts refuse other names.
  const network = text('network') as SwimPartOptions['network'];
  const backends = listOf(text('gpus')) as GpusOptions['backends'] | undefined;
  return {
    ...(files !== undefined && { transport: transportOf(listen, files) }),
    ...(name !== undefined && { discovery: dnsOf(name) }),
    ...(path !== undefined && { discovery: seedFile({ path }) }),
    ...(network !== undefined && { membership: swim({ network }) }),
    ...(endpoints && { consensus: etcdOf(endpoints, text) }),
    ...(backends && { gpu: gpus({ backends }) }),
  };
}
