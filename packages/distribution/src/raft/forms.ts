/** The forms of what members send each other and keep on their disks. */
import type { Form } from '../binary.js';
import {
  ByteReader, ByteWriter, bytes, count, encode, flag, listOf, oneOf, optional, pairOf, record, text,
} from '../binary.js';
import type { Packed } from '../packed.js';
import type { Configuration, Entry, HardState, Snapshot } from './contract.js';
import type { Expiry, GroupCommand, SavedGroupState } from './group-state.js';

export const configurationForm: Form<Configuration> = record({
  voters: listOf(text), outgoing: listOf(text), learners: listOf(text),
});

export const snapshotForm: Form<Snapshot> = record({
  index: count, term: count, configuration: configurationForm, data: bytes,
});

export const entryForm: Form<Entry> = oneOf<Entry>({
  command: { index: count, term: count, data: bytes },
  configuration: { index: count, term: count, configuration: configurationForm },
  empty: { index: count, term: count },
});

export const hardStateForm: Form<HardState> = record({ term: count, vote: optional(text) });

/** Refuses what holds more commands than it says, or fewer. */
const packedForm: Form<Packed> = {
  write: (to, packed) => {
    count.write(to, packed.count);
    bytes.write(to, packed.bytes);
  },
  read: (from) => {
    const packed = { count: count.read(from), bytes: bytes.read(from) };
    const commands = new ByteReader(packed.bytes);
    for (let left = packed.count; left > 0; left -= 1) commands.skipBytes();
    commands.end();
    return packed;
  },
};

const issued = { node: text, boot: count, ticket: count };

/** What the data of a `command` entry says. */
export const commandForm: Form<GroupCommand | Expiry> = oneOf<GroupCommand | Expiry>({
  commands: { ...issued, data: packedForm },
  acquire: { ...issued, name: text, leaseMs: count, waitersMax: count },
  release: { ...issued, name: text, epoch: count },
  renew: issued,
  expire: { node: text, boot: count, renewals: count },
  withdraw: { ...issued, kept: listOf(count) },
  cancel: { ...issued, name: text, claim: count },
});

/** What the data of a snapshot says. */
export interface SavedGroup {
  readonly state: SavedGroupState;
  /** Commands that there were. */
  readonly length: number;
  /** The last of them. */
  readonly retained: readonly Packed[];
}

export const savedGroupForm: Form<SavedGroup> = record({
  state: record({
    sessions: listOf(pairOf(text, record({
      boot: count, floor: count, beyond: listOf(count), renewals: count, leaseMs: count,
      isOver: flag,
    }))),
    leases: listOf(pairOf(text, record({
      epoch: count, claims: listOf(record({ node: text, boot: count, ticket: count })),
    }))),
    epoch: count,
  }),
  length: count,
  retained: listOf(packedForm),
});

/** Of the count and the length before packed commands. */
const PACKED_HEADER_BYTES = 12;

/** Into one buffer: one that doubles on the way takes up to four times the memory. */
export function encodeGroup(group: SavedGroup): Uint8Array {
  const size = group.retained.reduce((sum, run) => sum + PACKED_HEADER_BYTES + run.bytes.length, 0);
  return encode(savedGroupForm, group, new ByteWriter(size));
}
