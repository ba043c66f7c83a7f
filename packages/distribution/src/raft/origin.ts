/**
 * Which founding a member's log descends from. Raft takes two entries of one index and term for the
 * same, which holds only among logs that began as one (decision 0088).
 *
 * ORIGIN-1: each frame names its sender's group and the origin of its log; others are refused.
 * ORIGIN-2: a log that is empty has no origin, and fits all. It gets that of its first entries, for
 *   good: of its own founders if this member leads, else that of who sends them.
 */
import { createHash } from 'node:crypto';
import { RuntimeError } from '@ganglion/runtime';
import type { ByteWriter } from '../binary.js';
import type { GroupMessage } from './group-message.js';
import { contentOf, decodeFrame, encodeMessage, NONE } from './group-message.js';
import type { MemberDisk } from './member-disk.js';
import type { RaftNode } from './raft-node.js';
import type { ResolvedRaftOptions } from './raft-options.js';
import { scrutinised } from './scrutiny.js';

const HASH_BYTES = 6;

type Options = Pick<ResolvedRaftOptions, 'id' | 'group' | 'founders' | 'warn'>;

/** Of names, in whatever order they are listed. */
function hashOf(names: readonly string[]): number {
  if (names.length === 0) return NONE;
  const text = JSON.stringify([...new Set(names)].toSorted());
  return createHash('sha256').update(text).digest().readUIntLE(0, HASH_BYTES) + 1;
}

/** Whether an empty log takes something of it, on a node in this term. */
function beginsLog(message: GroupMessage, term: number): boolean {
  if (!('term' in message) || (message.kind !== 'fetched' && message.term < term)) return false;
  if ('snapshot' in message && message.snapshot !== undefined) return true;
  return 'entries' in message && message.entries[0]?.index === 1;
}

/** See the file's header. */
export class Origin {
  readonly #options: Options;
  readonly #node: RaftNode;
  readonly #disk: MemberDisk;
  readonly #group: number;
  /** Of the log, once that has entries. One that an earlier version has begun has none. */
  #origin: number;
  #hasWarned = false;

  constructor(options: Options, node: RaftNode, disk: MemberDisk) {
    this.#options = options;
    this.#node = node;
    this.#disk = disk;
    this.#group = options.group === '' ? NONE : hashOf([options.group]);
    this.#origin = this.#isEmpty ? hashOf(options.founders) : disk.origin;
    disk.keepOrigin(this.#origin);
  }

  encode(message: GroupMessage, to: ByteWriter): Uint8Array {
    return encodeMessage(message, to, { group: this.#group, origin: this.#present });
  }

  /** @throws RuntimeError RUNTIME_CODEC_MALFORMED by ORIGIN-1, and as `scrutinised` */
  decode(frame: Uint8Array): GroupMessage {
    const { group, origin, message } = decodeFrame(frame);
    if (group !== this.#group) throw this.#refusal(message, 'another name');
    const present = this.#present;
    if (origin !== present && origin !== NONE && present !== NONE)
      throw this.#refusal(message, 'other founders');
    scrutinised(message, this.#node);
    const isFirst = this.#isEmpty && beginsLog(message, this.#node.status.term);
    if (isFirst && message.to === this.#options.id) {
      this.#origin = origin;
      this.#disk.keepOrigin(origin);
    }
    return message;
  }

  get #isEmpty(): boolean {
    return this.#node.log.lastIndex === 0;
  }

  get #present(): number {
    return this.#isEmpty ? NONE : this.#origin;
  }

  #refusal(message: GroupMessage, difference: string): RuntimeError {
    const { id, warn } = this.#options;
    const content = contentOf(message);
    const sender = 'from' in content ? content.from : 'a node';
    const text = `${sender} is of a group with ${difference} than that of ${id}, and is refused: ` +
      "a member joins with an empty storage, no founders, and the group's name";
    if (!this.#hasWarned) warn(text);
    this.#hasWarned = true;
    return new RuntimeError('RUNTIME_CODEC_MALFORMED', text);
  }
}
