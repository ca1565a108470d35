// A local stand-in for Stripe: it creates payment intents, and confirms each by a signed webhook.
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";

import Stripe from "stripe";

import { waitUntil } from "../wait.ts";

const SECRET = "whsec_local";
const RETRY_MS = 500;
const DELIVERY_MS = 10_000;

/** One charge. The amount identifies its booking, whose invoice has the id `b-AMOUNT`. */
export interface Intent {
  readonly id: string;
  readonly amount: number;
}

/** The mock. Like Stripe, it answers a repeated idempotency key with the first intent. */
export class StripeMock {
  /** The address of the webhook. While it is unset, nothing is delivered. */
  webhook: (() => string) | undefined;
  readonly #intents = new Map<string, Intent>();
  readonly #deliveries: Promise<void>[] = [];
  readonly #server = createServer((request, response) => {
    this.#create(request).then(
      (intent) =>
        response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(intent)),
      (cause: unknown) => response.destroy(cause as Error),
    );
  });
  #isClosed = false;

  get intents(): readonly Intent[] {
    return [...this.#intents.values()];
  }

  /** Resolves to the variables by which the classes reach the mock. */
  async listen(host: string): Promise<Record<string, string>> {
    await once(this.#server.listen(0, host), "listening");
    const { port } = this.#server.address() as AddressInfo;
    return { STRIPE_URL: `http://${host}:${port}`, STRIPE_SECRET: SECRET };
  }

  /** Resolves after this many further charges. */
  async untilCharged(count: number): Promise<void> {
    const wanted = this.#intents.size + count;
    await waitUntil(() => this.#intents.size >= wanted, { deadlineMs: 240_000, what: "charges" });
  }

  /** Resolves when the webhook has accepted every event twice. */
  async delivered(): Promise<void> {
    await Promise.all(this.#deliveries);
  }

  /** Posts the event of an intent once, and resolves to the status; 0 if there is no answer. */
  async post({ id, amount }: Intent, secret = SECRET): Promise<number> {
    const object = {
      id,
      amount,
      description: "Zimmer für zwei",
      metadata: { invoice: `b-${amount}` },
    };
    const event = { id: `evt_${id}`, type: "payment_intent.succeeded", data: { object } };
    // Stripe indents its events, so a body that was parsed and written again fails the check.
    const payload = JSON.stringify(event, undefined, 2);
    const signature = Stripe.webhooks.generateTestHeaderString({ payload, secret });
    const headers = {
      "content-type": "application/json; charset=utf-8",
      "stripe-signature": signature,
    };
    const init = {
      method: "POST",
      headers,
      body: payload,
      signal: AbortSignal.timeout(DELIVERY_MS),
    };
    const response = await fetch(this.webhook?.() ?? "", init).catch(() => undefined);
    await response?.body?.cancel();
    return response?.status ?? 0;
  }

  close(): void {
    this.#isClosed = true;
    this.#server.close().closeAllConnections();
  }

  async #create(request: IncomingMessage): Promise<Intent> {
    const amount = Number(new URLSearchParams(await text(request)).get("amount"));
    const key = String(request.headers["idempotency-key"]);
    const known = this.#intents.get(key);
    if (known !== undefined) return known;
    const intent = { id: `pi_${this.#intents.size}`, amount };
    this.#intents.set(key, intent);
    if (this.webhook !== undefined)
      this.#deliveries.push(this.#deliver(intent), this.#deliver(intent));
    return intent;
  }

  async #deliver(intent: Intent): Promise<void> {
    while (!this.#isClosed && (await this.post(intent)) !== 204) await setTimeout(RETRY_MS);
  }
}
