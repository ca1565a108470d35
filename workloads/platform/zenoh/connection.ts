import { connect, type Socket } from "node:net";

import { assertNever, utf8Encode, type Clock } from "#api/base/index.ts";
import type { HostPort } from "#api/workload/host-port.ts";
import type {
  ClientEvent,
  ClientMessage,
  SessionEffect,
  SessionInput,
  SessionSettings,
  SessionState,
} from "#workloads/core/net/zenoh/index.ts";
import { startSession, stepSession } from "#workloads/core/net/zenoh/index.ts";

/**
 * A key expression that this client serves: a subscriber receives the publications under it, and a
 * queryable answers the queries for it.
 */
export interface ZenohDeclaration {
  readonly what: "subscriber" | "queryable";
  /** A Zenoh key expression in canonical form. */
  readonly key: string;
}

/**
 * An incoming query. The handler must call `end` once. Replies are discarded after `end` and after
 * the connection has ended.
 */
export interface ZenohQuery {
  /** The key expression of the query, which may contain wildcards. */
  readonly key: string;
  readonly payload: Uint8Array | undefined;
  /** How long the querying client waits for replies; undefined if the query does not say. */
  readonly timeoutMs: number | undefined;
  /** Sends one of any number of replies. `key` must match the query's key expression. */
  reply(key: string, payload: Uint8Array): void;
  /** Sends an error reply, whose text the querying client receives. */
  fail(text: string): void;
  end(): void;
}

/** A published value for a key or, if `payload` is undefined, the deletion of the key. */
export interface ZenohPublication {
  readonly key: string;
  readonly payload: Uint8Array | undefined;
}

/** Handles incoming queries and publications. Its methods must not throw. */
export interface ZenohHandler {
  query(query: ZenohQuery): void;
  /** Handles a publication, which counts against the in-flight limit until `done` is called. */
  publication(publication: ZenohPublication, done: () => void): void;
}

/** The router's address, the session settings and the callbacks of a {@link ZenohConnection}. */
export interface ConnectionOptions {
  readonly peer: HostPort;
  readonly settings: SessionSettings;
  readonly handler: ZenohHandler;
  readonly clock: Clock;
  /** Called when the session handshake is complete, after which `declare` may be used. */
  readonly onOpen: () => void;
  /** Called for each incoming message that is skipped because it is too large or invalid. */
  readonly onMessageIgnored: (why: string) => void;
  /** Called once, with the reason, when the connection ends. */
  readonly onEnd: (why: string) => void;
}

/**
 * Reading from the router pauses while this many queries and publications are in flight. The router
 * then waits, or drops the messages that their senders marked as droppable.
 */
const INFLIGHT_MAX = 1024;
/** Reading from the router also pauses while the socket's write buffer exceeds this size. */
const UNSENT_BYTES_MAX = 16 * 1024 * 1024;
/** Publications are dropped above this size of the write buffer, to leave room for replies. */
const PUBLISH_UNSENT_BYTES_MAX = UNSENT_BYTES_MAX / 4;
const TICK_MS = 500;
const EMPTY_BYTES = new Uint8Array(0);

/**
 * One TCP connection to a Zenoh router. It feeds received bytes and clock ticks to the session
 * state machine and carries out its effects. It never reconnects; its owner creates a new one.
 */
export class ZenohConnection {
  readonly #options: ConnectionOptions;
  readonly #socket: Socket;
  readonly #session: SessionState;
  readonly #ticker: NodeJS.Timeout;
  /** The declarations sent to the router, with their ids, by `declarationKey`. */
  readonly #declared = new Map<string, { readonly id: number } & ZenohDeclaration>();
  #lastDeclarationId = 0;
  /**
   * The number of queries and publications that the handler has not finished. `#dispatch`
   * increments it; a query's `end` or a publication's `done` decrements it, once each.
   */
  #inflight = 0;
  #hasEnded = false;

  constructor(options: ConnectionOptions) {
    const { peer, settings, clock } = options;
    this.#options = options;
    this.#socket = connect({ ...peer, noDelay: true });
    this.#socket.on("data", (bytes: Buffer) => {
      this.#step({ kind: "received", bytes });
      this.#applyBackpressure();
    });
    this.#socket.on("drain", () => this.#applyBackpressure());
    this.#socket.on("error", (cause) => this.#end(cause.message));
    this.#socket.on("close", () => this.#end("the connection was closed"));
    // The handshake can be written at once: Node buffers writes until the socket is connected.
    const { state, effects } = startSession(settings, clock.monotonicMs());
    this.#session = state;
    this.#ticker = setInterval(() => this.#tick(), TICK_MS).unref();
    this.#runEffects(effects);
  }

  /**
   * Replaces the set of declarations at the router by sending the differences. The session must be
   * open.
   */
  declare(wanted: readonly ZenohDeclaration[]): void {
    const names = new Set(wanted.map(declarationKey));
    for (const [name, { what, id }] of this.#declared) {
      if (names.has(name)) continue;
      this.#declared.delete(name);
      this.#send({ kind: "undeclare", what, id });
    }
    for (const declaration of wanted) {
      const name = declarationKey(declaration);
      if (this.#declared.has(name)) continue;
      this.#lastDeclarationId += 1;
      this.#declared.set(name, { ...declaration, id: this.#lastDeclarationId });
      this.#send({ kind: "declare", ...declaration, id: this.#lastDeclarationId });
    }
  }

  /** Publishes a value, or returns false if the router lags. The session must be open. */
  publish(key: string, payload: Uint8Array): boolean {
    if (this.#socket.writableLength > PUBLISH_UNSENT_BYTES_MAX) return false;
    this.#send({ kind: "put", key, payload });
    return true;
  }

  /** True while the handler has not finished a query or a publication. */
  get hasInflight(): boolean {
    return this.#inflight > 0;
  }

  /** Closes the session, which notifies the router and ends the connection. */
  close(): void {
    this.#step({ kind: "close" });
  }

  #step(input: SessionInput): void {
    const { clock } = this.#options;
    this.#runEffects(stepSession(this.#session, input, clock.monotonicMs()));
  }

  #send(message: ClientMessage): void {
    if (!this.#hasEnded) this.#step({ kind: "send", message });
  }

  #tick(): void {
    // While reading is paused, the router's keep-alives cannot arrive, so an empty input keeps its
    // lease from expiring. If writes are blocked too, the router may be dead and the lease runs on.
    if (this.#socket.isPaused() && !this.#isWriteBlocked) {
      this.#step({ kind: "received", bytes: EMPTY_BYTES });
    }
    this.#step({ kind: "tick" });
  }

  get #isWriteBlocked(): boolean {
    return this.#socket.writableLength > UNSENT_BYTES_MAX;
  }

  /** Pauses reading while too many requests are in flight or writes are blocked; else resumes. */
  #applyBackpressure(): void {
    const shouldPause = this.#isWriteBlocked || this.#inflight >= INFLIGHT_MAX;
    if (shouldPause === this.#socket.isPaused()) return;
    if (shouldPause) this.#socket.pause();
    else this.#socket.resume();
  }

  #runEffects(effects: readonly SessionEffect[]): void {
    this.#socket.cork();
    for (const effect of effects) {
      switch (effect.kind) {
        case "write":
          this.#socket.write(effect.bytes);
          break;
        case "open":
          this.#options.onOpen();
          break;
        case "event":
          this.#dispatch(effect.event);
          break;
        case "passed-over":
          this.#options.onMessageIgnored(effect.why);
          break;
        case "end":
          this.#end(effect.why);
          break;
        default:
          assertNever(effect);
      }
    }
    this.#socket.uncork();
  }

  #dispatch(event: ClientEvent): void {
    const { handler } = this.#options;
    this.#inflight += 1;
    let isInflight = true;
    const release = (): void => {
      if (!isInflight) return;
      isInflight = false;
      this.#inflight -= 1;
      this.#applyBackpressure();
    };
    const { key } = event;
    if (event.kind !== "query") {
      handler.publication(
        { key, payload: event.kind === "put" ? event.payload : undefined },
        release,
      );
      return;
    }
    const { id, payload, timeoutMs } = event;
    const send = (message: ClientMessage): void => {
      if (isInflight) this.#send(message);
    };
    handler.query({
      key,
      payload,
      timeoutMs,
      reply: (replyKey, bytes) => send({ kind: "reply", id, key: replyKey, payload: bytes }),
      fail: (text) => send({ kind: "reply-error", id, key, payload: utf8Encode(text) }),
      end: () => {
        send({ kind: "reply-final", id });
        release();
      },
    });
  }

  #end(why: string): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    clearInterval(this.#ticker);
    // Flush the last writes, but destroy the socket after one tick if the router is not reading.
    this.#socket.end(() => this.#socket.destroy());
    setTimeout(() => this.#socket.destroy(), TICK_MS).unref();
    this.#options.onEnd(why);
  }
}

function declarationKey({ what, key }: ZenohDeclaration): string {
  return `${what} ${key}`;
}
