// A wide-area link for tests: TCP proxies on one machine that delay bytes, share a bandwidth and
// can be cut silently. A cut holds bytes and the ends of connections back, as a network that drops
// packets does; a closed socket would be noticed much sooner than a real outage is.
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";

import type { HostPort } from "#api/workload/host-port.ts";

/** The effects of a link on the bytes in each direction. */
export interface LinkShape {
  /** Half of the round trip. */
  readonly oneWayMs: number;
  /** Up to this much is added at random; bytes keep their order. */
  readonly jitterMs?: number;
  /** Shared by all connections of one direction; unlimited if absent. */
  readonly bitsPerSecond?: number;
}

/**
 * The end of the link from which a proxy's clients send. Proxies of one link may begin at either
 * end.
 */
export type LinkEnd = "near" | "far";

/** A sender may queue this much time at a full link, like the buffer of a router. */
const QUEUE_MS = 50;
/** Connections take turns at a full link in pieces of this size. */
const PIECE_BYTES = 16 * 1024;
/** A sender is paused while this much of its data is under way, like the window of TCP. */
const WINDOW_BYTES = 4 * 1024 * 1024;

/** The state that the connections of a link share. */
interface Wire {
  shape: LinkShape;
  isCut: boolean;
  /** For each sending end, the time at which all accepted bytes will have been sent. */
  readonly busyUntilMs: Record<LinkEnd, number>;
  carriedBytes: number;
}

/** One link, with any number of proxies over it. */
export class SlowLink {
  readonly #wire: Wire;
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #flows = new Set<Flow>();

  constructor(shape: LinkShape) {
    this.#wire = { shape, isCut: false, busyUntilMs: { near: 0, far: 0 }, carriedBytes: 0 };
  }

  /** Bytes that have arrived, in both directions. */
  get carriedBytes(): number {
    return this.#wire.carriedBytes;
  }

  /** Listens, by default on a free port of loopback, and passes connections on to `target`. */
  async proxy(
    target: HostPort,
    { listen, from = "near" }: { readonly listen?: HostPort; readonly from?: LinkEnd } = {},
  ): Promise<HostPort> {
    const { host, port } = listen ?? { host: "127.0.0.1", port: 0 };
    const options = { allowHalfOpen: true, noDelay: true };
    const server = createServer(options, (client) => {
      const upstream = connect({ host: target.host, port: target.port, ...options });
      // The handshake of TCP ends at the proxy, so the first bytes make up for its round trip.
      this.#join(client, upstream, from, 2 * this.#wire.shape.oneWayMs);
      this.#join(upstream, client, from === "near" ? "far" : "near", 0);
    });
    this.#servers.push(server);
    await once(server.listen(port, host), "listening");
    return { host, port: (server.address() as AddressInfo).port };
  }

  /** Applies to the bytes that are sent from now on. */
  reshape(shape: LinkShape): void {
    this.#wire.shape = shape;
  }

  /** Cuts the link silently: no more data arrives, and neither side is notified. */
  cut(): void {
    this.#wire.isCut = true;
  }

  /** Ends a cut: what was held back arrives, as TCP would send it again. */
  heal(): void {
    this.#wire.isCut = false;
    for (const flow of this.#flows) flow.deliver();
  }

  /** Ends all proxies and their connections. */
  async close(): Promise<void> {
    const closed = this.#servers.splice(0).map((server) => once(server.close(), "close"));
    for (const flow of this.#flows) flow.stop();
    for (const socket of this.#sockets) socket.destroy();
    await Promise.all(closed);
  }

  #join(source: Socket, sink: Socket, from: LinkEnd, waitMs: number): void {
    const flow = new Flow(this.#wire, { source, sink, from, waitMs });
    this.#flows.add(flow);
    this.#sockets.add(sink);
    sink.on("close", () => {
      flow.stop();
      this.#flows.delete(flow);
      this.#sockets.delete(sink);
    });
  }
}

interface Parcel {
  readonly dueAtMs: number;
  readonly content: Buffer | "end" | "close";
}

/** One direction of one connection. */
class Flow {
  readonly #wire: Wire;
  readonly #source: Socket;
  readonly #sink: Socket;
  readonly #from: LinkEnd;
  readonly #opensAtMs: number;
  /** Read from the source, and waiting for room on the link. */
  readonly #unsent: Parcel["content"][] = [];
  readonly #underWay: Parcel[] = [];
  #heldBytes = 0;
  #sendTimer: NodeJS.Timeout | undefined;
  #deliverTimer: NodeJS.Timeout | undefined;

  constructor(wire: Wire, ends: { source: Socket; sink: Socket; from: LinkEnd; waitMs: number }) {
    const { source, sink } = ends;
    this.#wire = wire;
    this.#source = source;
    this.#sink = sink;
    this.#from = ends.from;
    this.#opensAtMs = performance.now() + ends.waitMs;
    source.on("data", (bytes: Buffer) => {
      this.#heldBytes += bytes.length;
      for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
        this.#unsent.push(bytes.subarray(at, at + PIECE_BYTES));
      }
      if (this.#heldBytes > WINDOW_BYTES) source.pause();
      this.#send();
    });
    for (const event of ["end", "close"] as const) {
      source.on(event, () => {
        this.#unsent.push(event);
        this.#send();
      });
    }
    // A "close" event follows, which is forwarded.
    source.on("error", () => undefined);
    sink.on("drain", () => this.deliver());
  }

  /** Writes the data whose delivery time has come. */
  deliver(): void {
    clearTimeout(this.#deliverTimer);
    while (!this.#wire.isCut && !this.#sink.writableNeedDrain) {
      const [next] = this.#underWay;
      if (next === undefined) return;
      const leftMs = next.dueAtMs - performance.now();
      if (leftMs > 0) {
        this.#deliverTimer = setTimeout(() => this.deliver(), leftMs);
        return;
      }
      this.#underWay.shift();
      this.#write(next.content);
    }
  }

  stop(): void {
    clearTimeout(this.#sendTimer);
    clearTimeout(this.#deliverTimer);
    this.#unsent.length = 0;
    this.#underWay.length = 0;
  }

  #write(content: Parcel["content"]): void {
    if (content === "end") this.#sink.end();
    else if (content === "close") this.#sink.destroySoon();
    else {
      this.#sink.write(content);
      this.#wire.carriedBytes += content.length;
      this.#heldBytes -= content.length;
      if (this.#heldBytes <= WINDOW_BYTES) this.#source.resume();
    }
  }

  /** Puts pieces on the link, and pauses when they queue there. */
  #send(): void {
    const { shape, busyUntilMs } = this.#wire;
    while (this.#sendTimer === undefined && !this.#sink.destroyed) {
      const content = this.#unsent.shift();
      if (content === undefined) break;
      const nowMs = performance.now();
      const bits = typeof content === "string" ? 0 : 8 * content.length;
      const startMs = Math.max(nowMs, busyUntilMs[this.#from]);
      const leftAtMs = startMs + (1000 * bits) / (shape.bitsPerSecond ?? Number.POSITIVE_INFINITY);
      busyUntilMs[this.#from] = leftAtMs;
      const delayMs = shape.oneWayMs + Math.random() * (shape.jitterMs ?? 0);
      this.#underWay.push({ dueAtMs: Math.max(leftAtMs, this.#opensAtMs) + delayMs, content });
      if (leftAtMs - nowMs <= QUEUE_MS || content.length < PIECE_BYTES) continue;
      this.#sendTimer = setTimeout(
        () => {
          this.#sendTimer = undefined;
          this.#send();
        },
        leftAtMs - nowMs - QUEUE_MS,
      );
    }
    this.deliver();
  }
}
