import type { IncomingMessage, ServerResponse } from "node:http";
import { Agent, createServer, request as httpsRequest, type Server } from "node:https";
import type { AddressInfo, Socket } from "node:net";

import type { ServerIdentity } from "./authority.ts";

/** A response that replaces the API server's. With `drop`, the connection ends without one. */
export type Answer = { readonly status: number; readonly retryAfterSeconds?: number } | "drop";

/** A request as the proxy received it. */
export interface SeenRequest {
  readonly atMs: number;
  readonly method: string;
  /** The request's URL, including the query. */
  readonly url: string;
  /** The response status, or 0 until the request is answered. */
  readonly status: number;
}

/** Settings of a {@link FaultProxy}. */
export interface FaultProxyOptions {
  readonly identity: ServerIdentity;
  readonly upstream: { readonly host: string; readonly port: number; readonly ca: string };
}

interface Exchange {
  readonly response: ServerResponse;
  readonly isWatch: boolean;
  silent: boolean;
}

/**
 * A TLS proxy on loopback in front of a real API server. It injects the faults of networks, load
 * balancers and overloaded servers. It terminates TLS with its own certificate, so that it can
 * answer in place of the server, and forwards everything else unchanged.
 */
export class FaultProxy {
  /** Every request, oldest first; tests may clear it. */
  readonly seen: SeenRequest[] = [];
  /** Called for every request. If it returns undefined, the request is forwarded. */
  answer: (request: IncomingMessage) => Answer | undefined = () => undefined;
  /** Maps bearer tokens to the ones that the proxy sends in their place. */
  readonly tokens = new Map<string, string>();
  readonly #options: FaultProxyOptions;
  readonly #server: Server;
  readonly #agent: Agent;
  readonly #sockets = new Set<Socket>();
  readonly #exchanges = new Set<Exchange>();
  #handshakes = 0;
  #blackHole = false;

  private constructor(options: FaultProxyOptions) {
    this.#options = options;
    this.#agent = new Agent({ keepAlive: true, ca: options.upstream.ca });
    const { cert, key } = options.identity;
    this.#server = createServer({ cert, key }, (request, response) =>
      this.#serve(request, response),
    );
    this.#server.on("secureConnection", () => this.#handshakes++);
    // Clients that distrust the certificate or disconnect are expected in these tests.
    this.#server.on("tlsClientError", (_error, socket) => socket.destroy());
    this.#server.on("connection", (socket: Socket) => {
      this.#sockets.add(socket);
      socket.on("error", () => socket.destroy());
      socket.on("close", () => this.#sockets.delete(socket));
    });
  }

  /** Listens on a free port of 127.0.0.1. */
  static async open(options: FaultProxyOptions): Promise<FaultProxy> {
    const proxy = new FaultProxy(options);
    await proxy.#listen(0);
    return proxy;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** TLS connections made so far. */
  get handshakes(): number {
    return this.#handshakes;
  }

  /** Connections that are open now. */
  get connections(): number {
    return this.#sockets.size;
  }

  /** Ends every connection with a TCP reset. */
  reset(): void {
    for (const socket of this.#sockets) socket.resetAndDestroy();
  }

  /** Watches that are open now deliver no more bytes; their connections stay, new ones work. */
  silenceWatches(): void {
    for (const exchange of this.#exchanges) if (exchange.isWatch) exchange.silent = true;
  }

  /** While true, no response bytes are sent on any connection, old or new. */
  set blackHole(on: boolean) {
    this.#blackHole = on;
    if (on) for (const exchange of this.#exchanges) exchange.silent = true;
  }

  /** Puts a line into every open watch and ends it, as the API server does with an error. */
  endWatchesWith(line: string): void {
    for (const { isWatch, silent, response } of this.#exchanges) {
      if (isWatch && !silent && response.headersSent) response.end(line);
    }
  }

  /** Switches to a certificate from another authority, and resets the open connections. */
  rotate(identity: ServerIdentity): void {
    this.#server.setSecureContext({ cert: identity.cert, key: identity.key });
    this.reset();
  }

  async close(): Promise<void> {
    this.#agent.destroy();
    await new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
      for (const socket of this.#sockets) socket.destroy();
    });
  }

  #listen(port: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#server.once("error", reject);
      this.#server.listen(port, "127.0.0.1", () => {
        this.#server.off("error", reject);
        resolve();
      });
    });
  }

  #serve(request: IncomingMessage, response: ServerResponse): void {
    const { method = "", url = "" } = request;
    const index = this.seen.length;
    const entry = { atMs: performance.now(), method, url, status: 0 };
    const log = this.seen;
    log.push(entry);
    const note = (status: number): void => {
      if (log[index] === entry) log[index] = { ...entry, status };
    };
    if (this.#blackHole) return;
    const answer = this.answer(request);
    if (answer === "drop") {
      request.socket.destroy();
      return;
    }
    if (answer !== undefined) {
      request.resume();
      note(answer.status);
      refuse(response, answer);
      return;
    }
    this.#forward(request, response, note);
  }

  #forward(
    request: IncomingMessage,
    response: ServerResponse,
    note: (status: number) => void,
  ): void {
    const { upstream } = this.#options;
    const isWatch = /[?&]watch=true/.test(request.url ?? "");
    const exchange: Exchange = { response, isWatch, silent: false };
    this.#exchanges.add(exchange);
    const onward = httpsRequest({
      host: upstream.host,
      port: upstream.port,
      agent: this.#agent,
      method: request.method,
      path: request.url,
      headers: { ...request.headers, authorization: this.#token(request) },
    });
    onward.on("response", (answer) => {
      note(answer.statusCode ?? 0);
      if (exchange.silent) return;
      response.writeHead(answer.statusCode ?? 502, answer.headers);
      response.flushHeaders();
      answer.on("data", (chunk: Buffer) => {
        if (!exchange.silent) response.write(chunk);
      });
      answer.on("end", () => {
        if (!exchange.silent) response.end();
      });
      answer.on("error", () => request.socket.destroy());
    });
    // The API server is down. A client behind a simple load balancer sees a broken connection.
    onward.on("error", () => request.socket.destroy());
    response.on("close", () => {
      this.#exchanges.delete(exchange);
      onward.destroy();
    });
    request.pipe(onward);
  }

  #token(request: IncomingMessage): string {
    const [, token = ""] = /^Bearer (.+)$/.exec(request.headers.authorization ?? "") ?? [];
    return `Bearer ${this.tokens.get(token) ?? token}`;
  }
}

function refuse(response: ServerResponse, answer: Exclude<Answer, "drop">): void {
  const status = {
    kind: "Status",
    apiVersion: "v1",
    status: "Failure",
    message: "injected",
    code: answer.status,
  };
  response.writeHead(answer.status, {
    "content-type": "application/json",
    ...(answer.retryAfterSeconds === undefined
      ? {}
      : { "retry-after": String(answer.retryAfterSeconds) }),
  });
  response.end(JSON.stringify(status));
}
