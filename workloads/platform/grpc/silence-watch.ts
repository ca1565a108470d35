import { Pulse } from "../clock/index.ts";
import type { ClientConnection } from "./client-connection.ts";

/** The server is pinged after this share of the silence that it is allowed. */
const PING_AFTER_SHARE = 0.4;
/** A new connection may lead to the silent pod too, so another follows after this much more. */
const REDIAL_FACTOR = 1.5;
/** The time in which a server that has woken and accepted the new connection answers the old. */
const GRACE_MS = 200;
/**
 * The watch goes on this long after a call. If the pod was a leader, the next call comes only after
 * an election, and must not then wait for the silence to be noticed.
 */
const LINGER_MS = 10_000;

/** The channel that a {@link SilenceWatch} guards. */
export interface WatchedChannel {
  dial(): ClientConnection;
  /** Makes the channel use this connection from now on. */
  replace(connection: ClientConnection): void;
}

/**
 * Moves a channel off a pod that has stopped answering, for as long as a connection is in use.
 *
 * The kernel keeps the connections of a stopped process open. Ending them after a silence would
 * also fail the calls of a sole pod that was merely busy. So a silent connection is ended only
 * once the same address has answered on a new one, which shows that another pod serves.
 */
export class SilenceWatch {
  /** Set by `stop`, and never reset. */
  isOver = false;
  /** The start of the latest call, which the channel sets. */
  calledAtMs = performance.now();
  readonly connection: ClientConnection;
  readonly #channel: WatchedChannel;
  readonly #silentMs: number;
  readonly #pulse = new Pulse((quietMs) => this.#judge(quietMs));
  #heardAtMs: number;
  /** The new connection, with the silence at its start and at its first answer. */
  #spare: { connection: ClientConnection; dialledMs: number; readyMs?: number } | undefined;

  constructor(connection: ClientConnection, silentMs: number, channel: WatchedChannel) {
    this.connection = connection;
    this.#silentMs = silentMs;
    this.#channel = channel;
    this.#heardAtMs = connection.heardAtMs;
  }

  stop(): void {
    this.isOver = true;
    this.#pulse.stop();
    this.#dropSpare();
  }

  #judge(quietMs: number): void {
    const { connection } = this;
    const lingers = connection.isOpen && performance.now() < this.calledAtMs + LINGER_MS;
    if (connection.inflight === 0 && !lingers) this.stop();
    else if (connection.heardAtMs !== this.#heardAtMs) {
      this.#heardAtMs = connection.heardAtMs;
      this.#pulse.heard();
      this.#dropSpare();
    } else {
      if (quietMs >= this.#silentMs * PING_AFTER_SHARE) connection.ping();
      if (quietMs >= this.#silentMs) this.#moveAway(quietMs);
    }
  }

  #moveAway(quietMs: number): void {
    const spare = this.#spare;
    if (spare?.connection.isReady === true && spare.connection.isOpen) {
      spare.readyMs ??= quietMs;
      if (quietMs - spare.readyMs < GRACE_MS) return;
      this.#spare = undefined;
      this.stop();
      this.#channel.replace(spare.connection);
      this.connection.destroy();
    } else if (quietMs >= (spare?.dialledMs ?? 0) * REDIAL_FACTOR) {
      this.#dropSpare();
      this.#spare = { connection: this.#channel.dial(), dialledMs: quietMs };
    }
  }

  #dropSpare(): void {
    this.#spare?.connection.destroy();
    this.#spare = undefined;
  }
}
