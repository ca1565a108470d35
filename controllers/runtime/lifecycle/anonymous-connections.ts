import type { Socket } from "node:net";

/**
 * The connection limit, far above the number of probes, scrapers and gateways connecting at once.
 */
const CONNECTIONS_MAX = 256;

/**
 * Bounds the connections of a port whose clients have not proved who they are. At the limit the
 * oldest one is closed, so stalled clients cannot lock others out.
 */
export class AnonymousConnections {
  readonly #deadlineMs: number | undefined;
  /** The untrusted connections, oldest first, each with the timer of its deadline. */
  readonly #open = new Map<Socket, NodeJS.Timeout | undefined>();

  /** With `deadlineMs`, a connection that is not trusted by then is closed. */
  constructor(deadlineMs?: number) {
    this.#deadlineMs = deadlineMs;
  }

  /** Tracks a new connection, and closes the oldest one if the limit is reached. */
  add(socket: Socket): void {
    const [oldest] = this.#open.keys();
    if (oldest !== undefined && this.#open.size >= CONNECTIONS_MAX) this.#close(oldest);
    const delayMs = this.#deadlineMs;
    const timer =
      delayMs === undefined ? undefined : setTimeout(() => this.#close(socket), delayMs);
    this.#open.set(socket, timer);
    socket.once("close", () => this.#forget(socket));
  }

  /**
   * Exempts the connection of this peer, "ADDRESS:PORT", from the connection limit and the
   * deadline.
   */
  trust(peer: string): void {
    for (const socket of this.#open.keys()) {
      if ([socket.remoteAddress, socket.remotePort].join(":") === peer) this.#forget(socket);
    }
  }

  /** Closes all untrusted connections. */
  closeAll(): void {
    for (const socket of this.#open.keys()) this.#close(socket);
  }

  #close(socket: Socket): void {
    this.#forget(socket);
    socket.destroy();
  }

  #forget(socket: Socket): void {
    clearTimeout(this.#open.get(socket));
    this.#open.delete(socket);
  }
}
