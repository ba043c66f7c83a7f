/**
 * Supervision trees of which the cluster has one each, on whichever node holds its lease. Every
 * node that declared one contends for the lease.
 *
 * SINGLETON-TREE-1 (CLUSTER-C6): a tree is started only by who holds its lease, as a whole, and
 *   killed as a whole as soon as that is not certain any more (TENANCY-1). Its supervisors restart
 *   nobody then. All its actors have the lease's epoch, those that are started later too.
 * SINGLETON-TREE-2: a tree that has ended, because it gave up, did not start or was done, is the
 *   next node's in line. Its node stands in line again after a while, so that one on its own has
 *   it back then.
 * SINGLETON-TREE-3: a node starts a tree again when all of its last one there has ended.
 */
import type { Lease } from '@ganglion/distribution/contract';
import type { SystemEvent } from '../contract/system.js';
import type { Node } from '../control/supervision.js';
import { SupervisorNode } from '../control/supervisor-node.js';
import type { SupervisorPlan } from '../protocol.js';
import type { ActorThread } from '../thread.js';
import { LEASE_LOST } from '../worker/fence.js';
import type { Handovers } from './handovers.js';
import type { Leases } from './leases.js';
import { clusterKey } from './request.js';
import { Restarts } from './restarts.js';
import { Tenancy } from './tenancy.js';
import type { Tenant } from './tenancy.js';

/** Makes a tree that runs under a lease of an epoch. @param onEnd called when it was released */
export type PlantTree = (
  name: string,
  plan: SupervisorPlan,
  epoch: number,
  onEnd: () => void,
) => SupervisorNode;

export interface SingletonTreeParts {
  readonly thread: ActorThread;
  readonly leases: Leases;
  readonly handovers: Handovers;
  readonly plant: PlantTree;
  readonly emit: (event: SystemEvent) => void;
}

/** Those of the actors at and below a node. */
function keysOf(node: Node): readonly string[] {
  if (!(node instanceof SupervisorNode)) return [clusterKey('child', node.path)];
  return [...node.children.values()].flatMap(keysOf);
}

/** Those of the actors in a plan, of which a tree forgets the temporary ones. */
function plannedKeys(path: string, { children }: SupervisorPlan): readonly string[] {
  return children.flatMap(({ id, subject }) => (subject.kind === 'actor'
    ? clusterKey('child', `${path}/${id}`)
    : plannedKeys(`${path}/${id}`, subject.plan)));
}

/** A tree that this node is ready to run. */
export class SingletonTree implements Tenant {
  readonly tenancy: Tenancy;
  readonly #parts: SingletonTreeParts;
  readonly #name: string;
  readonly #plan: SupervisorPlan;
  readonly #restarts: Restarts;
  #tree: SupervisorNode | undefined;
  #killed: Promise<void> = Promise.resolve();
  #flushed: Promise<void> = Promise.resolve();

  /** @param key by which the cluster knows it */
  constructor(parts: SingletonTreeParts, key: string, name: string, plan: SupervisorPlan) {
    this.tenancy = new Tenancy(parts.leases, key, this);
    this.#parts = parts;
    this.#name = name;
    this.#plan = plan;
    this.#restarts = new Restarts(parts.thread.random);
  }

  begin(lease: Lease): void {
    void this.#killed.then(() => this.#run(lease));
  }

  evict(): void {
    const tree = this.#tree;
    this.#tree = undefined;
    if (tree === undefined) return;
    this.#parts.emit({ kind: 'exit', actor: this.#name, reason: 'killed', text: LEASE_LOST });
    this.#killed = tree.kill().then(() => void tree.release());
  }

  async end(): Promise<void> {
    const tree = this.#tree;
    const { handovers } = this.#parts;
    const prepare = handovers.begin();
    await tree?.stop({
      prepare: ({ path, id }) => prepare(clusterKey('child', path), id),
      down: (child) => keysOf(child).forEach((key) => handovers.abandon(key)),
    });
    this.#tree = undefined;
    tree?.release();
    await this.#flushed;
  }

  async #run(lease: Lease): Promise<void> {
    const { thread, plant, emit } = this.#parts;
    if (!lease.isHeld()) return;
    if (thread.stopping) return this.tenancy.release();
    const tree = plant(this.#name, this.#plan, lease.epoch, () => this.#ended(tree));
    this.#tree = tree;
    const outcome = await tree.start();
    if (outcome.state !== 'failed') return;
    emit({ kind: 'exit', actor: this.#name, reason: 'startFailed', text: outcome.text });
    tree.release();
  }

  /** See SINGLETON-TREE-2. */
  #ended(tree: SupervisorNode): void {
    const { thread, handovers } = this.#parts;
    if (this.#tree !== tree) return;
    this.#tree = undefined;
    const delayMs = this.#restarts.delayMs(thread.clock.monotonicMs());
    const keys = [...plannedKeys(this.#name, this.#plan), ...keysOf(tree)];
    this.#flushed = handovers.flush(clusterKey('tree', this.#name), keys).then(() => {
      if (this.#tree !== undefined) return; // the lease was lost meanwhile, and has come again
      this.tenancy.release();
      thread.timers.after(delayMs, () => void this.tenancy.contend());
    });
  }
}
