import type { Socket } from "node:net";

/** The default limit, far above the number of probes, scrapers and gateways connecting at once. */
const CONNECTIONS_MAX = 256;

interface Connection {
  readonly socket: Socket;
  readonly deadline: NodeJS.Timeout | undefined;
  /** The requests in progress: raised by `use`, and lowered by the function that it returns. */
  requests: number;
}

/**
 * Bounds the connections of a port whose clients have not proved who they are. At the limit the
 * oldest idle one is closed. If all are in use, the oldest one is closed, so stalled clients cannot
 * lock others out.
 */
export class AnonymousConnections {
  readonly #deadlineMs: number | undefined;
  readonly #connectionsMax: number;
  /** The untrusted connections by peer, oldest first. A request makes its connection the newest. */
  readonly #open = new Map<string, Connection>();

  /** With `deadlineMs`, a connection that is not trusted by then is closed. */
  constructor(deadlineMs?: number, connectionsMax: number = CONNECTIONS_MAX) {
    this.#deadlineMs = deadlineMs;
    this.#connectionsMax = connectionsMax;
  }

  /** Tracks a new connection, and closes another one if the limit is reached. */
  add(socket: Socket): void {
    const peer = peerOf(socket);
    // The peer may reuse its port before the end of its former connection is reported here.
    this.#close(peer);
    if (this.#open.size >= this.#connectionsMax) this.#close(this.#leastNeeded());
    const delayMs = this.#deadlineMs;
    const deadline =
      delayMs === undefined ? undefined : setTimeout(() => this.#close(peer), delayMs);
    this.#open.set(peer, { socket, deadline, requests: 0 });
    socket.once("close", () => {
      if (this.#open.get(peer)?.socket === socket) this.#forget(peer);
    });
  }

  /**
   * Counts the connection as in use until the returned function is called, once. `socket` may be
   * the TLS socket on top of the one that was added.
   */
  use(socket: Socket): () => void {
    const peer = peerOf(socket);
    const connection = this.#open.get(peer);
    if (connection === undefined) return () => undefined;
    this.#open.delete(peer);
    this.#open.set(peer, connection);
    connection.requests += 1;
    return () => {
      connection.requests -= 1;
    };
  }

  /**
   * Exempts the connection of this peer, "ADDRESS:PORT", from the connection limit and the
   * deadline.
   */
  trust(peer: string): void {
    this.#forget(peer);
  }

  /** Closes all untrusted connections. */
  closeAll(): void {
    for (const peer of this.#open.keys()) this.#close(peer);
  }

  #leastNeeded(): string {
    for (const [peer, { requests }] of this.#open) if (requests === 0) return peer;
    const [oldest = ""] = this.#open.keys();
    return oldest;
  }

  #close(peer: string): void {
    this.#open.get(peer)?.socket.destroy();
    this.#forget(peer);
  }

  #forget(peer: string): void {
    clearTimeout(this.#open.get(peer)?.deadline);
    this.#open.delete(peer);
  }
}

function peerOf({ remoteAddress, remotePort }: Socket): string {
  return [remoteAddress, remotePort].join(":");
}
