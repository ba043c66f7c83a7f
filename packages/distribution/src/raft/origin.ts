/**
 * Which founding a member's log descends from. Raft takes two entries of one index and term for the
 * same, which holds only among logs that began as one (decision 0088).
 *
 * ORIGIN-1: each frame names the origin of its sender's log, and one of another origin is refused.
 * ORIGIN-2: a log that is empty has none, and fits all. It gets that of its first entries: of its
 *   own founders if this member leads, else that of who sends them.
 */
import { createHash } from 'node:crypto';
import { RuntimeError } from '@ganglion/runtime';
import type { ByteWriter } from '../binary.js';
import type { GroupMessage } from './group-message.js';
import { contentOf, decodeFrame, encodeMessage, NO_ORIGIN } from './group-message.js';
import type { MemberDisk } from './member-disk.js';
import type { RaftNode } from './raft-node.js';
import type { ResolvedRaftOptions } from './raft-options.js';
import { scrutinised } from './scrutiny.js';

const ORIGIN_BYTES = 6;
const WITH_LOG: ReadonlySet<GroupMessage['kind']> = new Set(['append', 'snapshot', 'fetched']);

type Options = Pick<ResolvedRaftOptions, 'id' | 'group' | 'founders' | 'warn'>;

/** Of the log that these founders begin, in whatever order they are listed. */
function originOf({ group, founders }: Options): number {
  if (founders.length === 0) return NO_ORIGIN;
  const founding = JSON.stringify([group, ...new Set(founders.toSorted())]);
  return createHash('sha256').update(founding).digest().readUIntLE(0, ORIGIN_BYTES) + 1;
}

/** See the file's header. */
export class Origin {
  readonly #options: Options;
  readonly #node: RaftNode;
  readonly #disk: MemberDisk;
  /** Of the log, once that has entries. */
  #origin: number;
  #hasWarned = false;

  constructor(options: Options, node: RaftNode, disk: MemberDisk) {
    this.#options = options;
    this.#node = node;
    this.#disk = disk;
    this.#origin = (node.log.lastIndex > 0 && disk.origin) || originOf(options);
    disk.keepOrigin(this.#origin);
  }

  encode(message: GroupMessage, to: ByteWriter): Uint8Array {
    return encodeMessage(message, to, this.#present);
  }

  /** @throws RuntimeError RUNTIME_CODEC_MALFORMED for another origin, and as `scrutinised` */
  decode(frame: Uint8Array): GroupMessage {
    const { origin, message } = decodeFrame(frame);
    const present = this.#present;
    const isNew = origin !== present && origin !== NO_ORIGIN;
    if (isNew && present !== NO_ORIGIN) throw this.#refusal(message);
    scrutinised(message, this.#node);
    if (isNew && message.to === this.#options.id && WITH_LOG.has(message.kind)) {
      this.#origin = origin;
      this.#disk.keepOrigin(origin);
    }
    return message;
  }

  get #present(): number {
    return this.#node.log.lastIndex === 0 ? NO_ORIGIN : this.#origin;
  }

  #refusal(message: GroupMessage): RuntimeError {
    const { id, warn } = this.#options;
    const content = contentOf(message);
    const sender = 'from' in content ? content.from : 'a node';
    const text = `${sender} is of a group with other founders than that of ${id}, and is ` +
      'refused: a member joins with an empty storage and no founders';
    if (!this.#hasWarned) warn(text);
    this.#hasWarned = true;
    return new RuntimeError('RUNTIME_CODEC_MALFORMED', text);
  }
}
