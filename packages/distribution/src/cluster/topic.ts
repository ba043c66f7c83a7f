/**
 * One log for several subsystems. A command of a topic begins with a mark and the topic's name; one
 * without belongs to whoever has the whole log for itself, as a training run with `single()`.
 */
import assert from 'node:assert/strict';
import type { Committed, Consensus, Lease, Topic, TopicEntry } from '../contract.js';
import { requireCommand, requireLeaseName } from '../options.js';
import { ConsensusFacade } from './consensus-facade.js';

/** Begins no text in UTF-8 and no value in MessagePack. */
const MARK = 0xc1;
const NAME = /^[\w./-]{1,64}$/;

/** The command as the shared log has it. */
export function tagged(name: string, command: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(2 + name.length + command.length);
  bytes.set([MARK, name.length]);
  bytes.set(Buffer.from(name, 'latin1'), 2);
  bytes.set(command, 2 + name.length);
  return bytes;
}

/** The command of the topic, or undefined if it is another's. */
export function untagged(name: string, command: Uint8Array): Uint8Array | undefined {
  const end = 2 + name.length;
  if (command[0] !== MARK || command[1] !== name.length) return undefined;
  for (let at = 2; at < end; at += 1) if (command[at] !== name.charCodeAt(at - 2)) return undefined;
  return command.slice(end);
}

class TopicFacade extends ConsensusFacade implements Topic {
  readonly #topic: string;
  /** The last of each name, until it is released. */
  readonly #leases = new Map<string, Lease>();

  constructor(consensus: Consensus, name: string) {
    const outer = consensus instanceof TopicFacade ? consensus : undefined;
    super(consensus, outer && ((from) => outer.#withoutGaps(from)));
    this.#topic = name;
  }

  override async propose(command: Uint8Array): Promise<number> {
    requireCommand(command);
    return super.propose(tagged(this.#topic, command));
  }

  override async *committed(from: number): AsyncGenerator<Committed, void> {
    for await (const { index, command } of super.committed(from)) {
      const own = untagged(this.#topic, command);
      if (own !== undefined) yield { index, command: own };
    }
  }

  async *entries(from: number): AsyncGenerator<TopicEntry, void> {
    for await (const { index, command } of super.committed(from))
      yield { index, command: untagged(this.#topic, command) };
  }

  /** For a topic within this one. The commands of others are empty, and so of no topic. */
  async *#withoutGaps(from: number): AsyncGenerator<Committed, void> {
    for await (const { index, command } of this.entries(from))
      yield { index, command: command ?? new Uint8Array() };
  }

  /** Each topic has lease names of its own. */
  override async lease(name: string, signal?: AbortSignal): Promise<Lease> {
    requireLeaseName(name);
    const lease = await super.lease(`${this.#topic}:${name}`, signal);
    this.requireWanted(lease);
    this.#leases.set(name, lease);
    return {
      name,
      epoch: lease.epoch,
      isHeld: () => lease.isHeld(),
      validForMs: () => lease.validForMs(),
      release: () => {
        if (this.#leases.get(name) === lease) this.#leases.delete(name);
        return lease.release();
      },
    };
  }

  /** The shared consensus would renew its leases for ever. Without a quorum they end with that. */
  override async stop(): Promise<void> {
    for (const lease of this.#leases.values()) lease.release().catch(() => undefined);
    this.#leases.clear();
    this.claims.close();
    await super.stop();
  }
}

/**
 * The part of a shared log that has this name, as a consensus of its own. Indices are those of the
 * shared log: they rise, with gaps where others have proposed. To stop it ends its own calls and
 * leases only. Its name and a colon count among the 1,024 characters of a lease's name.
 * @param name 1 to 64 letters, digits and `_./-`; `cluster` is that of the members
 */
export function topic(consensus: Consensus, name: string): Topic {
  assert.match(name, NAME, 'a topic has a name of 1 to 64 letters, digits and _./-');
  return new TopicFacade(consensus, name);
}
