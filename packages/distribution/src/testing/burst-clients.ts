/**
 * Clients that ask more of a group than its limits allow: many calls at once, commands of any size.
 *
 * Checked all the time: a command is committed once and whole, at the index that its caller is
 * told, and not if it was refused (CONSENSUS-1); a read sees what was acknowledged (CONSENSUS-3); a
 * member gets a lease in the order of its calls. When asked: calls have ended.
 */
import type { Consensus } from '../contract.js';
import { DistributionError } from '../errors.js';
import type { StoreMember, StoreWatcher } from './store-clients.js';

/** Of the members. */
export const burstLimits = {
  commandBytesMax: 4_096, retainedMax: 64, retainedBytesMax: 16_384, pendingMax: 128,
  leaseWaitersMax: 6, trailingEntries: 8,
} as const;

const THINK_MS_MAX = 3_000;
const COMMANDS_MAX = 2 * burstLimits.pendingMax;
const CLAIMS = 4;
/** Between two claims: the message of one may be lost, and that of the next arrive. */
const CLAIM_MS_MAX = 500;
/** A claim is given up after 1 ms to some hours, and so at each step of its way, or never. */
const PATIENCE_BITS = 24;
const SERIAL_BYTES = 4;
/** The index of a command that was refused. */
const NOWHERE = 0;
const EXPECTED = new Set([
  'DISTRIBUTION_PENDING_FULL', 'DISTRIBUTION_LEASE_QUEUE_FULL', 'DISTRIBUTION_OUTCOME_UNKNOWN',
  'DISTRIBUTION_COMPACTED',
]);

/** Its serial number over and over, to a length that follows from it too. */
function commandOf(serial: number): Buffer {
  const pattern = Buffer.alloc(SERIAL_BYTES);
  pattern.writeUInt32LE(serial);
  return Buffer.alloc(burstLimits.commandBytesMax >> (serial % 7), pattern);
}

/** See the file's header. */
export class BurstClients {
  readonly #watcher: StoreWatcher;
  /** When the bursts of each member began that have not ended. */
  readonly #running = new Map<string, Map<string, number>>();
  readonly #indices = new Map<number, number>();
  readonly #serials = new Map<number, number>();
  /** The highest index that a caller was told. */
  committed = 0;
  operations = 0;

  constructor(watcher: StoreWatcher) {
    this.#watcher = watcher;
  }

  /** Runs until the member's process ends. */
  async run(id: string, member: StoreMember): Promise<void> {
    const { consensus, timers, random } = member;
    const bursts = new Map<string, number>();
    this.#running.set(id, bursts);
    const repeat = async (name: string, burst: () => Promise<unknown>): Promise<never> => {
      for (;;) {
        await timers.sleep(random.below(THINK_MS_MAX));
        bursts.set(name, this.#watcher.clock.monotonicMs());
        await burst();
        bursts.delete(name);
      }
    };
    await Promise.all([
      this.#follow(id, consensus),
      repeat(`commands of ${id}`, () => Promise.all(
        Array.from({ length: random.below(COMMANDS_MAX) }, () => this.#propose(consensus)))),
      repeat(`reads of ${id}`, () => this.#read(id, consensus)),
      repeat(`claims of ${id}`, () => this.#claim(id, member)),
    ]);
  }

  /** The member's process has ended. */
  forget(id: string): void {
    this.#running.delete(id);
  }

  /** As `StoreClients` has it. */
  missing(count: number, sinceMs: number): string | undefined {
    if (this.#running.size < count) return `clients run on ${this.#running.size} members`;
    const waiting = [...this.#running.values()].flatMap((bursts) => [...bursts])
      .find(([, beganMs]) => beganMs < sinceMs);
    return waiting && `${waiting[0]} wait since ${waiting[1]} ms`;
  }

  async #follow(id: string, consensus: Consensus): Promise<void> {
    for (;;) {
      const from = consensus.status().committedIndex + 1;
      try {
        for await (const { index, command } of consensus.committed(from)) {
          const serial = Buffer.from(command.subarray(0, SERIAL_BYTES)).readUInt32LE();
          const isWhole = commandOf(serial).equals(command);
          if (!isWhole) this.#watcher.violate(`whole commands: ${id} has other bytes at ${index}`);
          this.#place(serial, index);
        }
        return this.#watcher.violate(`${id} has stopped`);
      } catch (error) {
        expectedCode(error);
      }
    }
  }

  async #propose(consensus: Consensus): Promise<void> {
    const serial = (this.operations += 1);
    const index = await consensus.propose(commandOf(serial)).catch(expectedCode);
    this.#watcher.note(`${serial} ${index}`);
    if (index === 'DISTRIBUTION_PENDING_FULL') this.#place(serial, NOWHERE);
    if (typeof index !== 'number') return;
    this.#place(serial, index);
    this.committed = Math.max(this.committed, index);
  }

  async #read(id: string, consensus: Consensus): Promise<void> {
    const { committed } = this;
    await consensus.read();
    const isStale = consensus.status().committedIndex < committed;
    if (isStale) this.#watcher.violate(`reads are current: ${id} lacks ${committed}`);
  }

  async #claim(id: string, { consensus, timers, random }: StoreMember): Promise<void> {
    const claims = [];
    let served = 0;
    for (let call = 1; call <= CLAIMS; call += 1) {
      const patience = new AbortController();
      timers.after(2 ** random.below(PATIENCE_BITS), () => patience.abort());
      claims.push(consensus.lease('burst', patience.signal).then((lease) => {
        if (call < served) this.#watcher.violate(`leases in order: a call of ${id} is overtaken`);
        served = call;
        return lease.release();
      }, (error: unknown) => error === patience.signal.reason || expectedCode(error)));
      await timers.sleep(random.below(CLAIM_MS_MAX));
    }
    await Promise.all(claims);
  }

  #place(serial: number, index: number): void {
    const known = this.#indices.get(serial) ?? index;
    const other = this.#serials.get(index) ?? serial;
    if (known !== index) this.#watcher.violate(`once: ${serial} is at ${known} and at ${index}`);
    if (other !== serial) this.#watcher.violate(`one order: ${other} and ${serial} at ${index}`);
    this.#indices.set(serial, index);
    if (index !== NOWHERE) this.#serials.set(index, serial);
  }
}

/** Throws again what no limit explains. */
function expectedCode(error: unknown): string {
  if (error instanceof DistributionError && EXPECTED.has(error.code)) return error.code;
  throw error;
}
