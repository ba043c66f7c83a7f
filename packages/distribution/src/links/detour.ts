/**
 * How a link gets its connections: directly, or through a guide while that does not work
 * (decision 0085).
 *
 * DETOUR-1: when no direct connection has come about for PATIENCE_MS, each attempt asks one guide
 *   as well, and the first connection counts. A port that refuses this node is not gone around.
 * DETOUR-2: a tunnel is closed as soon as a direct connection can be made, which is tried every
 *   PROBE_MS. The node is told of a detour when such a try has failed, and then of its end.
 */
import { RuntimeError } from '@ganglion/runtime';
import type { Connection, ConnectionHandler, Timer } from '@ganglion/runtime/contract';
import { DistributionError } from '../errors.js';
import { ask, DEAF, passRequest } from './guide.js';
import type { Detours, ResolvedLinksOptions } from './links-options.js';
import { reassembling, Tunnel } from './tunnel.js';

/** A node that has just joined listens by then. */
const PATIENCE_MS = 1_000;
const PROBE_MS = 5_000;

type Dial = (handler: ConnectionHandler) => Promise<Connection>;

/** Attempts at one connection. The first to succeed gets the handler, and later ones are closed. */
class Race {
  readonly #handler: ConnectionHandler;
  readonly #first = Promise.withResolvers<Connection>();
  #running = 0;
  #isOver = false;

  constructor(handler: ConnectionHandler) {
    this.#handler = handler;
  }

  /** Rejects as the last attempt does, when none is left. */
  get first(): Promise<Connection> {
    return this.#first.promise;
  }

  enter(dial: Dial): void {
    const handler = this.#handler;
    let hasWon = false;
    this.#running += 1;
    dial({
      onFrame: (frame) => void (hasWon && handler.onFrame(frame)),
      onClose: (cause) => void (hasWon && handler.onClose(cause)),
    }).then((connection) => {
      if (this.#isOver) return connection.close();
      this.#isOver = hasWon = true;
      this.#first.resolve(connection);
    }, (error: Error) => {
      this.#running -= 1;
      if (this.#running === 0) this.#first.reject(error);
    });
  }
}

/** See the file's header. Of one link, which has one connection or attempt at a time. */
export class Detour {
  readonly #to: string;
  readonly #options: ResolvedLinksOptions;
  readonly #detours: Detours;
  readonly #malformed: (connection: Connection) => void;
  /** Since when no direct connection has come about. */
  #sinceMs: number | undefined;
  #isTold = false;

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

  /** As `Transport.connect`. */
  async connect(address: string, handler: ConnectionHandler): Promise<Connection> {
    const { clock, timers } = this.#options;
    const nowMs = clock.monotonicMs();
    const leftMs = (this.#sinceMs ??= nowMs) + PATIENCE_MS - nowMs;
    const race = new Race(handler);
    const askGuide = (): void => race.enter((own) => this.#tunnel(address, own));
    race.enter((own) => this.#direct(address, own));
    if (leftMs <= 0) askGuide();
    const patience = leftMs > 0 ? timers.after(leftMs, askGuide) : undefined;
    return race.first.finally(() => patience?.cancel());
  }

  async #direct(address: string, handler: ConnectionHandler): Promise<Connection> {
    const connection = await this.#options.transport.connect(address, handler).catch((error) => {
      if ((error as Error).cause instanceof DistributionError) this.#sinceMs = undefined;
      throw error;
    });
    this.#sinceMs = undefined;
    if (this.#isTold) this.#detours.changed(this.#to, undefined);
    this.#isTold = false;
    return connection;
  }

  async #tunnel(address: string, handler: ConnectionHandler): Promise<Connection> {
    const { transport: { frameBytesMax }, addressOf, timers, random } = this.#options;
    const { transport, guidesTo } = this.#detours;
    const guides = guidesTo(this.#to);
    const guide = guides.length > 0 ? guides[random.below(guides.length)] : undefined;
    const at = guide === undefined ? undefined : addressOf(guide);
    if (guide === undefined || at === undefined)
      throw new RuntimeError('RUNTIME_CONNECTION_REFUSED', `nobody guides to ${this.#to}`);
    const onClose = (cause: Error | undefined): void => {
      probes.cancel();
      handler.onClose(cause);
    };
    const pieces = reassembling({ ...handler, onClose }, frameBytesMax, () => {
      this.#malformed(tunnel);
      tunnel.close();
    });
    const tunnel = new Tunnel(await ask({ transport, timers }, at, passRequest(this.#to), pieces));
    const probes = this.#probe(address, guide, tunnel);
    return tunnel;
  }

  /** See DETOUR-2. */
  #probe(address: string, guide: string, tunnel: Tunnel): Timer {
    const { timers } = this.#options;
    let isOver = false;
    const probe = (): void => {
      this.#direct(address, DEAF).then((direct) => {
        direct.close();
        tunnel.close();
      }, () => {
        if (isOver) return;
        if (!this.#isTold) this.#detours.changed(this.#to, guide);
        this.#isTold = true;
        timer = timers.after(PROBE_MS, probe);
      });
    };
    let timer = timers.after(PROBE_MS, probe);
    return {
      cancel: () => {
        isOver = true;
        timer.cancel();
      },
    };
  }
}
