/**
 * What a member writes: one transaction that takes effect only if the group is still as the member
 * knows it. So a transaction whose answer was lost can be sent again, or be made anew once another
 * has come first, and every call takes effect once.
 */
import { NOT_MADE } from './calls.js';
import type { Call } from './calls.js';
import type { GroupView } from './group-view.js';
import {
  base64, claimKey, commandKey, FORM, GROUP, keyOf, memberKey, turnKey,
} from './group-keys.js';
import type { ClaimText, GroupText, Member } from './group-keys.js';

/** An operation of etcd's. */
export type Operation =
  | { readonly request_put: { readonly key: string; readonly value: string; lease?: string } }
  | { readonly request_delete_range: { readonly key: string; readonly range_end?: string } };

export interface Transaction {
  readonly compare: readonly object[];
  readonly success: readonly Operation[];
}

/** Who writes. */
export interface Writer {
  readonly id: string;
  readonly boot: string;
  /** Of its grant: claims end with it. */
  readonly session: string;
}

const put = (prefix: string, name: string, value: object): Operation => ({
  request_put: { key: keyOf(prefix, name), value: base64(JSON.stringify(value)) },
});

/** @param key as `keyOf` gives it */
export const removal = (key: string): Operation => ({ request_delete_range: { key } });

/** Nothing has changed the group since that revision, 0 if there was no group. */
const isUnchanged = (prefix: string, revision: number): object => ({
  key: keyOf(prefix, GROUP), target: 'MOD', mod_revision: String(revision),
});

/** Founds a group where there is none (CLUSTER-C1). */
export function founding(
  prefix: string,
  founders: readonly string[],
  foundedMs: number,
): Transaction {
  const member: Member = { isMember: true, boot: '', done: 0 };
  const group: GroupText = { ganglion: FORM, foundedMs, commands: 0, claims: 0 };
  return {
    compare: [isUnchanged(prefix, 0)],
    success: [
      ...[...new Set(founders)].map((id) => put(prefix, memberKey(id), member)),
      put(prefix, GROUP, group),
    ],
  };
}

/** Carries out calls, and gives each the result that it has if this takes effect. */
export function transactionOf(
  prefix: string,
  view: GroupView,
  { id, boot, session }: Writer,
  calls: readonly Call[],
): Transaction {
  const operations: Operation[] = [];
  const members = new Map<string, Member>();
  let { commands, claims } = view.group;
  for (const call of calls) {
    const { request } = call;
    if (request.kind === 'command') {
      call.result = commands += 1;
      const key = keyOf(prefix, commandKey(commands));
      operations.push({ request_put: { key, value: base64(request.data) } });
    } else if (request.kind === 'claim') {
      call.result = claims += 1;
      const claim: ClaimText = { name: request.name, member: id };
      const key = keyOf(prefix, claimKey(claims));
      const value = base64(JSON.stringify(claim));
      operations.push({ request_put: { key, value, lease: session } });
    } else if (request.kind === 'release') {
      operations.push(removal(keyOf(prefix, claimKey(request.epoch))));
    } else {
      const isMember = 'add' in request.change;
      const other = 'add' in request.change ? request.change.add : request.change.remove;
      // Only members write: a group without any would be over for good.
      const isMade = isMember || [...view.members(), ...members.keys()]
        .some((each) => each !== other && members.get(each)?.isMember !== false);
      call.result = isMade ? 0 : NOT_MADE;
      if (isMade) members.set(other, { ...view.member(other), isMember });
    }
  }
  const self = members.get(id) ?? view.member(id);
  members.set(id, { ...self, boot, done: calls.at(-1)?.ticket ?? 0 });
  for (const [each, member] of members) operations.push(put(prefix, memberKey(each), member));
  // What no member can read any more.
  const key = keyOf(prefix, commandKey(0));
  const end = keyOf(prefix, commandKey(view.history.firstIndex));
  operations.push({ request_delete_range: { key, range_end: end } });
  const { foundedMs, revision, text } = view.group;
  const group: GroupText = { ganglion: FORM, foundedMs, commands, claims };
  // An etcd that was wiped counts its revisions anew.
  const isSame = { key: keyOf(prefix, GROUP), target: 'VALUE', value: base64(text) };
  return {
    compare: [isUnchanged(prefix, revision), isSame],
    success: [...operations, removal(keyOf(prefix, turnKey(id))), put(prefix, GROUP, group)],
  };
}
