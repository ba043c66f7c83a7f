/** Nodes of a cluster and their parts, without the code of training. */
export { etcd, raft } from './consensus.js';
export type { EtcdPartOptions, RaftPartOptions } from './consensus.js';
export type { TlsFiles } from './credentials.js';
export { dns, seedFile, seeds } from './discovery.js';
export { gpus } from './gpus.js';
export type { GpusOptions } from './gpus.js';
export { phiAccrual, swim } from './membership.js';
export type { SwimPartOptions } from './membership.js';
export { createNode } from './node.js';
export type { NodeOptions } from './options.js';
export { nodePart } from './part.js';
export type { NodePart, PartContext, PartFactory, PartProducts } from './part.js';
export { tcp, unix, ws } from './transport.js';
export type { TransportPartOptions } from './transport.js';
