/**
 * What the main thread and handlers ask of the trees, and the answers; with those to the main
 * thread, in order, the changes in its picture of the trees. Owns the trees.
 */
import { ActorsError, textOf } from '../errors.js';
import type {
  Answer,
  CommandResult,
  PlannedChild,
  SupervisorPlan,
  TreeChange,
  TreeRequest,
} from '../protocol.js';
import type { ClusterWide } from '../remote/cluster-wide.js';
import type { IdWords } from '../spawn.js';
import type { SupervisedActors } from './supervision.js';
import { SupervisorNode } from './supervisor-node.js';

type News = TreeChange | Answer;

/** See the file's header. */
export class TreeRequests {
  readonly #post: (news: readonly News[]) => void;
  readonly #clusterWide: () => ClusterWide | undefined;
  readonly #trees = new Set<SupervisorNode>();
  #news: News[] = [];

  /**
   * @param post called once for all the news of a microtask
   * @param clusterWide what a system in a cluster has
   */
  constructor(
    post: (news: readonly News[]) => void,
    clusterWide: () => ClusterWide | undefined = () => undefined,
  ) {
    this.#post = post;
    this.#clusterWide = clusterWide;
  }

  /** Adds to the news. */
  tell(news: News): void {
    if (this.#news.push(news) === 1) queueMicrotask(() => this.flush());
  }

  /** Posts the news now. */
  flush(): void {
    if (this.#news.length > 0) this.#post(this.#news);
    this.#news = [];
  }

  /**
   * Never rejects: the answer tells of failures.
   * @param tell where the answer goes; by default to the main thread
   */
  async answer(
    actors: SupervisedActors,
    asked: TreeRequest,
    tell: (answer: Answer) => void = (answer) => this.tell(answer),
  ): Promise<void> {
    const { request } = asked;
    try {
      if (asked.kind === 'supervise') {
        const root = await this.#supervise(actors, asked.name, asked.plan);
        tell({ kind: 'supervised', request, root });
        return;
      }
      tell({ kind: 'done', request, result: await this.#do(actors, asked) });
    } catch (error) {
      const code = error instanceof ActorsError ? error.code : 'ACTORS_START_FAILED';
      tell({ kind: 'refused', request, code, text: textOf(error) });
    }
  }

  async #do(
    actors: SupervisedActors, asked: Exclude<TreeRequest, { readonly kind: 'supervise' }>,
  ): Promise<CommandResult> {
    switch (asked.kind) {
      case 'command': return this.#find(asked.root, asked.path).commands.run(asked.command);
      case 'stopTree': await this.#stopTree(actors, asked.root); return [];
      case 'keepTree': await this.#clusterWide()?.keepTree(asked.name, asked.plan); return [];
      case 'register': await this.#clusterWide()?.register(asked.name, asked.actor); return [];
      case 'unregister': await this.#clusterWide()?.unregister(asked.name); return [];
    }
  }

  /** Stops the trees, the youngest first, and ends them for good; then the singletons. */
  async stop(): Promise<void> {
    for (const tree of [...this.#trees].toReversed()) {
      await this.#clusterWide()?.handOverTree(tree.path);
      await tree.stop();
      tree.release();
    }
    await this.#clusterWide()?.handOverSingletons();
    this.flush();
  }

  /**
   * A tree that is found by its name until it is released.
   * @param epoch of the lease that it runs under, if there is one
   */
  plant(
    actors: SupervisedActors,
    name: string,
    spec: SupervisorPlan,
    epoch?: number,
    onEnd: () => void = () => undefined,
  ): SupervisorNode {
    const plan: PlannedChild = {
      id: name,
      epoch,
      restart: 'temporary',
      shutdownMs: Infinity,
      startTimeoutMs: Infinity,
      significant: false,
      subject: { kind: 'supervisor', plan: spec },
    };
    const root = new SupervisorNode(actors, undefined, plan, spec, () => {
      this.#trees.delete(root);
      onEnd();
    });
    this.#trees.add(root);
    return root;
  }

  async #supervise(actors: SupervisedActors, name: string, spec: SupervisorPlan): Promise<IdWords> {
    const root = this.plant(actors, name, spec);
    const outcome = await root.start();
    if (outcome.state === 'running') return root.id;
    await actors.ended(root.release());
    throw new ActorsError('ACTORS_START_FAILED', outcome.text);
  }

  /** A tree that has ended, by itself or by another request, is stopped. */
  async #stopTree(actors: SupervisedActors, { low, high }: IdWords): Promise<void> {
    for (const tree of this.#trees) {
      if (tree.id.low !== low || tree.id.high !== high) continue;
      await tree.stop();
      await actors.ended(tree.release());
      return;
    }
  }

  #find(root: IdWords | string, path: readonly string[]): SupervisorNode {
    for (const tree of this.#trees) {
      if (!isRoot(tree, root)) continue;
      let node: SupervisorNode = tree;
      for (const id of path) {
        const child = node.children.get(id);
        if (!(child instanceof SupervisorNode))
          throw down(`${node.path} has no supervisor ${id} any more`);
        node = child;
      }
      return node;
    }
    throw down(typeof root === 'string' ? `there is no tree ${root}` : 'the tree has ended');
  }
}

function isRoot({ path, id }: SupervisorNode, root: IdWords | string): boolean {
  if (typeof root === 'string') return path === root;
  return id.low === root.low && id.high === root.high;
}

function down(text: string): ActorsError {
  return new ActorsError('ACTORS_SUPERVISOR_DOWN', text);
}
