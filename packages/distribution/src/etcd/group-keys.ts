/**
 * What a group keeps in etcd, below its prefix:
 *
 * `group`        a `GroupText`. Every change of the group but the end of a session writes it, last
 *                in its transaction.
 * `commands/N`   the bytes of a command
 * `members/ID`   a `Member`; the id is in JSON's quotes
 * `claims/EPOCH` a claim on a lease, which lives as long as its session
 * `turns/ID`     the node is in line to write, for so many milliseconds (turns.ts); that is no
 *                change of the group
 */

/** A node that is a member, or was one. */
export interface Member {
  readonly isMember: boolean;
  /** Its process, and the last of that one's calls that has taken effect. */
  readonly boot: string;
  readonly done: number;
}

/** Who holds a lease, or waits for it. */
export interface ClaimText {
  readonly name: string;
  readonly member: string;
}

export interface GroupText {
  /** Of this form of the keys. */
  readonly ganglion: typeof FORM;
  /** By the founder's wall clock; it tells one group from the next. Earlier versions wrote none. */
  readonly foundedMs?: number | undefined;
  /** How many there were. */
  readonly commands: number;
  readonly claims: number;
}

/** A key that was written or, without a value, deleted. */
export interface Change {
  /** Below the prefix. */
  readonly key: string;
  readonly value: Buffer | undefined;
  /** etcd's count of changes, with this one. */
  readonly revision: number;
  /** The session that it ends with; `0` if none. */
  readonly session: string;
}

/** A key and its value as etcd's JSON has them: bytes in base64, large numbers as texts. */
export interface KeyValue {
  readonly key: string;
  readonly value?: string;
  readonly mod_revision: string;
  readonly lease?: string;
}

export const FORM = 1;
export const GROUP = 'group';

const DIGITS = 16;
const numbered = (n: number): string => String(n).padStart(DIGITS, '0');

export const commandKey = (index: number): string => `commands/${numbered(index)}`;
export const claimKey = (epoch: number): string => `claims/${numbered(epoch)}`;
export const memberKey = (id: string): string => `members/${JSON.stringify(id)}`;
export const turnKey = (id: string): string => `turns/${JSON.stringify(id)}`;

/** Others are of a group whose prefix begins with this one. */
export const isListed = (key: string): boolean =>
  /^((members|turns)\/".*"|(commands|claims)\/\d+)$/s.test(key);

export function base64(text: string | Uint8Array): string {
  return (typeof text === 'string' ? Buffer.from(text) : Buffer.from(text.buffer, text.byteOffset,
    text.byteLength)).toString('base64');
}

/** The key of this name below a prefix, as etcd's JSON takes it. */
export const keyOf = (prefix: string, name: string): string => base64(`${prefix}/${name}`);

/** All keys below a prefix. */
export function allBelow(prefix: string): { readonly key: string; readonly range_end: string } {
  return { key: base64(`${prefix}/`), range_end: base64(`${prefix}0`) }; // 0 follows on the slash
}

export function changeOf(prefix: string, entry: KeyValue, isDeletion: boolean): Change {
  return {
    key: Buffer.from(entry.key, 'base64').toString().slice(prefix.length + 1),
    value: isDeletion ? undefined : Buffer.from(entry.value ?? '', 'base64'),
    revision: Number(entry.mod_revision),
    session: entry.lease ?? '0',
  };
}
