// The connections of the relay. They are anonymous, so each costs bounded memory and time until
// it has named a listed member. From then on the member decides: it closes a connection that does
// not complete mutual TLS in time.
import type { Socket } from "node:net";

import type { Logger } from "#api/base/index.ts";
import type { RelayAnswer } from "#api/workload/oaas/programs/relay-probe.ts";
import { encodeRelayAnswer, probeAnswerOf } from "#api/workload/oaas/programs/relay-probe.ts";
import { dial } from "#workloads/platform/http2/index.ts";

import { HELLO_BYTES_MAX, parseClientHello } from "./client-hello.ts";
import { dialMember } from "./dial-member.ts";
import { drainInTurns, type Passage } from "./drain.ts";

/** Why a connection was not passed on, or was closed by the relay. */
export const REFUSALS = [
  ...["malformed", "oversized", "nameless", "unlisted"],
  ...["slow", "full", "unreachable", "proxy-protocol"],
] as const;

/** One of {@link REFUSALS}. */
export type Refusal = (typeof REFUSALS)[number];

/** Bounds of a relay. */
export interface RelayLimits {
  /** The maximum number of clients that are connected at the same time. */
  readonly connectionsMax: number;
  /** The maximum number of connected clients that have not named a member yet. */
  readonly greetingsMax: number;
  /** The timeout for the ClientHello, and separately for the connection to the member. */
  readonly helloMs: number;
}

/** Receives the relay's events for the metrics. */
export interface RelayWatch {
  passed(): void;
  refused(reason: Refusal): void;
  carried(direction: "in" | "out", bytes: number): void;
}

/**
 * The kernel starts to send keepalive probes after this idle time, and drops a silent connection
 * ten seconds later.
 */
const KEEP_ALIVE_MS = 15_000;
/** Time for one side to take the last bytes after the other side has closed. */
const LINGER_MS = 5_000;

/** Forwards TLS connections to members according to their server name. */
export class RelayConnections {
  readonly #limits: RelayLimits;
  readonly #watch: RelayWatch;
  readonly #log: Logger;
  /** Clients whose ClientHello is incomplete, oldest first. */
  readonly #greeting = new Set<Socket>();
  /** The clients whose ClientHello is complete, with the server name of each. */
  readonly #named = new Map<Socket, string>();
  /** Those of the named clients that are connected to their member. */
  readonly #passages = new Map<Socket, Passage>();
  /** The UID of this cluster, for probes. Set by `allow`. */
  #cluster: string | undefined;
  #addresses: ReadonlyMap<string, string> = new Map();

  constructor(limits: RelayLimits, watch: RelayWatch, log: Logger) {
    this.#limits = limits;
    this.#watch = watch;
    this.#log = log;
  }

  /** The number of connected clients. */
  get size(): number {
    return this.#greeting.size + this.#named.size;
  }

  /** The number of member ports to which connections may be forwarded. */
  get targetCount(): number {
    return this.#addresses.size;
  }

  /**
   * Replaces the list of allowed members, and closes the connections to members that are no longer
   * in it.
   */
  allow(addresses: ReadonlyMap<string, string>, cluster?: string): void {
    this.#cluster = cluster;
    this.#addresses = addresses;
    for (const [client, name] of this.#named) {
      if (!addresses.has(name)) this.#refuse(client, "unlisted", name);
    }
  }

  /**
   * Accepts a new client. At the limit, the oldest client without a complete ClientHello is closed,
   * so that such clients cannot lock peers out.
   */
  accept(client: Socket): void {
    client.on("error", () => client.destroy());
    const { connectionsMax, greetingsMax, helloMs } = this.#limits;
    if (this.size >= connectionsMax || this.#greeting.size >= greetingsMax) {
      const [oldest = client] = this.#greeting;
      this.#refuse(oldest, "full");
      if (oldest === client) return;
    }
    this.#greeting.add(client);
    const slow = setTimeout(() => this.#refuse(client, "slow"), helloMs);
    client.once("close", () => {
      clearTimeout(slow);
      this.#forget(client);
    });
    const head = Buffer.alloc(HELLO_BYTES_MAX);
    let length = 0;
    const onData = (bytes: Buffer): void => {
      const copied = bytes.copy(head, length);
      length += copied;
      const hello = parseClientHello(head.subarray(0, length));
      if (hello.kind === "incomplete") return;
      clearTimeout(slow);
      client.off("data", onData).pause();
      if (hello.kind === "proxy-protocol") return this.#answer(client, hello.kind);
      if (hello.kind !== "named") return this.#refuse(client, hello.kind);
      const answer = probeAnswerOf(hello.serverName, this.#cluster);
      if (answer !== undefined) return this.#answer(client, answer);
      client.unshift(Buffer.concat([head.subarray(0, length), bytes.subarray(copied)]));
      this.#pass(client, hello.serverName);
    };
    client.on("data", onData);
  }

  /** Ends every connection, those to members in turns. No client may be accepted afterwards. */
  async drain(): Promise<void> {
    for (const client of [...this.#greeting, ...this.#named.keys()]) {
      if (!this.#passages.has(client)) client.destroy();
    }
    await drainInTurns([...this.#passages.values()]);
  }

  #pass(client: Socket, name: string): void {
    const address = this.#addresses.get(name);
    if (address === undefined) return this.#refuse(client, "unlisted", name);
    this.#greeting.delete(client);
    this.#named.set(client, name);
    const giveUp = (): void => {
      if (!client.destroyed) this.#refuse(client, "unreachable", name);
    };
    const late = setTimeout(giveUp, this.#limits.helloMs);
    const cancel = dialMember(
      () => dial({ address }),
      (member) => {
        clearTimeout(late);
        if (member === undefined) giveUp();
        else this.#join(client, member, name);
      },
    );
    client.once("close", () => {
      clearTimeout(late);
      cancel();
    });
  }

  #join(client: Socket, member: Socket, name: string): void {
    const end = (): void => {
      member.unpipe(client);
      client.unpipe(member);
      finish(client);
      finish(member);
    };
    const passage = { name, awaitsAnswer: true, end };
    this.#passages.set(client, passage);
    this.#watch.passed();
    this.#carry(client, member, "in");
    this.#carry(member, client, "out");
    client.on("data", () => (passage.awaitsAnswer = true));
    member.on("data", () => (passage.awaitsAnswer = false));
  }

  /** Answers in plain text. The client keeps its place among the greetings until it has closed. */
  #answer(client: Socket, answer: RelayAnswer): void {
    if (answer === "proxy-protocol") this.#watch.refused(answer);
    client.write(encodeRelayAnswer(answer));
    finish(client);
  }

  #carry(source: Socket, sink: Socket, direction: "in" | "out"): void {
    source.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_MS);
    source.on("data", (bytes: Buffer) => this.#watch.carried(direction, bytes.length));
    source.pipe(sink);
    source.once("close", () => {
      sink.unpipe(source);
      finish(sink);
    });
  }

  #refuse(client: Socket, reason: Refusal, serverName?: string): void {
    // This is not logged as a warning, because anonymous clients could fill the log. The metric
    // counts every refusal.
    this.#log.debug("connection refused", { reason, serverName, client: client.remoteAddress });
    this.#watch.refused(reason);
    this.#forget(client);
    client.destroy();
  }

  #forget(client: Socket): void {
    this.#greeting.delete(client);
    this.#named.delete(client);
    this.#passages.delete(client);
  }
}

/**
 * Sends what is queued, and closes when the other side does. Input is read and dropped meanwhile,
 * because unread input would cause a reset, which discards the last bytes.
 */
function finish(socket: Socket): void {
  if (socket.destroyed) return;
  const linger = setTimeout(() => socket.destroy(), LINGER_MS).unref();
  socket.once("close", () => clearTimeout(linger));
  socket.end().resume();
}
