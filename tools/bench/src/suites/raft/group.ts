/** Three members of `raft()`, each a process that ends with this one. */
import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../child/free-ports.js';
import type { Setup } from './workload.js';

const IDS = ['a', 'b', 'c'];
const ELECTION_LIMIT_MS = 20_000;
const PAUSE_MS = 5;
const MEMBER = fileURLToPath(new URL('./member.js', import.meta.url));

/** What a member says of itself when it is asked. */
export interface MemberReport {
  readonly isLeading: boolean;
  /** Calls of fdatasync, and writes with O_DSYNC, since it was started. */
  readonly syncs: number;
}

/** See the file's header. */
export class Group {
  readonly #setup: Setup;
  readonly #folder: string;
  readonly #addresses: Readonly<Record<string, string>>;
  readonly #doors: ReadonlyMap<string, string>;
  readonly #running = new Map<string, ChildProcess>();

  private constructor(folder: string, addresses: readonly string[], setup: Setup) {
    this.#setup = setup;
    this.#folder = folder;
    this.#addresses = Object.fromEntries(IDS.map((id, at) => [id, addresses[at] ?? '']));
    this.#doors = new Map(IDS.map((id, at) => [id, addresses[IDS.length + at] ?? '']));
  }

  static async start(folder: string, setup: Setup = 'default'): Promise<Group> {
    const ports = await freePorts(2 * IDS.length);
    const group = new Group(folder, ports.map((port) => `tcp://127.0.0.1:${port}`), setup);
    await Promise.all(IDS.map((id) => group.startMember(id)));
    return group;
  }

  get ids(): readonly string[] {
    return IDS;
  }

  /** Where a member takes commands. */
  doorOf(id: string): string {
    return this.#doors.get(id) ?? '';
  }

  async startMember(id: string): Promise<void> {
    const args = [
      id, join(this.#folder, id), JSON.stringify(this.#addresses), this.doorOf(id), this.#setup,
    ];
    const member = fork(MEMBER, args, { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
    this.#running.set(id, member);
    await once(member, 'message');
  }

  /** As `kill -9` does. */
  kill(id: string): void {
    const member = this.#running.get(id);
    this.#running.delete(id);
    member?.kill('SIGKILL');
  }

  /** The member that leads, as it says itself. */
  async leader(): Promise<string> {
    const endMs = performance.now() + ELECTION_LIMIT_MS;
    while (performance.now() < endMs) {
      for (const [id, { isLeading }] of await this.#reports()) if (isLeading) return id;
      await sleep(PAUSE_MS);
    }
    throw new Error('the group has no leader');
  }

  /** Of all members since they were started. */
  async syncs(): Promise<number> {
    return (await this.#reports()).reduce((sum, [, { syncs }]) => sum + syncs, 0);
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#running.values()].map(async (member) => {
      const exit = once(member, 'exit');
      member.disconnect();
      await exit;
    }));
  }

  #reports(): Promise<readonly (readonly [string, MemberReport])[]> {
    return Promise.all([...this.#running].map(async ([id, member]) => {
      const answer = once(member, 'message');
      member.send('report');
      const [report] = await answer as [MemberReport];
      return [id, report] as const;
    }));
  }
}
