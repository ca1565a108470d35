// All WebSockets of one gateway (docs/design/live.md): their handshakes, one timer for their
// timeouts, and their shutdown.
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";

import { WebSocketServer, type VerifyClientCallbackAsync } from "ws";

import { FRAME_BYTES_MAX, SOCKET_PATH, SOCKET_PROTOCOL } from "#api/workload/oaas/calls/socket.ts";
import type { HeaderSource } from "#workloads/core/net/rest/index.ts";
import type { Reader } from "#workloads/platform/http2/index.ts";
import type { Inbound } from "#workloads/platform/incoming/index.ts";

import { splitTarget } from "../serve/exchange.ts";
import type { Upgrades } from "../serve/http1-server.ts";
import { CloseCode, Connection, type ChannelHandlers } from "./connection.ts";

const SWEEP_MS = 1_000;
/** At shutdown the closes are this far apart, unless all would take longer than the maximum. */
const CLOSE_GAP_MS = 5;
const SPREAD_MS_MAX = 5_000;
/** The headers that a browser or a proxy vouches for. */
const INHERITED = ["host", "origin", "sec-fetch-site", "x-forwarded-for"];

/** A proxy that adds the token would see no later request, so its clients must stay on HTTP. */
const verifyClient: VerifyClientCallbackAsync = ({ req: { headers } }, decide) => {
  const offered = headers["sec-websocket-protocol"]?.split(",").map((name) => name.trim());
  if (offered?.includes(SOCKET_PROTOCOL) !== true) {
    decide(false, 400, `Sec-WebSocket-Protocol must offer ${SOCKET_PROTOCOL}`);
  } else if (headers.authorization !== undefined) {
    decide(false, 400, "Authorization belongs into each channel, and not into the handshake");
  } else decide(true);
};

const OPTIONS = {
  noServer: true,
  clientTracking: false,
  perMessageDeflate: false,
  maxPayload: FRAME_BYTES_MAX,
  // Each piece of a frame takes memory besides its bytes.
  maxFragments: 128,
  maxBufferedChunks: 1_024,
  // The time in which a client must answer a close frame.
  closeTimeout: 2_000,
  handleProtocols: () => SOCKET_PROTOCOL,
  verifyClient,
};

/** Accepts WebSockets, and hands each of their channels to a handler. */
export class SocketServer implements Upgrades {
  readonly #handlers: ChannelHandlers;
  readonly #server = new WebSocketServer(OPTIONS);
  readonly #connections = new Set<Connection>();
  readonly #sweeper = setInterval(() => this.sweep(), SWEEP_MS).unref();

  constructor(handlers: ChannelHandlers) {
    this.#handlers = handlers;
  }

  get size(): number {
    return this.#connections.size;
  }

  get readers(): Iterable<Reader> {
    return this.#connections;
  }

  wants({ url = "", headers }: IncomingMessage): boolean {
    return headers.upgrade?.toLowerCase() === "websocket" && splitTarget(url).path === SOCKET_PATH;
  }

  take(request: IncomingMessage, socket: Socket, head: Buffer, inbound?: Inbound): void {
    const headers: HeaderSource = Object.fromEntries(
      INHERITED.map((name) => [name, request.headers[name]]),
    );
    this.#server.handleUpgrade(request, socket, head, (ws) => {
      const connection = new Connection(ws, socket, headers, this.#handlers);
      if (inbound !== undefined) inbound.occupant = connection;
      this.#connections.add(connection);
      ws.on("close", () => this.#connections.delete(connection));
    });
  }

  /** Advances the timeouts of all sockets by a second. A timer calls it. */
  sweep(): void {
    for (const connection of this.#connections) connection.sweep();
  }

  /**
   * Refuses new sockets, and closes the others one by one, so that their clients do not all reach
   * the next gateway at once. Takes at most half of `graceMs`.
   */
  async close(graceMs: number): Promise<void> {
    this.#server.close();
    clearInterval(this.#sweeper);
    const all = [...this.#connections];
    const gapMs = Math.min(CLOSE_GAP_MS, Math.min(SPREAD_MS_MAX, graceMs / 2) / all.length);
    const startMs = performance.now();
    for (const [at, connection] of all.entries()) {
      const earlyMs = startMs + at * gapMs - performance.now();
      if (earlyMs >= 1) await delay(earlyMs);
      connection.close(CloseCode.goingAway, "the gateway is shutting down");
    }
  }
}
