/**
 * How a link gets its connections: directly, or through a guide while that does not work
 * (decision 0085).
 *
 * DETOUR-1: when no direct connection has come about for a while, an attempt goes in rounds. Each
 *   tries the direct way again and asks twice as many guides as the one before, each in its turn.
 *   The first connection counts, so no guide holds up the direct way or another guide.
 * DETOUR-2: a tunnel is closed as soon as the node's own port answers, also by a refusal, which is
 *   tried every PROBE_MS; and when there are guides and its own is none of them any more. A detour
 *   is told of when such a try has failed, and then its end when one has not.
 * DETOUR-3: a cut that drops packets ends no connection. So the port is tried once when a direct
 *   one has fallen silent, and that is given up if there is no answer and there are guides. A node
 *   that is merely full answers, and for one that has stalled there are no guides by then.
 */
import { RuntimeError } from '@ganglion/runtime';
import type { Connection, ConnectionHandler, Timer } from '@ganglion/runtime/contract';
import { DistributionError } from '../errors.js';
import { ask, DEAF, passRequest } from './guide.js';
import type { Detours, ResolvedLinksOptions } from './links-options.js';
import { Race } from './race.js';
import { reassembling, Tunnel } from './tunnel.js';

/** Also the least time before the first: a node that has just joined listens by then. */
const ROUND_MS = 1_000;
/** Five rounds. After so many in vain an attempt asks one: each calls on the node too. */
const GUIDES_MAX = 31;
const PROBE_MS = 2_000;
/** For so long a direct way that was slow is taken to be so. */
const SLOW_MS = 60_000;

/** See the file's header. Of one link, which has one connection or attempt at a time. */
export class Detour {
  readonly #to: string;
  readonly #options: ResolvedLinksOptions;
  readonly #detours: Detours;
  readonly #malformed: (connection: Connection) => void;
  /** Since when the node's port has not answered. */
  #sinceMs: number | undefined;
  /** When it answered last, and how long that took. */
  #answer = { atMs: -Infinity, tookMs: 0 };
  /** Guides that were asked since the last connection. */
  #askedCount = 0;
  /** Of the next round, or the next probe. */
  #timer: Timer | undefined;
  /** Of the connection, if it is a direct one. */
  #address: string | undefined;
  /** DETOUR-3: when its port was tried last, and before when that is not judged. */
  #triedMs = -Infinity;
  #verdictMs = -Infinity;
  /** Of the last tunnel that was used, and of the detour that was told of. */
  #guide: string | undefined;
  #toldGuide: string | undefined;
  #isOver = false;

  /** @param malformed counts a tunnel that has brought what none sends */
  constructor(
    to: string,
    options: ResolvedLinksOptions,
    detours: Detours,
    malformed: (connection: Connection) => void,
  ) {
    this.#to = to;
    this.#options = options;
    this.#detours = detours;
    this.#malformed = malformed;
  }

  /** As `Transport.connect`. After `end` it may never settle. */
  async connect(address: string, handler: ConnectionHandler): Promise<Connection> {
    const nowMs = this.#options.clock.monotonicMs();
    const leftMs = (this.#sinceMs ??= nowMs) + this.#patienceMs - nowMs;
    const asked = new Set<string>();
    const tunnels = new Map<Connection, string>();
    const expectsMore = (): boolean => asked.size > 0 && this.#unasked(asked).length > 0;
    const race = new Race(handler, expectsMore);
    let isDialing = false;
    const dial = (): void => {
      isDialing = true;
      race.enter((own) => this.#direct(address, own).finally(() => (isDialing = false)));
    };
    const round = (): void => {
      this.#after(ROUND_MS, round);
      if (!isDialing) dial();
      else if (this.#askedCount < GUIDES_MAX && this.#unasked(asked).length === 0) asked.clear();
      for (const guide of this.#draw(asked))
        race.enter((own) => this.#tunnel(guide, own).then((tunnel) => {
          tunnels.set(tunnel, guide);
          return tunnel;
        }));
    };
    dial();
    if (leftMs > 0) this.#after(leftMs, round);
    else round();
    const connection = await race.first.finally(() => this.#timer?.cancel());
    this.#askedCount = 0;
    const guide = tunnels.get(connection);
    this.#address = guide === undefined ? address : undefined;
    if (guide !== undefined) this.#watch(address, this.#guide = guide, connection);
    return connection;
  }

  /** DETOUR-3. Asked again and again while the connection has been silent since `heardMs`. */
  isCut(heardMs: number): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#address === undefined || nowMs < this.#verdictMs) return false;
    this.#verdictMs = nowMs + this.#patienceMs;
    if (this.#detours.guidesTo(this.#to).length === 0) return false;
    if (this.#triedMs > heardMs) return this.#sinceMs !== undefined;
    this.#sinceMs = this.#triedMs = nowMs;
    void this.#probe(this.#address);
    return false;
  }

  /** The link has no connection any more. */
  rest(): void {
    this.#timer?.cancel();
  }

  /** Nothing more is begun. */
  end(): void {
    this.#isOver = true;
    this.rest();
  }

  /** Until the port is taken for silent: a direct way that is slow would else lose each race. */
  get #patienceMs(): number {
    const { atMs, tookMs } = this.#answer;
    const isRecent = this.#options.clock.monotonicMs() - atMs < SLOW_MS;
    return Math.max(ROUND_MS, isRecent ? 2 * tookMs : 0);
  }

  #after(ms: number, act: () => void): void {
    this.#timer = this.#options.timers.after(ms, act);
  }

  #unasked(asked: ReadonlySet<string>): string[] {
    const isEnough = asked.size > 0 && this.#askedCount >= GUIDES_MAX;
    if (this.#sinceMs === undefined || isEnough) return [];
    return this.#detours.guidesTo(this.#to).filter((guide) => !asked.has(guide));
  }

  /** The guides of a round, which count as asked then: first the last that has helped, then any. */
  #draw(asked: Set<string>): readonly string[] {
    const left = this.#unasked(asked);
    return Array.from({ length: Math.min(left.length, asked.size + 1) }, () => {
      const known = this.#askedCount === 0 ? left.indexOf(this.#guide ?? '') : -1;
      const at = known >= 0 ? known : this.#options.random.below(left.length);
      const [guide] = left.splice(at, 1) as [string]; // within it
      asked.add(guide);
      this.#askedCount += 1;
      return guide;
    });
  }

  async #direct(address: string, handler: ConnectionHandler): Promise<Connection> {
    const { transport, clock } = this.#options;
    const startMs = clock.monotonicMs();
    const reached = (): void => {
      this.#sinceMs = undefined;
      const atMs = clock.monotonicMs();
      this.#answer = { atMs, tookMs: atMs - startMs };
    };
    try {
      const connection = await transport.connect(address, handler);
      reached();
      this.#tell(undefined);
      return connection;
    } catch (error) {
      if ((error as Error).cause instanceof DistributionError) reached(); // as a port refuses
      throw error;
    }
  }

  async #probe(address: string): Promise<void> {
    const direct = await this.#direct(address, DEAF).catch(() => undefined);
    direct?.close();
  }

  async #tunnel(guide: string, handler: ConnectionHandler): Promise<Connection> {
    const { transport: { frameBytesMax }, addressOf, timers } = this.#options;
    const { transport } = this.#detours;
    const at = addressOf(guide);
    if (at === undefined)
      throw new RuntimeError('RUNTIME_CONNECTION_REFUSED', `${guide} has no address`);
    const pieces = reassembling(handler, frameBytesMax, () => {
      this.#malformed(tunnel);
      tunnel.close();
    });
    const tunnel = new Tunnel(await ask({ transport, timers }, at, passRequest(this.#to), pieces));
    return tunnel;
  }

  /** See DETOUR-2. */
  #watch(address: string, guide: string, tunnel: Connection): void {
    let isDialing = false;
    const leave = (): void => {
      tunnel.close();
      tunnel.hurry?.(); // what it has yet to carry is sent again
    };
    const probe = async (): Promise<void> => {
      isDialing = true;
      await this.#probe(address);
      isDialing = false;
      if (this.#sinceMs === undefined) leave();
      else this.#tell(this.#guide);
    };
    const look = (): void => {
      this.#after(PROBE_MS, look);
      const guides = this.#detours.guidesTo(this.#to);
      if (this.#sinceMs === undefined || (guides.length > 0 && !guides.includes(guide))) leave();
      else if (!isDialing) void probe();
    };
    this.#after(PROBE_MS, look);
  }

  #tell(guide: string | undefined): void {
    if (this.#isOver || guide === this.#toldGuide) return;
    this.#toldGuide = guide;
    this.#detours.changed(this.#to, guide);
  }
}
