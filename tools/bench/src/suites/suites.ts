import type { Suite } from '../harness/bench-case.js';
import { actors } from './actors/actors.js';
import { attention } from './attention/attention.js';
import { dispatch } from './dispatch/dispatch.js';
import { gemm } from './gemm/gemm.js';
import { gossip } from './gossip/gossip.js';
import { kernels } from './kernels/kernels.js';
import { memory } from './memory/memory.js';
import { raft } from './raft/raft.js';
import { remote } from './remote/remote.js';
import { train } from './train/train.js';

/** Every suite of the command. */
export const suites: readonly Suite[] = [
  actors, attention, dispatch, gemm, gossip, kernels, memory, raft, remote, train,
];
