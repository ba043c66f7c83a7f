/**
 * The members that a cluster has agreed on, with their numbers: computed from its log by every node
 * alike. It knows no time and no chance.
 *
 * REGISTRY-1: a number belongs to one start of a node. It is given to another only after all the
 *   others have been, so what names an old start by it finds nobody for long.
 * REGISTRY-2: an id belongs to one disk until its node has left or was removed (CLUSTER-C3). Its
 *   starts are counted on over all disks, as far as the registry remembers.
 * REGISTRY-3: a removal concerns the start that it names; a later one stays.
 * REGISTRY-4: once an id has passed to another disk, the earlier ones are superseded for good: Raft
 *   knows a voter by its id, and would count two disks as one (decision 0050).
 * REGISTRY-5: the last member is not removed. Two sides may each propose to remove the other.
 */

/** One start of a node, as it asks to be a member. */
export interface NodeStart {
  readonly id: string;
  /** Names the disk that the node had from its first start on. */
  readonly disk: string;
  /** How often it has started on that disk. */
  readonly start: number;
  /** Names this start, so that two processes with copies of one disk can be told apart. */
  readonly boot: string;
}

/** A member, and the number that actor ids begin with. */
export interface RegisteredNode extends NodeStart {
  /** 1 to 65,535. */
  readonly number: number;
  /** Index of the log at which its disk took the id from another; 0 if none is known. */
  readonly generation: number;
}

/** What the log says about members. */
export type RegistryCommand =
  | ({ readonly kind: 'join' } & NodeStart)
  | {
      readonly kind: 'leave' | 'remove';
      readonly id: string;
      readonly boot: string;
    };

/** What a command has brought about; a start of a node removes the one before it. */
export interface RegistryChange {
  readonly kind: 'joined' | 'left' | 'removed';
  readonly node: RegisteredNode;
}

/** What is saved of a registry: plain data. */
export interface SavedRegistry {
  readonly nodes: readonly RegisteredNode[];
  readonly lastNumber: number;
  /** The last starts of nodes that went; the first to go first. */
  readonly gone: readonly RegisteredNode[];
}

/** Node numbers have 16 bits in actor ids; 0 stands for a system without a cluster. */
export const NODE_NUMBER_MAX = 65_535;
/**
 * Members of the largest cluster, and as many that went: the registry fits one message.
 */
export const MEMBERS_MAX = 4_096;

/** See the file's header. */
export class Registry {
  #nodes = new Map<string, RegisteredNode>();
  /** Numbers of members. */
  #numbers = new Set<number>();
  #lastNumber = 0;
  #gone = new Map<string, RegisteredNode>();

  get size(): number {
    return this.#nodes.size;
  }

  node(id: string): RegisteredNode | undefined {
    return this.#nodes.get(id);
  }

  /** Members by their id. */
  nodes(): readonly RegisteredNode[] {
    return [...this.#nodes.values()].toSorted((a, b) => (a.id < b.id ? -1 : 1));
  }

  /** Whether this very start is a member. */
  has({ id, boot }: Pick<NodeStart, 'id' | 'boot'>): boolean {
    return this.#nodes.get(id)?.boot === boot;
  }

  /** How often a node that went had started; a new one of its id begins after that. */
  startsBefore(id: string): number {
    return this.#gone.get(id)?.start ?? 0;
  }

  /** Whether a node that went had this id with another disk. */
  hadOtherDisk({ id, disk }: NodeStart): boolean {
    return (this.#gone.get(id)?.disk ?? disk) !== disk;
  }

  /** See REGISTRY-4. @param joinedIndex of the log, when the disk came to the cluster */
  isSuperseded(id: string, joinedIndex: number): boolean {
    return joinedIndex < ((this.#nodes.get(id) ?? this.#gone.get(id))?.generation ?? 0);
  }

  /** Why a node cannot join now: one sentence, or undefined if it can. */
  refusal({ id, disk, start, boot }: NodeStart): string | undefined {
    const known = this.#nodes.get(id);
    if (known === undefined && this.size >= MEMBERS_MAX) {
      return `the cluster has ${MEMBERS_MAX} members, which is the limit`;
    }
    if (known !== undefined && known.disk !== disk) {
      return `the id ${id} belongs to a member with another disk: ` +
        'each node needs its own, and a new one if it has lost its disk';
    }
    if (known === undefined) {
      return start > this.startsBefore(id) ? undefined : `this start of ${id} was removed`;
    }
    if (start > known.start || boot === known.boot) return undefined;
    return `the id ${id} has started ${known.start} times before, this node knows of ` +
      `${start - 1}: it runs on an old copy of its disk`;
  }

  /** @param index of the command in the log */
  apply(command: RegistryCommand, index: number): readonly RegistryChange[] {
    if (command.kind === 'join') return this.#join(command, index);
    const { id, kind } = command;
    const node = this.#nodes.get(id);
    if (node === undefined || !this.has(command)) return [];
    if (kind === 'remove' && this.size === 1) return [];
    this.#nodes.delete(id);
    this.#numbers.delete(node.number);
    this.#gone.delete(id);
    this.#gone.set(id, node);
    const [oldest] = this.#gone.keys();
    if (this.#gone.size > MEMBERS_MAX && oldest !== undefined) this.#gone.delete(oldest);
    return [{ kind: kind === 'leave' ? 'left' : 'removed', node }];
  }

  save(): SavedRegistry {
    return { nodes: this.nodes(), lastNumber: this.#lastNumber, gone: [...this.#gone.values()] };
  }

  /** Takes over what another node has computed from more of the log. */
  restore({ nodes, lastNumber, gone }: SavedRegistry): readonly RegistryChange[] {
    const before = this.nodes();
    this.#nodes = new Map(nodes.map((node) => [node.id, node]));
    this.#numbers = new Set(nodes.map(({ number }) => number));
    this.#lastNumber = lastNumber;
    this.#gone = new Map(gone.map((node) => [node.id, node]));
    const removed = before.filter((node) => !this.has(node));
    const joined = nodes.filter(({ boot }) => !before.some((node) => node.boot === boot));
    return [
      ...removed.map((node) => ({ kind: 'removed', node }) as const),
      ...joined.map((node) => ({ kind: 'joined', node }) as const),
    ];
  }

  #join({ id, disk, start, boot }: NodeStart, index: number): readonly RegistryChange[] {
    const asked = { id, disk, start, boot };
    if (this.has(asked) || this.refusal(asked) !== undefined) return [];
    const before = this.#nodes.get(id);
    const last = before ?? this.#gone.get(id) ?? { disk, generation: 0 };
    const generation = last.disk === disk ? last.generation : index;
    const node = { ...asked, number: this.#nextNumber(), generation };
    this.#nodes.set(id, node);
    this.#numbers.add(node.number);
    this.#gone.delete(id);
    if (before === undefined) return [{ kind: 'joined', node }];
    this.#numbers.delete(before.number);
    return [{ kind: 'removed', node: before }, { kind: 'joined', node }];
  }

  #nextNumber(): number {
    do this.#lastNumber = (this.#lastNumber % NODE_NUMBER_MAX) + 1;
    while (this.#numbers.has(this.#lastNumber));
    return this.#lastNumber;
  }
}
