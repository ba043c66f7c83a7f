/**
 * The registry as far as this node has read the log, and its copy on disk.
 *
 * REGISTRY-LOG-1: the log forgets old commands, the copy does not need them: after a restart only
 *   what came later is read. Who has missed more takes the registry of another node over.
 * REGISTRY-LOG-2: reading never waits for the disk. A burst could else be forgotten before any node
 *   has read it. Raft's snapshot waits for the copy instead.
 */
import { createHash } from 'node:crypto';
import { msgpackCodec, RuntimeError } from '@ganglion/runtime';
import type { Storage } from '@ganglion/runtime/contract';
import type { Consensus } from '../contract.js';
import { DistributionError } from '../errors.js';
import { AFTER_LOSS } from '../raft/log-floor.js';
import { seal, unseal } from '../sealed.js';
import type { RegistryDigest, RegistrySnapshot } from './messages.js';
import { isRegistryCommand, isRegistrySnapshot } from './messages.js';
import { Registry } from './registry.js';
import type { RegistryChange, RegistryCommand } from './registry.js';
import { tagged, untagged } from './topic.js';

const FILE = 'cluster/registry';
const RAFT_LOGS = 'raft/log-';
const TOPIC = 'cluster';
/** Commands, and their bytes, after which the copy is renewed; the log keeps many times as many. */
const SAVE_EVERY = 1_024;
const SAVE_EVERY_BYTES = 1_024 * 1_024;

const codec = msgpackCodec();

/** The command as it is proposed. */
export function encodeCommand(command: RegistryCommand): Uint8Array {
  return tagged(TOPIC, codec.encode(command));
}

/** What a command says about members; undefined if it is another's, or of a form unknown here. */
function decodeCommand(bytes: Uint8Array): RegistryCommand | undefined {
  const own = untagged(TOPIC, bytes);
  const command = own && decode(own);
  return isRegistryCommand(command) ? command : undefined;
}

/** Undefined for bytes that are no value. */
function decode(bytes: Uint8Array): unknown {
  try {
    return codec.decode(bytes);
  } catch (error) {
    if (!(error instanceof RuntimeError)) throw error;
    return undefined;
  }
}

/** True of a node that has been a member. */
export async function hasRegistry(storage: Storage): Promise<boolean> {
  return (await storage.list(FILE)).length > 0;
}

/**
 * A node with a copy has had a log. Without it, it would vote twice in a term, or found its cluster
 * a second time. @throws DistributionError DISTRIBUTION_NODE_CORRUPT
 */
export async function requireRaftLog(storage: Storage): Promise<void> {
  const [hasCopy, logs] = await Promise.all([hasRegistry(storage), storage.list(RAFT_LOGS)]);
  if (!hasCopy || logs.length > 0) return;
  throw new DistributionError('DISTRIBUTION_NODE_CORRUPT',
    `the storage ${storage.place} is that of a member and has no ${RAFT_LOGS}*: ${AFTER_LOSS}`);
}

/**
 * A node without a cluster has neither copy nor log. It would take them for those of the cluster
 * that it comes to. @throws DistributionError DISTRIBUTION_NODE_CORRUPT
 */
export async function requireNoLog(storage: Storage): Promise<void> {
  const [hasCopy, logs] = await Promise.all([hasRegistry(storage), storage.list(RAFT_LOGS)]);
  if (!hasCopy && logs.length === 0) return;
  throw new DistributionError('DISTRIBUTION_NODE_CORRUPT',
    `the storage ${storage.place} is that of a member and does not say of which cluster: ` +
    'restore its cluster/node.json, or join with an empty one and a new id');
}

/** See the file's header. */
export class RegistryLog {
  readonly registry: Registry = new Registry();
  readonly #storage: Storage;
  readonly #changed: (change: RegistryChange, isRestored: boolean) => void;
  #index = 0;
  #changedIndex = 0;
  #digest: RegistryDigest | undefined;
  #savedIndex = 0;
  #unsavedBytes = 0;
  /** The log has forgotten what comes next: a snapshot is needed. */
  #isBehind = false;
  #waiting: { readonly index: number; readonly resolve: () => void }[] = [];
  #restored: () => void = () => undefined;
  /** Resolves when the saves so far have ended. One that has not begun takes in all later ones. */
  #saved: Promise<void> = Promise.resolve();
  #isSaveDue = false;
  #isForgotten = false;
  #failure: unknown;
  #failed: (error: unknown) => void = () => undefined;

  /** @param changed told of each change, in the order of the log, and whether `restore` made it */
  constructor(storage: Storage, changed: (change: RegistryChange, isRestored: boolean) => void) {
    this.#storage = storage;
    this.#changed = changed;
  }

  /** Up to where the log was read. */
  get index(): number {
    return this.#index;
  }

  get isBehind(): boolean {
    return this.#isBehind;
  }

  get snapshot(): RegistrySnapshot {
    const [index, changedIndex] = [this.#index, this.#changedIndex];
    return { index, changedIndex, registry: this.registry.save() };
  }

  get digest(): RegistryDigest {
    const index = this.#changedIndex;
    if (this.#digest?.index === index) return this.#digest;
    const hash = createHash('sha256').update(codec.encode(this.registry.save())).digest('hex');
    this.#digest = { index, hash: hash.slice(0, 16) };
    return this.#digest;
  }

  /** Removes the copy on disk: the next start takes another node's. */
  async forget(): Promise<void> {
    this.#isForgotten = true;
    await this.#saved;
    await this.#storage.remove(FILE);
  }

  /** Takes the copy on disk over. @throws DistributionError DISTRIBUTION_NODE_CORRUPT */
  async load(): Promise<void> {
    const bytes = await this.#storage.read(FILE);
    if (bytes === undefined) return;
    const contents = unseal(bytes);
    const snapshot = contents && decode(contents);
    if (!isRegistrySnapshot(snapshot)) {
      throw new DistributionError('DISTRIBUTION_NODE_CORRUPT',
        `${FILE} in the storage ${this.#storage.place} is not what a node writes`);
    }
    this.restore(snapshot);
    this.#savedIndex = this.#index;
  }

  /** Takes over what another node knows, if it is later. */
  restore({ index, changedIndex, registry }: RegistrySnapshot): void {
    if (index <= this.#index) return;
    this.#changedIndex = changedIndex;
    const changes = this.registry.restore(registry);
    this.#isBehind = false;
    this.#reach(index);
    for (const change of changes) this.#changed(change, true);
    this.#restored();
  }

  /** Reads the log until the consensus stops, or the disk fails. */
  follow(consensus: Consensus): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#failed = reject;
      this.#read(consensus).then(() => this.#saved).then(resolve, reject);
    });
  }

  /** Resolves when the copy on disk has what is due. @throws what the disk has thrown */
  async saved(): Promise<void> {
    await this.#saved;
    if (this.#failure !== undefined) throw this.#failure;
  }

  async #read(consensus: Consensus): Promise<void> {
    for (;;) {
      const from = this.#index + 1;
      try {
        if (this.#index > this.#savedIndex) this.#save();
        for await (const { index, command } of consensus.committed(from)) {
          if (index > this.#index) this.#apply(index, command);
        }
        return;
      } catch (error) {
        if (!isCompacted(error)) throw error;
        if (this.#index >= from) continue; // what is missing may have come with a registry
        this.#isBehind = true;
        await new Promise<void>((resolve) => {
          this.#restored = resolve;
        });
      }
    }
  }

  /** Resolves when the log was read up to this index. */
  async reached(index: number): Promise<void> {
    if (index <= this.#index) return;
    await new Promise<void>((resolve) => this.#waiting.push({ index, resolve }));
  }

  #apply(index: number, bytes: Uint8Array): void {
    const command = decodeCommand(bytes);
    const changes = command === undefined ? [] : this.registry.apply(command, index);
    if (changes.length > 0) this.#changedIndex = index;
    this.#reach(index);
    this.#unsavedBytes += bytes.length;
    for (const change of changes) this.#changed(change, false);
    const isDue = index >= this.#savedIndex + SAVE_EVERY || this.#unsavedBytes >= SAVE_EVERY_BYTES;
    if (isDue || changes.length > 0) this.#save();
  }

  #save(): void {
    this.#savedIndex = this.#index;
    this.#unsavedBytes = 0;
    if (this.#isSaveDue || this.#isForgotten) return;
    this.#isSaveDue = true;
    this.#saved = this.#saved.then(() => {
      this.#isSaveDue = false;
      return this.#storage.replace(FILE, seal(codec.encode(this.snapshot)));
    }).catch((error: unknown) => this.#failed((this.#failure = error)));
  }

  #reach(index: number): void {
    this.#index = index;
    const waiting = this.#waiting;
    this.#waiting = waiting.filter((each) => each.index > index);
    for (const each of waiting) if (each.index <= index) each.resolve();
  }
}

function isCompacted(error: unknown): boolean {
  return error instanceof DistributionError && error.code === 'DISTRIBUTION_COMPACTED';
}
