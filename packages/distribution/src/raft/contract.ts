/**
 * What a `RaftNode` is given and gives back: plain data, which a driver stores, sends and applies
 * (CLUSTER-C7). Words are those of Ongaro, "Consensus: bridging theory and practice" (2014).
 */

/**
 * Who takes part. Where `outgoing` is not empty the group is changing its voters, and what is
 * agreed needs a majority of both sets (§4.3). Learners receive the log and decide nothing. No
 * id is twice among `voters` and `learners`.
 */
export interface Configuration {
  readonly voters: readonly string[];
  /** The voters before the change that is under way. */
  readonly outgoing: readonly string[];
  readonly learners: readonly string[];
}

/** One place of the log. Indices count from 1 without gaps. */
export type Entry = {
  readonly index: number;
  readonly term: number;
} & (
  | { readonly kind: 'command'; readonly data: Uint8Array }
  | { readonly kind: 'configuration'; readonly configuration: Configuration }
  /**
   * The first entry of a leader, by which it learns what is committed (§6.4). The first leader's is
   * the configuration that the group was founded with.
   */
  | { readonly kind: 'empty' }
);

/** What a node must never forget, beside its log. */
export interface HardState {
  readonly term: number;
  /** Whom it voted for in this term. */
  readonly vote: string | undefined;
}

/** The state of whoever applies commands, which stands for all entries up to `index`. */
export interface Snapshot {
  readonly index: number;
  readonly term: number;
  readonly configuration: Configuration;
  readonly data: Uint8Array;
}

/** What stable storage holds of a node, as `Ready` had it stored. */
export interface StoredState {
  readonly hardState: HardState;
  /**
   * A start restores from it: `committed` goes on after its index. Where none was taken it has
   * index and term 0, and the founders as voters; on a node that joins a group, nobody.
   */
  readonly snapshot: Snapshot;
  /** In order without gaps. Those that the snapshot stands for may be among them. */
  readonly entries: readonly Entry[];
}

/** From one node to another; any of them may be lost, late, repeated or out of order. */
export type RaftMessage = {
  readonly from: string;
  readonly to: string;
  /** Of the sender; of a request for a pre-vote and its consent, the term to come. */
  readonly term: number;
} & (
  | {
      readonly kind: 'vote';
      /** Only asks whether it would win, which changes no term (§9.6). */
      readonly pre: boolean;
      /** The leader has asked for this election (§3.10). */
      readonly transfer: boolean;
      readonly lastIndex: number;
      readonly lastTerm: number;
    }
  | { readonly kind: 'voteReply'; readonly pre: boolean; readonly granted: boolean }
  | {
      readonly kind: 'append';
      readonly previousIndex: number;
      readonly previousTerm: number;
      readonly entries: readonly Entry[];
      readonly committed: number;
    }
  /** The log equals the leader's up to `index`. */
  | { readonly kind: 'appended'; readonly index: number }
  /** It had no entry like `previousIndex`; up to `index`, of `indexTerm`, it may be equal. */
  | {
      readonly kind: 'refused';
      readonly previousIndex: number;
      readonly index: number;
      readonly indexTerm: number;
    }
  /** Rounds count from 1; the answer to one of round 0 is a sign of life and no more. */
  | { readonly kind: 'heartbeat'; readonly committed: number; readonly round: number }
  | { readonly kind: 'heartbeatReply'; readonly round: number }
  /** For who would learn it from the next heartbeat otherwise; nobody answers it. */
  | { readonly kind: 'committed'; readonly committed: number }
  | { readonly kind: 'snapshot'; readonly snapshot: Snapshot }
  /** Stand for election now. */
  | { readonly kind: 'timeoutNow' }
  | { readonly kind: 'read'; readonly read: number }
  | { readonly kind: 'readReply'; readonly read: number; readonly index: number }
  /**
   * Asks any node for what is committed after `index`, as one does that no leader sends its log.
   * With `waits` the answer may take until there is something.
   */
  | { readonly kind: 'fetch'; readonly index: number; readonly waits: boolean }
  /** Committed entries, or a snapshot where they were dropped. */
  | {
      readonly kind: 'fetched';
      readonly snapshot: Snapshot | undefined;
      readonly entries: readonly Entry[];
      /** As a member of the group knows it; others say nothing of it. */
      readonly leader: string | undefined;
      /** Up to where the sender knows the log to be committed. */
      readonly committed: number;
    }
);

/** Omits fields of each member of a union. */
type OmitEach<T, K extends PropertyKey> = T extends unknown ? Omit<T, K> : never;

/** A message before its sender has signed it. */
export type Letter = OmitEach<RaftMessage, 'from' | 'term'>;

/** How a node sees its group. */
export interface RaftStatus {
  /** An observer is outside of the group: it fetches the log, and nobody counts on it. */
  readonly role: 'leader' | 'follower' | 'candidate' | 'learner' | 'observer';
  readonly term: number;
  readonly leader: string | undefined;
  readonly committed: number;
  readonly lastIndex: number;
}

/** A read whose answer may be given once the entry `index` was applied. */
export interface ConfirmedRead {
  /** As it was given to `RaftNode.read`. */
  readonly read: number;
  readonly index: number;
}

/**
 * Work for the driver, in this order: send `urgent`; store `hardState`, then `snapshot` in place of
 * the whole log, then `entries` in place of whatever is stored from the first one's index on; sync;
 * send `messages`; restore from `snapshot`; then call `advance`. Meanwhile, at any time, apply
 * `committed`. Keep each of `reads` until its `index` is applied, which may take later `Ready`s.
 *
 * READY-1: nothing of `messages` leaves before all that is to be stored is on stable storage. A
 *   crash before that may leave any part of it from its beginning.
 * READY-2: `committed` is on stable storage already. There is none beside a `snapshot`.
 */
export interface Ready {
  readonly urgent: readonly RaftMessage[];
  readonly hardState: HardState | undefined;
  readonly snapshot: Snapshot | undefined;
  readonly entries: readonly Entry[];
  readonly messages: readonly RaftMessage[];
  readonly committed: readonly Entry[];
  readonly reads: readonly ConfirmedRead[];
}

/** Sees all that one start of a node does. It changes nothing that it is given. */
export interface RaftWitness {
  /** What the node has found on its disk. */
  began(stored: StoredState): void;
  /** Before anything of `ready` is sent, stored or applied. An error stops the node. */
  stepped(status: RaftStatus, ready: Ready): void;
}
