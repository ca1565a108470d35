// The client's `fetch` and `WebSocket`. Each request and each socket has a connection of its own,
// which keeps the order of its messages, and can be cut or fall silent.
import type { ClientFrame, GatewayFrame } from "#api/workload/oaas/calls/socket.ts";
import { CHANNEL_NUMBER_BYTES } from "#api/workload/oaas/calls/socket.ts";

import type { Dice, Scene } from "./scene.ts";

type Fields = Readonly<Record<string, string>>;

/** One request, over HTTP or on a socket. */
export interface Asked {
  readonly path: string;
  readonly headers: Fields;
  readonly body: string;
}

/** A request as the gateway sees it. */
export interface Exchange extends Asked {
  /** Without a body, events follow. */
  head(status: number, headers: Fields, body?: string): void;
  write(text: string): void;
  end(): void;
  /** The gateway sets these. `isAborted` means that the client itself has ended the request. */
  onGone?: (isAborted: boolean) => void;
  onMessage?: (text: string) => void;
}

/** The gateway, and the checks that observe the client's end of the network. */
export interface Ends {
  readonly hasSockets: boolean;
  serve(exchange: Exchange): void;
  onSent(asked: Asked): void;
  /** The status is 0 if the connection has failed. */
  onAnswered(asked: Asked, status: number): void;
  onBytes(asked: Asked): void;
}

const ENCODER = new TextEncoder();
const EVENTS = { "content-type": "text/event-stream" };

class Connection {
  /**
   * - open: messages pass.
   * - silent: no message arrives any more, and neither side is told.
   * - cut: both sides are told. Requests that are under way may still arrive.
   */
  state: "open" | "silent" | "cut" = "open";
  /** The requests that the gateway serves, by channel. */
  readonly served = new Map<number, Exchange>();
  readonly #network: Network;
  readonly #onCut: () => void;
  readonly #arrivesAtMs = { up: 0, down: 0 };

  constructor(network: Network, onCut: () => void) {
    this.#network = network;
    this.#onCut = onCut;
    const { scene, dice, connections } = network;
    connections.add(this);
    if (scene.has("black-hole")) this.state = "silent";
    else if (scene.has("outage") || (scene.has("lost-requests") && dice.chance(0.5))) this.cut();
  }

  get isHeld(): boolean {
    return this.#network.connections.has(this);
  }

  up(arrive: () => void): void {
    const outlivesCut = this.#network.dice.chance(0.5);
    this.#send("up", () => {
      if (this.state === "open" || (this.state === "cut" && outlivesCut)) arrive();
      if (this.state === "cut") this.#leaveAll(false);
    });
  }

  down(arrive: () => void): void {
    const { scene, dice } = this.#network;
    if (scene.has("lost-answers") && dice.chance(0.4)) this.cut();
    this.#send("down", () => {
      if (this.state === "open" && this.isHeld) arrive();
    });
  }

  /** Hands a request to the gateway. */
  request(channel: number, exchange: Exchange): void {
    this.#network.ends.onSent(exchange);
    this.up(() => {
      this.served.set(channel, exchange);
      this.#network.ends.serve(exchange);
    });
  }

  leave(channel: number, isAborted: boolean): void {
    this.served.get(channel)?.onGone?.(isAborted);
    this.served.delete(channel);
  }

  /** The client lets go of the connection. */
  close(): void {
    if (this.#network.connections.delete(this)) this.up(() => this.#leaveAll(true));
  }

  /** The gateway gives up on a silent connection after a minute. */
  silence(): void {
    if (this.state !== "open") return;
    this.state = "silent";
    this.#network.scene.kernel.after(60_000, () => this.#leaveAll(false));
  }

  cut(): void {
    if (this.state !== "open") return;
    this.state = "cut";
    const { scene, dice, connections } = this.#network;
    scene.kernel.after(dice.between(1, 50), () => {
      this.#leaveAll(false);
      if (connections.delete(this)) this.#onCut();
    });
  }

  #leaveAll(isAborted: boolean): void {
    for (const channel of this.served.keys()) this.leave(channel, isAborted);
  }

  #send(way: "up" | "down", arrive: () => void): void {
    if (this.state !== "open") return;
    const { scene, dice } = this.#network;
    const ms = dice.between(1, scene.has("delays") && dice.chance(0.5) ? 3_000 : 30);
    this.#arrivesAtMs[way] = Math.max(this.#arrivesAtMs[way], scene.nowMs + ms);
    scene.kernel.after(this.#arrivesAtMs[way] - scene.nowMs, arrive);
  }
}

/** The network of one seed. */
export class Network {
  readonly scene: Scene;
  readonly dice: Dice;
  readonly ends: Ends;
  /** The connections that the client still holds. */
  readonly connections = new Set<Connection>();

  constructor(scene: Scene, dice: Dice, ends: Ends) {
    this.scene = scene;
    this.dice = dice;
    this.ends = ends;
  }

  /** Replaces the global `fetch` and `WebSocket`. */
  install(): void {
    const fetch = (url: string, init: RequestInit): Promise<Response> => this.#fetch(url, init);
    Object.assign(globalThis, { fetch, WebSocket: Socket.bind(undefined, this) });
  }

  async #fetch(url: string, { headers, body, signal }: RequestInit): Promise<Response> {
    signal?.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<Response>();
    let stream: ReadableStreamDefaultController<Uint8Array> | undefined;
    const fail = (cause: unknown): void => {
      if (connection.isHeld || connection.state === "cut") stream?.error(cause);
      connection.close();
      reject(cause);
    };
    const connection: Connection = new Connection(this, () => {
      this.ends.onAnswered(exchange, 0);
      fail(new TypeError("Failed to fetch"));
    });
    const events = (): ReadableStream<Uint8Array> =>
      new ReadableStream({ start: (own) => void (stream = own), cancel: () => connection.close() });
    const exchange: Exchange = {
      path: new URL(url).pathname,
      headers: Object.fromEntries(new Headers(headers)),
      body: typeof body === "string" ? body : "",
      head: (status, fields, text) =>
        connection.down(() => {
          this.ends.onAnswered(exchange, status);
          if (text !== undefined) connection.close();
          const all = text === undefined ? EVENTS : fields;
          resolve(new Response(text ?? events(), { status, headers: all }));
        }),
      write: (text) =>
        connection.down(() => {
          this.ends.onBytes(exchange);
          stream?.enqueue(ENCODER.encode(text));
        }),
      end: () =>
        connection.down(() => {
          connection.close();
          stream?.close();
        }),
    };
    signal?.addEventListener("abort", () => fail(signal.reason));
    connection.request(0, exchange);
    return await promise;
  }
}

class Socket extends EventTarget {
  readonly OPEN = 1;
  readonly bufferedAmount = 0;
  readyState = 0;
  readonly #ends: Ends;
  readonly #connection: Connection;
  /** The channels that wait for their head. */
  readonly #unanswered = new Map<number, Asked>();

  constructor(network: Network) {
    super();
    this.#ends = network.ends;
    const connection = new Connection(network, () => {
      network.scene.note("the socket has failed");
      this.readyState = 3;
      for (const asked of this.#unanswered.values()) this.#ends.onAnswered(asked, 0);
      for (const type of ["error", "close"]) this.dispatchEvent(new Event(type));
    });
    this.#connection = connection;
    const open = (): void => {
      this.readyState = this.OPEN;
      this.dispatchEvent(new Event("open"));
    };
    connection.up(() => (network.ends.hasSockets ? connection.down(open) : connection.cut()));
  }

  send(text: string): void {
    const connection = this.#connection;
    const frame = JSON.parse(text) as ClientFrame;
    const { channel } = frame;
    if (frame.type === "open") {
      this.#unanswered.set(channel, frame);
      connection.request(channel, this.#exchangeOf(channel, frame));
    } else if (frame.type === "end") {
      this.#unanswered.delete(channel);
      connection.up(() => connection.leave(channel, true));
    } else if (frame.type === "message") {
      connection.up(() => connection.served.get(channel)?.onMessage?.(frame.text));
    }
  }

  close(): void {
    this.readyState = 3;
    this.#connection.close();
  }

  #exchangeOf(channel: number, asked: Asked): Exchange {
    const pass = (data: GatewayFrame | Buffer, observe?: () => void): void =>
      this.#connection.down(() => {
        observe?.();
        const sent = "type" in data ? JSON.stringify(data) : new Uint8Array(data).buffer;
        this.dispatchEvent(Object.assign(new Event("message"), { data: sent }));
      });
    return {
      path: asked.path,
      headers: asked.headers,
      body: asked.body,
      head: (status, headers, body) => {
        const rest = body === undefined ? { headers: EVENTS } : { headers, body };
        pass({ type: "head", channel, status, ...rest }, () => {
          if (this.#unanswered.delete(channel)) this.#ends.onAnswered(asked, status);
        });
      },
      write: (text) => {
        const bytes = Buffer.from(" ".repeat(CHANNEL_NUMBER_BYTES) + text);
        bytes.writeUInt32BE(channel);
        pass(bytes, () => this.#ends.onBytes(asked));
      },
      end: () => pass({ type: "end", channel }),
    };
  }
}
