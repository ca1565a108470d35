import { connect } from "node:net";
import type { Socket } from "node:net";

import type { Clock } from "#api/base/index.ts";
import { assertNever, utf8Encode } from "#api/base/index.ts";
import type { HostPort } from "#api/workload/gateway.ts";
import type {
  ClientEvent,
  ClientMessage,
  SessionEffect,
  SessionInput,
  SessionSettings,
  SessionState,
} from "#workloads/core/net/zenoh/index.ts";
import { startSession, stepSession } from "#workloads/core/net/zenoh/index.ts";

/** What a client serves: it hears of publications under a key, or replies to queries. */
export interface ZenohDeclaration {
  readonly what: "subscriber" | "queryable";
  /** A key expression in canonical form. */
  readonly key: string;
}

/** An incoming query. To be ended once; replies after that, or after the connection, are lost. */
export interface ZenohQuery {
  /** The key expression that is asked for, with wildcards if it has some. */
  readonly key: string;
  readonly payload: Uint8Array | undefined;
  /** How long the asker waits, if it says so. */
  readonly timeoutMs: number | undefined;
  /** One of any number of replies, under a key that the query's covers. */
  reply(key: string, payload: Uint8Array): void;
  /** An error reply; Zenoh's clients see its text. */
  fail(text: string): void;
  end(): void;
}

/** A value for a key, or without payload its deletion. */
export interface ZenohPublication {
  readonly key: string;
  readonly payload: Uint8Array | undefined;
}

/** Takes what comes. Must not throw. */
export interface ZenohHandler {
  query(query: ZenohQuery): void;
  /** `done` is to be called once, when nothing of it is held any more. */
  publication(publication: ZenohPublication, done: () => void): void;
}

/** What a connection needs. */
export interface ConnectionOptions {
  readonly peer: HostPort;
  readonly settings: SessionSettings;
  readonly handler: ZenohHandler;
  readonly clock: Clock;
  readonly onOpen: () => void;
  readonly onPassedOver: (why: string) => void;
  /** Called once. */
  readonly onEnd: (why: string) => void;
}

/** Beyond either the router is not read from: it waits, or drops what may be dropped. */
const CALLS_MAX = 1024;
const UNSENT_BYTES_MAX = 16 * 1024 * 1024;
const TICK_MS = 500;
const NOTHING = new Uint8Array(0);

/**
 * One TCP connection to a Zenoh router around the session machine. It lives once: after its end the
 * owner opens another.
 */
export class ZenohConnection {
  readonly #options: ConnectionOptions;
  readonly #socket: Socket;
  readonly #session: SessionState;
  readonly #ticker: NodeJS.Timeout;
  /** Numbers under which the router knows what is served, by `what` and key. */
  readonly #declared = new Map<string, { readonly id: number } & ZenohDeclaration>();
  #ids = 0;
  #calls = 0;
  #hasEnded = false;

  constructor(options: ConnectionOptions) {
    const { peer, settings, clock } = options;
    this.#options = options;
    this.#socket = connect({ ...peer, noDelay: true });
    this.#socket.on("data", (bytes: Buffer) => {
      this.#step({ kind: "received", bytes });
      this.#listen();
    });
    this.#socket.on("drain", () => this.#listen());
    this.#socket.on("error", (cause) => this.#end(cause.message));
    this.#socket.on("close", () => this.#end("the connection was closed"));
    // Node keeps what is written until the connection is made.
    const { state, effects } = startSession(settings, clock.monotonicMs());
    this.#session = state;
    this.#ticker = setInterval(() => this.#tick(), TICK_MS).unref();
    this.#perform(effects);
  }

  /** Makes this all that the router knows of what is served. The session must be open. */
  declare(wanted: readonly ZenohDeclaration[]): void {
    const names = new Set(wanted.map(nameOf));
    for (const [name, { what, id }] of this.#declared) {
      if (names.has(name)) continue;
      this.#declared.delete(name);
      this.#send({ kind: "undeclare", what, id });
    }
    for (const declaration of wanted) {
      const name = nameOf(declaration);
      if (this.#declared.has(name)) continue;
      this.#ids += 1;
      this.#declared.set(name, { ...declaration, id: this.#ids });
      this.#send({ kind: "declare", ...declaration, id: this.#ids });
    }
  }

  /** Something that came is not ended. */
  get isBusy(): boolean {
    return this.#calls > 0;
  }

  /** Takes leave of the router. */
  close(): void {
    this.#step({ kind: "close" });
  }

  #step(input: SessionInput): void {
    const { clock } = this.#options;
    this.#perform(stepSession(this.#session, input, clock.monotonicMs()));
  }

  #send(message: ClientMessage): void {
    if (!this.#hasEnded) this.#step({ kind: "send", message });
  }

  #tick(): void {
    // A router that is not read from is not silent, unless it does not read either.
    if (this.#socket.isPaused() && !this.#isClogged) {
      this.#step({ kind: "received", bytes: NOTHING });
    }
    this.#step({ kind: "tick" });
  }

  get #isClogged(): boolean {
    return this.#socket.writableLength > UNSENT_BYTES_MAX;
  }

  /** Reads on, or not for the time being. */
  #listen(): void {
    const isFull = this.#isClogged || this.#calls >= CALLS_MAX;
    if (isFull === this.#socket.isPaused()) return;
    if (isFull) this.#socket.pause();
    else this.#socket.resume();
  }

  #perform(effects: readonly SessionEffect[]): void {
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
          this.#take(effect.event);
          break;
        case "passed-over":
          this.#options.onPassedOver(effect.why);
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

  #take(event: ClientEvent): void {
    const { handler } = this.#options;
    this.#calls += 1;
    let isHeld = true;
    const release = (): void => {
      if (!isHeld) return;
      isHeld = false;
      this.#calls -= 1;
      this.#listen();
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
      if (isHeld) this.#send(message);
    };
    handler.query({
      key,
      payload,
      timeoutMs,
      reply: (of, bytes) => send({ kind: "reply", id, key: of, payload: bytes }),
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
    // What was written last still leaves; a router that takes nothing is not waited for.
    this.#socket.end(() => this.#socket.destroy());
    setTimeout(() => this.#socket.destroy(), TICK_MS).unref();
    this.#options.onEnd(why);
  }
}

function nameOf({ what, key }: ZenohDeclaration): string {
  return `${what} ${key}`;
}
