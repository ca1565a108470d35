import type { ClientConnection } from "../grpc/index.ts";

/** The interval of PINGs, and the time after which one without a reply is overdue. */
export const PING_MS = 500;
/** A connection with more recent input needs no PING, so busy ones get none. */
const QUIET_MS = 100;
/** A process that has been silent for this long counts as blocked. */
const BLOCKED_MS = 1_000;
/** With this many silent connections that were never accepted, no further one is opened. */
const UNACCEPTED_MAX = 8;

/**
 * Finds the connections of one URL whose runner is blocked.
 *
 * A blocked pod stays ready, and its idle connections would be the first choice for new calls. So
 * all connections are pinged while any has a call. Only runners are watched, because other gRPC
 * servers close a connection that pings this often.
 */
export class Liveness {
  /** Includes retired connections that still have calls. `#look` removes those that have ended. */
  readonly #connections = new Set<ClientConnection>();
  /** Set by `watch`, and reset by the first look that finds no call. */
  #timer: NodeJS.Timeout | undefined;
  /** The longest silence that the latest look has found. */
  #silentMs = 0;

  /** Whether a process behind the URL is blocked or restarts. */
  get isBlocked(): boolean {
    return this.#silentMs >= BLOCKED_MS;
  }

  /** Called for each call, with its connection. */
  watch(connection: ClientConnection): void {
    this.#connections.add(connection);
    // First read the input that has arrived while this process was stalled.
    this.#timer ??= setInterval(() => setImmediate(() => this.#look()), PING_MS).unref();
  }

  /**
   * While some connections are silent, returns the least busy of the others, or "new" if another
   * pod should be tried. Returns undefined if none is silent.
   */
  choose(
    places: readonly { readonly connection: ClientConnection }[],
  ): ClientConnection | "new" | undefined {
    if (this.#silentMs === 0) return undefined;
    const all = places.map(({ connection }) => connection);
    const live = all.filter(({ silentMs }) => silentMs < PING_MS / 2);
    if (live.length === all.length) return undefined;
    live.sort((a, b) => Number(b.isReady) - Number(a.isReady) || a.inflight - b.inflight);
    const unaccepted = all.filter(({ isReady }) => !isReady);
    return live[0] ?? unaccepted[UNACCEPTED_MAX - 1] ?? "new";
  }

  #look(): void {
    let hasCalls = false;
    this.#silentMs = 0;
    for (const connection of this.#connections) {
      hasCalls ||= connection.inflight > 0;
      if (!connection.isOpen && connection.inflight === 0) this.#connections.delete(connection);
      else this.#silentMs = Math.max(this.#silentMs, connection.silentMs);
    }
    if (hasCalls) for (const connection of this.#connections) connection.ping(QUIET_MS);
    else if (this.#silentMs === 0) {
      clearInterval(this.#timer);
      this.#timer = undefined;
    }
  }
}
