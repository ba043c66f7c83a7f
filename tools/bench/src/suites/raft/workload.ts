/** What members, their clients and etcd's have in common. */

/** Of one command; its ticket is a part of them. */
export const COMMAND_BYTES = 100;
export const TICKET_BYTES = 4;

/**
 * How members are made: with what the runtime has for a process that does nothing else
 * (`quickSyncMs`, `pollingTransport`), or without.
 */
export type Setup = 'dedicated' | 'default';

/** A member stands for election once it has heard of no leader for 500 ms or more, as etcd's do. */
export const ELECTION: { readonly tickMs: number } = { tickMs: 50 };
