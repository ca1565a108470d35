// A client of a Zenoh network. It keeps a connection to the first router that answers, and declares
// the served keys to every router that it connects to.
import { setTimeout as sleep } from "node:timers/promises";

import { backoffMs, type Clock, type Logger } from "#api/base/index.ts";
import { formatHostPort, type HostPort } from "#api/workload/host-port.ts";
import type { SessionSettings } from "#workloads/core/net/zenoh/index.ts";

import { systemClock, systemRng } from "../clock/index.ts";
import { ZenohConnection, type ZenohDeclaration, type ZenohHandler } from "./connection.ts";

/** The options of a client. */
export interface ZenohClientOptions {
  /** The routers to try, at least one. */
  readonly routers: readonly HostPort[];
  readonly handler: ZenohHandler;
  readonly log: Logger;
  /** Maximum size of a message. Larger ones are skipped. */
  readonly messageBytesMax: number;
}

/** The same timeouts as in Zenoh's own programs. */
const LEASE_MS = 10_000;
const OPENING_MS = 10_000;
/** The pause after a round in which no router answered. It doubles each time. */
const BACKOFF = { baseMs: 100, maxMs: 5_000 };
/** Polling interval while waiting for running work to end. */
const LOOK_MS = 20;
/** The shortest time between two warnings about dropped publications. */
const DROP_WARNING_MS = 60_000;

/** A client that connects at once, and reconnects until it is closed. */
export class ZenohClient {
  readonly #options: ZenohClientOptions;
  readonly #settings: SessionSettings;
  readonly #clock: Clock = systemClock;
  #declarations: readonly ZenohDeclaration[] = [];
  #connection: ZenohConnection | undefined;
  #isOpen = false;
  #isClosed = false;
  /** Rounds in which no router answered. A session that opens resets it. */
  #failedRounds = 0;
  #timer: NodeJS.Timeout | undefined;
  /** When `publish` last logged a dropped publication. */
  #warnedAtMs = -Infinity;

  constructor(options: ZenohClientOptions) {
    const { messageBytesMax } = options;
    this.#options = options;
    const node = systemRng.bytes(16);
    // The last byte must not be zero, because a Zenoh id is a number without leading zeros.
    node[15] = (node[15] ?? 0) | 1;
    this.#settings = { node, leaseMs: LEASE_MS, openingMs: OPENING_MS, messageBytesMax };
    this.#connect(0);
  }

  /** Replaces the set of served keys, on the current connection and on all later ones. */
  declare(declarations: readonly ZenohDeclaration[]): void {
    this.#declarations = declarations;
    if (this.#isOpen) this.#connection?.declare(declarations);
  }

  /** Publishes a value. It is dropped if no router is connected, or if the router lags. */
  publish(key: string, payload: Uint8Array): void {
    if (this.#isOpen && this.#connection?.publish(key, payload) === true) return;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#warnedAtMs < DROP_WARNING_MS) return;
    this.#warnedAtMs = nowMs;
    const why = this.#isOpen ? "the router reads too slowly" : "no router is connected";
    this.#options.log.warn("Zenoh publications are being dropped", { why });
  }

  /** Stops serving, waits up to `drainMs` for running requests, and closes the session. */
  async close(drainMs: number): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.declare([]);
    const endsAtMs = this.#clock.monotonicMs() + drainMs;
    while (this.#isOpen && this.#connection?.hasInflight && this.#clock.monotonicMs() < endsAtMs) {
      await sleep(LOOK_MS);
    }
    this.#connection?.close();
  }

  #connect(at: number): void {
    const { routers, handler, log } = this.#options;
    const peer = routers[at];
    if (peer === undefined) {
      const pauseMs = backoffMs(BACKOFF, this.#failedRounds);
      this.#timer = setTimeout(() => this.#connect(0), pauseMs).unref();
      this.#failedRounds += 1;
      return;
    }
    const router = formatHostPort(peer);
    this.#connection = new ZenohConnection({
      peer,
      settings: this.#settings,
      handler,
      clock: this.#clock,
      onOpen: () => {
        log.info("connected to a Zenoh router", { router });
        this.#isOpen = true;
        this.#failedRounds = 0;
        this.#connection?.declare(this.#declarations);
      },
      onMessageIgnored: (why) => log.warn("a Zenoh message was ignored", { router, why }),
      onEnd: (why) => {
        const wasOpen = this.#isOpen;
        this.#isOpen = false;
        if (this.#isClosed) return;
        // A router that stays unreachable is logged once.
        const text = wasOpen ? "lost a Zenoh router" : "no Zenoh router";
        if (this.#failedRounds === 0) log.warn(text, { router, why });
        else log.debug(text, { router, why });
        // After a loss, pause and start again with the first router: it may just be restarting.
        this.#connect(wasOpen ? routers.length : at + 1);
      },
    });
  }
}
