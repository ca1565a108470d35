import { once } from "node:events";
import { createServer } from "node:http";
import type { IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";

/** Larger amounts are declined. */
const LIMIT_CENTS = 100_000;

type Answer = readonly [status: number, body: object];

/**
 * A payment provider for development and tests, with the API key "mock". Like a real one, it
 * answers a repeated idempotency key with the first charge, and refuses it for another amount.
 */
export class MockProvider {
  /** The successful charges by their idempotency key. */
  readonly charges = new Map<string, { cents: number; receipt: string }>();
  /** The idempotency key of every request, repetitions included. */
  readonly requests: string[] = [];
  /** Runs between a charge and its answer. If it throws, the answer is 500. */
  afterCharge: (key: string) => void | Promise<void> = () => undefined;

  readonly #server = createServer((request, response) => {
    void this.#answer(request)
      .catch((error: unknown): Answer => [500, { error: String(error) }])
      .then(([status, body]) => {
        response.writeHead(status, { "content-type": "application/json" });
        response.end(JSON.stringify(body));
      });
  });

  /** Returns the variables that lead the shop to this provider. Port 0 is any free port. */
  async listen(port = 0, host = "127.0.0.1") {
    await once(this.#server.listen(port, host), "listening");
    const address = this.#server.address() as AddressInfo;
    return { PAYMENTS_URL: `http://${host}:${address.port}`, PAYMENTS_KEY: "mock" };
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  async #answer(request: IncomingMessage): Promise<Answer> {
    const { authorization, "idempotency-key": key } = request.headers;
    if (request.method !== "POST" || request.url !== "/charges") return [404, { error: "path" }];
    if (authorization !== "Bearer mock") return [401, { error: "wrong API key" }];
    if (typeof key !== "string") return [400, { error: "no idempotency key" }];
    const { cents } = (await json(request)) as { cents: number };
    this.requests.push(key);
    if (cents > LIMIT_CENTS) return [402, { error: "declined" }];
    const charge = this.charges.get(key) ?? { cents, receipt: `receipt-${this.charges.size + 1}` };
    if (charge.cents !== cents) return [409, { error: "the key was used for another amount" }];
    this.charges.set(key, charge);
    await this.afterCharge(key);
    return [200, charge];
  }
}
