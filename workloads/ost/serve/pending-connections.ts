// Connections whose client has not yet proved a key or opened an object. Each has a deadline, and a
// listener that is full closes one of them for the next client. That one is taken from the address
// with the most pending connections, so that a flood from one pod displaces only its own.

/** How long a connection may stay pending. Clients need one or two round trips. */
export const PENDING_MS = 10_000;
/** Maximum request bytes buffered for a pending connection. HELLO and AUTH are smaller. */
export const PENDING_BYTES_MAX = 8192;

/** The part of a socket that is used here. */
export interface PendingSocket {
  readonly remoteAddress?: string | undefined;
  readonly destroyed: boolean;
  destroy(): unknown;
}

/** The pending connections of one listener, which calls {@link delete} when a socket closes. */
export class PendingConnections<Socket extends PendingSocket = PendingSocket> {
  readonly #deadlineMs: number;
  /** The address of each socket, because a closed socket no longer reports it. */
  readonly #addresses = new Map<Socket, string>();
  /** The sockets of each address with their deadlines, oldest first. No inner map is empty. */
  readonly #timers = new Map<string, Map<Socket, NodeJS.Timeout>>();

  constructor(deadlineMs = PENDING_MS) {
    this.#deadlineMs = deadlineMs;
  }

  get size(): number {
    return this.#addresses.size;
  }

  /** Starts the deadline of a socket, or starts it again. */
  add(socket: Socket): void {
    this.delete(socket);
    if (socket.destroyed) return;
    const address = socket.remoteAddress ?? "";
    const timer = setTimeout(() => this.#close(socket), this.#deadlineMs).unref();
    const timers = this.#timers.get(address) ?? new Map<Socket, NodeJS.Timeout>();
    this.#addresses.set(socket, address);
    this.#timers.set(address, timers.set(socket, timer));
  }

  /** Ends the deadline of a socket, if it has one. */
  delete(socket: Socket): void {
    const address = this.#addresses.get(socket);
    if (address === undefined) return;
    const timers = this.#timers.get(address);
    clearTimeout(timers?.get(socket));
    timers?.delete(socket);
    if (timers?.size === 0) this.#timers.delete(address);
    this.#addresses.delete(socket);
  }

  /**
   * Closes and returns the oldest connection of the address that has the most pending connections.
   */
  evict(): Socket | undefined {
    let most: ReadonlyMap<Socket, unknown> = new Map();
    for (const timers of this.#timers.values()) {
      if (timers.size > most.size) most = timers;
    }
    const [oldest] = most.keys();
    if (oldest !== undefined) this.#close(oldest);
    return oldest;
  }

  /** Closes all pending connections. */
  closeAll(): void {
    for (const socket of this.#addresses.keys()) this.#close(socket);
  }

  #close(socket: Socket): void {
    this.delete(socket);
    socket.destroy();
  }
}
