/** Who decides for a cluster, as parts. All its nodes have the same. */
import { etcd as connect, etcdDefaults, resolveEtcdOptions } from '@ganglion/distribution';
import type { ClusterOptions, EtcdTls } from '@ganglion/distribution';

import { watchEtcdCertificate } from './certificates.js';
import { readCredential, TLS_FILES } from './credentials.js';
import type { TlsFiles } from './credentials.js';
import { nodePart } from './part.js';
import type { PartFactory } from './part.js';
import { requireKnown } from './refusals.js';

/** As long as the id of a cluster. */
const ANY_CLUSTER = '0'.repeat(16);

/** As `joinCluster` has them. */
export type RaftPartOptions = Pick<ClusterOptions, 'votersMax' | 'compaction'>;

/** As `EtcdOptions`. The keys of a cluster are below `prefix` and the cluster's id. */
export interface EtcdPartOptions extends Partial<typeof etcdDefaults> {
  readonly endpoints: readonly string[];
  readonly tls?: Partial<TlsFiles>;
  readonly user?: string;
  readonly passwordFile?: string;
}

/** The nodes themselves. */
export const raft: PartFactory<'consensus', RaftPartOptions> =
  nodePart('consensus', import.meta.url, 'raft', (options) => {
    requireKnown('raft', options, ['votersMax', 'compaction']);
    return options;
  });

async function tlsOf(files: Partial<TlsFiles>): Promise<EtcdTls> {
  requireKnown('tls', files, TLS_FILES);
  const { certificateFile, keyFile, authorityFile } = files;
  return {
    ...(certificateFile !== undefined &&
      { cert: await readCredential('etcd certificate', certificateFile) }),
    ...(keyFile !== undefined && { key: await readCredential('etcd key', keyFile) }),
    ...(authorityFile !== undefined &&
      { ca: await readCredential('etcd authority', authorityFile) }),
  };
}

/** An etcd cluster. */
export const etcd: PartFactory<'consensus', EtcdPartOptions> =
  nodePart('consensus', import.meta.url, 'etcd', async (options, node) => {
    const { id, clock, timers, warn } = node;
    const { prefix = etcdDefaults.prefix, tls, passwordFile, ...rest } = options;
    // Now: `consensus` is called when the node has joined, or founded, a cluster.
    const resolved = resolveEtcdOptions({
      ...rest, id, clock, timers, warn, founders: [], prefix: `${prefix}/${ANY_CLUSTER}`,
      ...(tls !== undefined && { tls: await tlsOf(tls) }),
      ...(passwordFile !== undefined &&
        { password: await readCredential('etcd password', passwordFile) }),
    });
    if (resolved.tls?.cert !== undefined) watchEtcdCertificate(String(resolved.tls.cert), node);
    return {
      consensus: ({ cluster, founders }) =>
        connect({ ...resolved, founders, prefix: `${prefix}/${cluster}` }),
    };
  });
