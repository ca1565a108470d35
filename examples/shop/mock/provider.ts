import { createHmac } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";

/** Larger amounts are declined. */
const LIMIT_CENTS = 100_000;
const WEBHOOK_SECRET = "mock-secret";
const DELIVERIES_MAX = 600;
const DELIVERY_PAUSE_MS = 1_000;

/** The path of the shop's webhook at its gateway. */
export const WEBHOOK_PATH = "/api/class/shop.Order/http/payments";

type Answer = readonly [status: number, body: object];

/**
 * A payment provider for development and tests, with the API key "mock". Like a real one, it
 * answers a repeated idempotency key with the first charge, and refuses it for another amount.
 * It confirms the charge of an order by a signed webhook, which it repeats until it is accepted.
 */
export class MockProvider {
  /** The successful charges by their idempotency key. */
  readonly charges = new Map<string, { cents: number; receipt: string; order?: string }>();
  /** The idempotency key of every request, repetitions included. */
  readonly requests: string[] = [];
  /** Runs between a charge and its answer. If it throws, the answer is 500. */
  afterCharge: (key: string) => void | Promise<void> = () => undefined;
  /** The address of the webhook. Without it, no charge is confirmed. */
  webhookUrl: string | undefined;
  /** Gets the status or the error of each delivery. */
  afterDelivery: (outcome: string) => void = () => undefined;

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
    return {
      PAYMENTS_URL: `http://${host}:${address.port}`,
      PAYMENTS_KEY: "mock",
      PAYMENTS_WEBHOOK_SECRET: WEBHOOK_SECRET,
    };
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  /** The request that confirms the charge with this key, signed at the given time. */
  confirmation(key: string, nowMs = Date.now()) {
    const body = JSON.stringify({ id: key, ...this.charges.get(key) });
    const timestamp = String(Math.floor(nowMs / 1_000));
    const hmac = createHmac("sha256", WEBHOOK_SECRET).update(`${timestamp}.${body}`);
    const headers = { "x-timestamp": timestamp, "x-signature": hmac.digest("hex") };
    return { method: "POST", headers, body };
  }

  async #deliver(url: string, key: string): Promise<void> {
    for (let count = 0; count < DELIVERIES_MAX && this.#server.listening; count += 1) {
      const signal = AbortSignal.timeout(10_000);
      const outcome = await fetch(url, { ...this.confirmation(key), signal })
        .then(async (response) => `${response.status} ${await response.text()}`.trimEnd())
        .catch(String);
      this.afterDelivery(outcome);
      if (outcome.startsWith("2")) return;
      await setTimeout(DELIVERY_PAUSE_MS, undefined, { ref: false });
    }
  }

  async #answer(request: IncomingMessage): Promise<Answer> {
    const { authorization, "idempotency-key": key } = request.headers;
    if (request.method !== "POST" || request.url !== "/charges") return [404, { error: "path" }];
    if (authorization !== "Bearer mock") return [401, { error: "wrong API key" }];
    if (typeof key !== "string") return [400, { error: "no idempotency key" }];
    const { cents, order } = (await json(request)) as { cents: number; order?: string };
    this.requests.push(key);
    if (cents > LIMIT_CENTS) return [402, { error: "declined" }];
    const receipt = `receipt-${this.charges.size + 1}`;
    const charge = this.charges.get(key) ?? { cents, receipt, order };
    if (charge.cents !== cents) return [409, { error: "the key was used for another amount" }];
    this.charges.set(key, charge);
    await this.afterCharge(key);
    if (order && this.webhookUrl) void this.#deliver(this.webhookUrl, key);
    return [200, charge];
  }
}
