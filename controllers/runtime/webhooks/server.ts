import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, type Server } from "node:https";
import type { Socket } from "node:net";

import { errorMessage, hostToBind, type Logger } from "#api/base/index.ts";

import { sleep, type Timers } from "../base/timers.ts";
import type { KeyPair } from "../certificates/authority.ts";
import { AnonymousConnections } from "../lifecycle/anonymous-connections.ts";
import type { ListenAddress } from "../lifecycle/flags.ts";
import type { Route } from "./reviews.ts";

/** The API server waits no longer for any webhook. */
const REQUEST_MS = 30_000;
/** Longer than the API server's 90 s, so that we never close a connection that it is reusing. */
const KEEP_ALIVE_MS = 120_000;
/** The time that requests get to finish once the port is closed. */
const CLOSE_MS = 5_000;
/** The limit for the bodies of all requests in progress. */
const HELD_BYTES_MAX = 64 * 2 ** 20;
/** The API server opens one connection for each concurrent review, without a limit of its own. */
const CONNECTIONS_MAX = 2_048;

type Reply = readonly [status: number, body: object];

/**
 * The HTTPS server of the webhooks. By default the API server does not authenticate itself, so
 * connections, bodies and waits are bounded for every client.
 */
export class WebhookServer {
  readonly #server: Server;
  readonly #connections = new AnonymousConnections(undefined, CONNECTIONS_MAX);
  readonly #routes: ReadonlyMap<string, Route>;
  /** Raised as a body arrives, and lowered when its request ends. */
  #heldBytes = 0;
  /** Set by `close`. From then on each response ends its connection. */
  #isDraining = false;

  constructor(routes: ReadonlyMap<string, Route>, logger: Logger) {
    this.#routes = routes;
    const limits = {
      handshakeTimeout: REQUEST_MS,
      requestTimeout: REQUEST_MS,
      keepAliveTimeout: KEEP_ALIVE_MS,
    };
    this.#server = createServer(limits, (request, response) => {
      response.once("close", this.#connections.use(request.socket));
      this.#respond(request, response).catch((cause: unknown) => {
        logger.warn("webhook request failed", { cause: errorMessage(cause) });
        response.destroy();
      });
    });
    this.#server.on("connection", (socket: Socket) => this.#connections.add(socket));
  }

  /** Binds the port and returns it. Handshakes fail until {@link present} is called. */
  async listen({ host, port }: ListenAddress): Promise<number> {
    await once(this.#server.listen(port, hostToBind(host), CONNECTIONS_MAX), "listening");
    const address = this.#server.address();
    return typeof address === "object" && address !== null ? address.port : port;
  }

  /** Uses this certificate for new connections. Open ones continue. */
  present(leaf: KeyPair): void {
    this.#server.setSecureContext({ cert: leaf.certificatePem, key: leaf.privateKeyPem });
  }

  /** Serves for another `drainMs`, while clients move to other replicas, and then closes. */
  async close(timers: Timers, drainMs: number): Promise<void> {
    this.#isDraining = true;
    await sleep(timers, drainMs);
    const cancel = timers.schedule(CLOSE_MS, () => this.#connections.closeAll());
    await once(this.#server.close(), "close");
    cancel();
  }

  async #respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [status, body] = await this.#reply(request);
    if (this.#isDraining || status !== 200) response.setHeader("connection", "close");
    // The API server repeats a call that is refused with this header.
    if (status === 429) response.setHeader("retry-after", "1");
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
  }

  async #reply(request: IncomingMessage): Promise<Reply> {
    const route = this.#routes.get(request.url?.split("?")[0] ?? "");
    if (route === undefined) return refusal(404, "this operator has no webhook at this path");
    if (request.method !== "POST") return refusal(405, "a review must be sent with POST");
    const tooLarge = refusal(413, `a review may have at most ${route.bodyBytesMax} bytes`);
    if (Number(request.headers["content-length"]) > route.bodyBytesMax) return tooLarge;
    const body: AsyncIterable<Buffer> = request.iterator({ destroyOnReturn: false });
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    try {
      for await (const chunk of body) {
        sizeBytes += chunk.length;
        this.#heldBytes += chunk.length;
        if (sizeBytes > route.bodyBytesMax) return tooLarge;
        if (this.#heldBytes > HELD_BYTES_MAX) return refusal(429, "too many large reviews at once");
        chunks.push(chunk);
      }
      const answer = route.answer(Buffer.concat(chunks).toString());
      return answer === undefined
        ? refusal(400, "the body is not a v1 review for this path")
        : [200, answer];
    } finally {
      this.#heldBytes -= sizeBytes;
    }
  }
}

function refusal(code: number, message: string): Reply {
  return [code, { apiVersion: "v1", kind: "Status", status: "Failure", code, message }];
}
