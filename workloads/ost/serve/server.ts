// The TCP server of a target. It accepts connections up to a limit, closes them cleanly, and
// optionally busy-polls for a moment after an answer.
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";

import { hostToBind, type Logger } from "#api/base/index.ts";
import type { OstEndpoint } from "#api/workload/rawstor/ost.ts";
import { VOLUME_MAGIC, type ServerLimits } from "#workloads/core/rawstor/ost/index.ts";
import type { BufferPool } from "#workloads/platform/bytes/index.ts";
import { onBytes, onLentBytes } from "#workloads/platform/sockets/index.ts";

import type { OstMetrics } from "../metrics.ts";
import { PendingConnections } from "./pending-connections.ts";
import { Session } from "./session.ts";
import type { OstStore } from "../store/store.ts";
import type { KeyRing } from "../volumes/keys.ts";
import { BusyPollPolicy } from "./busy-poll.ts";
import { Running } from "../volumes/running.ts";
import { VolumeSession } from "../volumes/session.ts";
import { WriteGrants } from "../volumes/write-grants.ts";

/** The store to serve, the address and the limits. */
export interface ServerOptions {
  readonly listen: OstEndpoint;
  readonly store: OstStore;
  readonly limits: ServerLimits;
  readonly keys: KeyRing;
  readonly buffers: BufferPool;
  readonly connectionsMax: number;
  readonly publishedProtocol: boolean;
  readonly spinMicroseconds: number;
  readonly metrics: OstMetrics;
  readonly logger: Logger;
}

/**
 * The timeout for the rest of a partly received request. Published clients cut a WRITE short when
 * their socket is full, and then retry on a new connection.
 */
const STALLED_SECONDS = 5;
/** TCP probes an idle client after this time, and gives a lost machine up ten seconds later. */
const TCP = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 15_000 };

/** The server of the Rawstor protocol. It listens until `close`. */
export class OstServer {
  readonly #options: ServerOptions;
  readonly #server: Server;
  /** A connection gets its session with its first byte, which identifies the protocol. */
  readonly #sessions = new Map<Socket, Session | VolumeSession | undefined>();
  readonly #pending = new PendingConnections<Socket>();
  readonly #grants = new WriteGrants();
  readonly #requests = new Running();
  #awakeUntilMs = 0;
  #spinning = false;
  #answers = 0;
  readonly #busyPoll = new BusyPollPolicy();
  readonly #watch: NodeJS.Timeout;

  private constructor(options: ServerOptions) {
    this.#options = options;
    this.#server = createServer(TCP, (socket) => {
      this.#accept(socket);
    });
    this.#watch = setInterval(() => {
      for (const session of this.#sessions.values()) session?.cutIfStalled(STALLED_SECONDS);
    }, 1000).unref();
  }

  /** Starts the server. Throws the system's error if it cannot listen. */
  static async listen(options: ServerOptions): Promise<OstServer> {
    const server = new OstServer(options);
    await new Promise<void>((resolve, reject) => {
      server.#server.once("error", reject);
      server.#server.listen(options.listen.port, hostToBind(options.listen.host), () => {
        server.#server.off("error", reject);
        resolve();
      });
    });
    server.#server.on("error", (error) => {
      options.logger.error("accepting connections failed", { error: error.message });
    });
    return server;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /**
   * Stops accepting, answers the running requests, and ends the connections. A peer that does not
   * read its answers within `graceMs` is cut off. When it resolves, no request uses the store.
   */
  async close(graceMs: number): Promise<void> {
    const closed = new Promise<void>((resolve) => {
      this.#server.close(() => {
        resolve();
      });
    });
    for (const [socket, session] of this.#sessions) {
      if (session === undefined) socket.destroy();
      else session.end();
    }
    const timer = setTimeout(() => {
      for (const socket of this.#sessions.keys()) socket.destroy();
    }, graceMs);
    await closed;
    clearTimeout(timer);
    clearInterval(this.#watch);
    await this.#requests.ended();
  }

  #accept(socket: Socket): void {
    const { store, buffers, limits, keys, metrics, logger, spinMicroseconds } = this.#options;
    const answered = spinMicroseconds > 0 ? () => this.#stayAwake() : () => undefined;
    const pending = this.#pending;
    if (!this.#makeRoom()) {
      socket.destroy();
      return;
    }
    this.#sessions.set(socket, undefined);
    pending.add(socket);
    metrics.connections = this.#sessions.size;
    socket.once("data", (chunk: Buffer) => {
      const requests = this.#requests;
      const shared = { socket, pending, requests, buffers, metrics, logger, answered };
      const session =
        chunk[0] === (VOLUME_MAGIC & 0xff)
          ? new VolumeSession({ ...shared, store, keys, grants: this.#grants })
          : new Session({ ...shared, store, limits, isServed: this.#options.publishedProtocol });
      this.#sessions.set(socket, session);
      const listen = session instanceof VolumeSession ? onLentBytes : onBytes;
      listen(socket, session, (next) => {
        session.receive(next);
      });
      session.receive(chunk);
    });
    socket.on("error", (error) => {
      logger.debug("connection failed", { error: error.message });
    });
    socket.once("close", () => {
      pending.delete(socket);
      this.#sessions.delete(socket);
      metrics.connections = this.#sessions.size;
    });
  }

  /** Whether one more connection fits, if necessary by evicting a pending one. */
  #makeRoom(): boolean {
    if (this.#sessions.size < this.#options.connectionsMax) return true;
    const evicted = this.#pending.evict();
    return evicted !== undefined && this.#sessions.delete(evicted);
  }

  /** Keeps the event loop polling briefly after a response, if {@link BusyPollPolicy} allows it. */
  #stayAwake(): void {
    this.#answers += 1;
    this.#awakeUntilMs = performance.now() + this.#options.spinMicroseconds / 1000;
    if (this.#spinning || !this.#busyPoll.shouldPoll()) return;
    this.#spinning = true;
    const before = this.#answers;
    const spin = () => {
      this.#spinning = performance.now() < this.#awakeUntilMs;
      if (this.#spinning) setImmediate(spin);
      else this.#busyPoll.recordPoll(this.#answers > before);
    };
    setImmediate(spin);
  }
}
