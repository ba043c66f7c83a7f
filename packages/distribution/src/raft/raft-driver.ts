import type {
  ConfirmedRead, Entry, RaftMessage, RaftWitness, Ready, Snapshot,
} from './contract.js';
import type { RaftNode } from './raft-node.js';
import { sizeOf } from './raft-log.js';
import type { RaftStore } from './raft-store.js';

export interface RaftDriverParts {
  readonly node: RaftNode;
  readonly store: RaftStore;
  readonly witness: RaftWitness;
  /** Applied from snapshot to snapshot, whichever is reached first. */
  readonly snapshotBytes: number;
  readonly snapshotEntries: number;
  send(message: RaftMessage): void;
  apply(entries: readonly Entry[]): void;
  restore(snapshot: Snapshot): void;
  confirmed(read: ConfirmedRead): void;
  /** The state after all that was applied. */
  save(): Uint8Array;
  /** The disk has refused; the driver does nothing more. */
  failed(error: unknown): void;
}

/** Does the work of a `RaftNode` in the order that `Ready` asks for, one after the other. */
export class RaftDriver {
  readonly #parts: RaftDriverParts;
  /** What waits for the disk. */
  #working: Promise<void> | undefined;
  /** A snapshot that is written beside the work. */
  #compacting: Promise<void> | undefined;
  #isStopped = false;
  /** Since the last snapshot. */
  #appliedBytes = 0;
  #appliedEntries = 0;

  constructor(parts: RaftDriverParts) {
    this.#parts = parts;
    parts.witness.began(parts.store.stored);
  }

  /** Begins what there is to do, unless that is under way. */
  work(): void {
    try {
      while (this.#working === undefined && !this.#isStopped) {
        const ready = this.#parts.node.ready();
        if (ready === undefined) return;
        this.#begin(ready);
      }
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Resolves when nothing is under way any more. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#working;
    await this.#compacting;
  }

  /** Most have nothing to store, and are done at once. */
  #begin(ready: Ready): void {
    const { node, witness, send, apply, confirmed } = this.#parts;
    witness.stepped(node.status, ready);
    const { hardState, snapshot, entries } = ready;
    const isStored = hardState === undefined && snapshot === undefined && entries.length === 0;
    ready.urgent.forEach(send);
    if (!isStored) this.#save(ready);
    apply(ready.committed);
    ready.reads.forEach(confirmed);
    if (isStored) this.#finish(ready);
  }

  #save(ready: Ready): void {
    this.#working = this.#parts.store.save(ready).then(() => {
      this.#working = undefined;
      if (this.#isStopped) return;
      this.#finish(ready);
      this.work();
    }).catch((error: unknown) => this.#fail(error));
  }

  #finish(ready: Ready): void {
    const { node, send, restore, snapshotBytes, snapshotEntries } = this.#parts;
    ready.messages.forEach(send);
    if (ready.snapshot !== undefined) restore(ready.snapshot);
    node.advance();
    for (const entry of ready.committed) this.#appliedBytes += sizeOf(entry);
    this.#appliedEntries += ready.committed.length;
    const isDue = this.#appliedBytes >= snapshotBytes || this.#appliedEntries >= snapshotEntries;
    const last = ready.committed.at(-1);
    if (last !== undefined && isDue) this.#compact(last.index);
  }

  #compact(index: number): void {
    if (this.#compacting !== undefined) return;
    const { node, store, save } = this.#parts;
    this.#appliedBytes = 0;
    this.#appliedEntries = 0;
    const snapshot = node.compact(index, save());
    if (snapshot === undefined) return;
    this.#compacting = store.compact(snapshot).then(() => {
      this.#compacting = undefined;
    }, (error: unknown) => this.#fail(error));
  }

  #fail(error: unknown): void {
    this.#isStopped = true;
    this.#parts.failed(error);
  }
}
