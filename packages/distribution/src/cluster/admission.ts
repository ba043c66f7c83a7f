/**
 * How a member lets others in and out: it proposes what they ask for, and answers when the log has
 * decided. Whoever gets no answer asks again, anybody.
 *
 * ADMISSION-1 (CLUSTER-C3): a new disk is a new id, unless whoever starts it answers for the end of
 *   the old one (decision 0051).
 * ADMISSION-2: a node is sent the registry again only when that has had time to arrive. It asks on
 *   meanwhile, and behind the copies the answers to its probes would wait.
 */
import type { Clock } from '@ganglion/runtime/contract';
import type { Consensus } from '../contract.js';
import { DistributionError } from '../errors.js';
import { superseded } from '../links/hello.js';
import type { ClusterMessage } from './messages.js';
import { otherConsensus } from './node-disk.js';
import type { NodeStart } from './registry.js';
import { encodeCommand } from './registry-log.js';
import type { RegistryLog } from './registry-log.js';

type MessageOf<Kind> = Extract<ClusterMessage, { readonly kind: Kind }>;

export interface AdmissionParts {
  /** Id of the cluster. */
  readonly cluster: string;
  readonly hasRaft: boolean;
  /** As in this node's `NodeRecord`. */
  readonly joinedIndex: number;
  readonly clock: Clock;
  readonly consensus: Consensus;
  readonly log: RegistryLog;
  /** The start of a node that gossip holds for removed; 0 if none. */
  readonly removedStart: (id: string) => number;
  readonly send: (address: string, message: ClusterMessage) => void;
}

interface Circumstances {
  /** It is this node: if it leads, the group counts on no other disk of its id. */
  readonly isOwn?: boolean;
  /** As in its `ClusterOptions`. */
  readonly reuseId?: boolean;
}

function usedBefore(id: string): string {
  return `the id ${id} was that of a node with another disk: take a new id, or give reuseId ` +
    '(--reuse-id) if that disk will never run again';
}

function notRemoved(id: string): string {
  return `the id ${id} belongs to a member with another disk, which is not removed yet: if that ` +
    `has ended, start this node again when the others say that ${id} is gone`;
}

/** Nodes that are let in at once; more ask again. */
const ADMITTING_MAX = 256;
/** For one node of a registry to arrive: at about 50 kB a second. */
const NODE_MS = 2;

/** See the file's header. */
export class Admission {
  readonly #parts: AdmissionParts;
  readonly #admitting = new Set<string>();
  /** By start, until when a registry may be on its way there. */
  readonly #answeredUntilMs = new Map<string, number>();

  constructor(parts: AdmissionParts) {
    this.#parts = parts;
  }

  /**
   * Lets a node in, if there is a leader. Resolves with why it cannot be a member, or with
   * undefined if it is one or nothing is decided yet.
   */
  async admit(
    node: NodeStart,
    { isOwn = false, reuseId = false }: Circumstances,
  ): Promise<string | undefined> {
    const { consensus, log, joinedIndex } = this.#parts;
    const { boot } = node;
    const isBusy = this.#admitting.has(boot) || this.#admitting.size >= ADMITTING_MAX;
    if (log.registry.has(node) || isBusy || consensus.status().leader === undefined) {
      return undefined;
    }
    this.#admitting.add(boot);
    try {
      await consensus.read();
      await log.reached(consensus.status().committedIndex);
      // No port lies between a node and a consensus such as etcd.
      if (isOwn && log.registry.isSuperseded(node.id, joinedIndex)) return superseded(node.id);
      if (!reuseId && log.registry.hadOtherDisk(node)) return usedBefore(node.id);
      const leads = isOwn && this.#parts.hasRaft && consensus.status().role === 'leader';
      if (!leads && this.#mustWait(node)) return undefined;
      // Not left to the log: if the old disk's removal came first there, the new one would be in
      // before the group has let go of its id, and would vote without what it had promised.
      const isTaken = (log.registry.node(node.id) ?? node).disk !== node.disk;
      const refusal = reuseId && isTaken ? notRemoved(node.id) : log.registry.refusal(node);
      if (refusal !== undefined) return refusal;
      await log.reached(await consensus.propose(encodeCommand({ kind: 'join', ...node })));
      return log.registry.has(node) ? undefined : log.registry.refusal(node);
    } catch (error) {
      if (!(error instanceof DistributionError)) throw error;
      return undefined;
    } finally {
      this.#admitting.delete(boot);
    }
  }

  /**
   * The founder is the first member: the group follows the members, and would go on without it.
   * Later, a node waits while the group still has one of its id that is no member any more: if the
   * new one has another disk, the group must not count on the log of the old one.
   */
  #mustWait({ id }: NodeStart): boolean {
    const { consensus, log } = this.#parts;
    const isFounding = log.registry.size === 0;
    return log.registry.node(id) === undefined && consensus.members().includes(id) !== isFounding;
  }

  async join({ node, address, asked, hasRaft, reuseId }: MessageOf<'join'>): Promise<void> {
    const { consensus, log, removedStart, send } = this.#parts;
    const { boot } = node;
    // Gossip also knows starts that never joined, and would stop each one below them.
    const starts = Math.max(log.registry.startsBefore(node.id), removedStart(node.id));
    if (starts >= node.start) {
      send(address, { kind: 'earlierStarts', boot, starts });
      return;
    }
    const own = this.#parts.hasRaft;
    const reason = hasRaft === own ? await this.admit(node, { reuseId }) : otherConsensus(own);
    if (reason !== undefined) send(address, { kind: 'refused', boot, reason });
    else if (log.registry.has(node)) {
      const { committedIndex, committedEntry } = consensus.status();
      // A registry that was taken over from another node may be ahead of this one's log.
      if (committedEntry !== undefined && committedIndex < log.index) return;
      this.#answer(address, boot, committedEntry ?? 0);
    } else if (consensus.status().leader === undefined) send(address, { kind: 'waiting', asked });
  }

  /** ADMISSION-2. */
  #answer(address: string, boot: string, entry: number): void {
    const { cluster, clock, log, send } = this.#parts;
    const nowMs = clock.monotonicMs();
    for (const [each, untilMs] of this.#answeredUntilMs)
      if (untilMs <= nowMs) this.#answeredUntilMs.delete(each);
    if (this.#answeredUntilMs.has(boot)) return;
    const { snapshot } = log;
    const { nodes, gone } = snapshot.registry;
    this.#answeredUntilMs.set(boot, nowMs + (nodes.length + gone.length) * NODE_MS);
    send(address, { kind: 'joined', cluster, boot, snapshot, entry });
  }

  /** Tells a node that the log has let go of it, and the group too. */
  check({ node, address, index }: MessageOf<'memberCheck'>): void {
    const { cluster, consensus, log, send } = this.#parts;
    // A registry that was taken over from another node says nothing about this one's group.
    const isCurrent = Math.min(log.index, consensus.status().committedIndex) >= index;
    const isGone = isCurrent && !log.registry.has(node) && !consensus.members().includes(node.id);
    if (isGone) send(address, { kind: 'noMember', cluster, boot: node.boot });
  }
}
