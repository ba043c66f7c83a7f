/**
 * Clients of one key-value store that every member of a group computes from the group's log.
 *
 * Checked all the time: one order of commands. When asked: the members are up to date and have
 * equal stores, calls have ended, and what clients saw is linearizable, so that no command that was
 * acknowledged is lost.
 */
import type { Clock, Random, Timers } from '@ganglion/runtime/contract';
import type { Consensus } from '../contract.js';
import { DistributionError } from '../errors.js';
import { historyTail } from './history-tail.js';
import { historyRecorder } from './history.js';
import type { Operation } from './history.js';
import { checkLinearizable } from './linearizability.js';
import { keyValueModel } from './model.js';
import { Replica } from './replica.js';
import type { StoreInput, StoreOutput } from './replica.js';
import { settledHistory } from './settled-history.js';
import type { Commit } from './settled-history.js';

/** Where events and faults go. */
export interface StoreWatcher {
  /** Of the simulation, not of a machine. */
  readonly clock: Clock;
  note(event: string): void;
  violate(sentence: string): void;
}

/** What a member's process has. */
export interface StoreMember {
  readonly consensus: Consensus;
  readonly timers: Timers;
  readonly random: Random;
}

interface Running {
  readonly replica: Replica;
  /** When the calls began that have not ended, by client. */
  readonly calls: Map<string, number>;
}

const CLIENTS = 3;
/** Or one for each member: a check takes time exponential in the calls that overlap on a key. */
const KEYS_MIN = 5;

/** See the file's header. */
export class StoreClients {
  readonly #watcher: StoreWatcher;
  readonly #thinkMsMax: number;
  readonly #recorder = historyRecorder<StoreInput, StoreOutput>();
  readonly #running = new Map<string, Running>();
  /** Commands as whoever was first applied them, by index. */
  readonly #commands = new Map<number, string>();
  /** Those of them whose result no client has got. */
  readonly #unanswered = new Map<number, Commit>();
  /** The length of the history, and so a value that nobody has written yet. */
  #calls = 0;
  #checkedAt = 0;

  /** @param thinkMsMax of a client between two calls, at most */
  constructor(watcher: StoreWatcher, thinkMsMax: number) {
    this.#watcher = watcher;
    this.#thinkMsMax = thinkMsMax;
  }

  get committed(): number {
    return this.#commands.size;
  }

  get operations(): number {
    return this.#recorder.history().length;
  }

  /** Runs until the member's process ends; resolves if its consensus stops before. */
  async run(id: string, { consensus, timers, random }: StoreMember): Promise<void> {
    const replica = new Replica(consensus);
    const running: Running = { replica, calls: new Map() };
    this.#running.set(id, running);
    const clients = Array.from({ length: CLIENTS }, (_, n) =>
      this.#use(running, `${id} client ${n}`, { timers, random: random.fork(`client ${n}`) }));
    await Promise.all([
      replica.run((...applied) => this.#applied(id, ...applied)), ...clients,
    ]);
  }

  /** The member's process has ended. */
  forget(id: string): void {
    this.#running.delete(id);
  }

  /**
   * While all members run well: what is not as it should be, or undefined.
   * @param count of the members
   * @param sinceMs calls from before have ended
   */
  missing(count: number, sinceMs: number): string | undefined {
    const members = [...this.#running];
    if (members.length < count) return `clients run on ${members.length} members`;
    const waiting = members.flatMap(([, { calls }]) => [...calls])
      .find(([, calledMs]) => calledMs < sinceMs);
    if (waiting !== undefined) return `${waiting[0]} waits since ${waiting[1]} ms`;
    const lengths = members.map(([, { replica }]) => replica.applied);
    const latest = Math.max(...lengths);
    const contents = new Set(members.flatMap(([, { replica }]) =>
      (replica.applied === latest ? [replica.contents()] : [])));
    if (contents.size !== 1) return `there are ${contents.size} different stores`;
    const isBehind = lengths.some((length) => length < latest - CLIENTS * members.length);
    return isBehind ? `members have applied ${lengths.join(', ')}` : undefined;
  }

  /** After each window: what is new since the one before. */
  checkWindow(window: number): void {
    const history = this.#history();
    this.#check(`window ${window}`, historyTail(history, this.#checkedAt));
    this.#checkedAt = history.at(-1)?.calledAt ?? 0;
  }

  /** At the end. */
  checkHistory(): void {
    this.#check('the whole run', this.#history());
  }

  #history(): readonly Operation<StoreInput, StoreOutput>[] {
    return settledHistory(this.#recorder.history(), [...this.#unanswered.values()]);
  }

  #check(what: string, history: readonly Operation<StoreInput, StoreOutput>[]): void {
    const verdict = checkLinearizable(keyValueModel<number>(), history);
    if (verdict.linearizable !== true) {
      this.#watcher.violate(`linearizability: ${what}: ${verdict.account}`);
    }
  }

  async #use(
    { replica, calls }: Running,
    client: string,
    { timers, random }: Omit<StoreMember, 'consensus'>,
  ): Promise<void> {
    for (;;) {
      await timers.sleep(random.below(this.#thinkMsMax));
      const input = this.#draw(random);
      const call = this.#recorder.call(client, input);
      calls.set(client, this.#watcher.clock.monotonicMs());
      try {
        const { output, index } = await replica.do(input);
        call.return(output);
        if (index !== undefined) this.#unanswered.delete(index);
      } catch (error) {
        const code = error instanceof DistributionError ? error.code : undefined;
        if (code === 'DISTRIBUTION_STOPPED') return;
        // Whether a command takes effect is unknown then.
        const isUnknown = ['DISTRIBUTION_NO_QUORUM', 'DISTRIBUTION_OUTCOME_UNKNOWN']
          .includes(code ?? '');
        if (!isUnknown) throw error;
        if (input.kind === 'read') call.fail();
      } finally {
        calls.delete(client);
      }
    }
  }

  #draw(random: Random): StoreInput {
    const key = `k${random.below(Math.max(KEYS_MIN, this.#running.size))}`;
    const value = (this.#calls += 1);
    switch (random.below(6)) {
      case 0:
        return { kind: 'compareAndSet', key, expected: value - 1 - random.below(20), value };
      case 1:
        return { kind: 'delete', key };
      case 2:
      case 3:
        return { kind: 'write', key, value };
      default:
        return { kind: 'read', key };
    }
  }

  #applied(id: string, index: number, text: string, output: StoreOutput): void {
    if (!this.#commands.has(index))
      this.#unanswered.set(index, { command: text, output, calls: this.#calls });
    const known = this.#commands.get(index) ?? text;
    this.#commands.set(index, known);
    if (known !== text) this.#watcher.violate(`one order: ${id} has another command ${index}`);
    this.#watcher.note(`${id} ${index}`);
  }
}
