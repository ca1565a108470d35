// Requests to the gateway that are repeated while the class is unavailable.
import { setTimeout as delay } from "node:timers/promises";

import { Pool } from "undici";

const RETRY_MS = 100;
const ATTEMPT_MS = 30_000;
/** Beside 5xx, the statuses after which a client tries again. */
const PASSING_STATUSES: ReadonlySet<number> = new Set([408, 409, 429]);

/** A client of one gateway. Only the time limit of the phase ends its retries. */
export class GatewayClient {
  readonly #pool: Pool;
  /** Refused attempts by HTTP status. The owner clears it when a measurement begins. */
  readonly refusals = new Map<number, number>();
  /** The body of the latest refusal, for the message of a phase that times out. */
  lastRefusal = "";

  constructor(port: number) {
    this.#pool = new Pool(`http://127.0.0.1:${port}`);
  }

  /** Returns the body of the answer. Throws if a refusal is final or the gateway is gone. */
  async request(method: "GET" | "POST", path: string, key?: string): Promise<string> {
    const headers = { "x-oprc-timeout-ms": String(ATTEMPT_MS), "idempotency-key": key };
    for (;;) {
      const { statusCode, body } = await this.#pool.request({ method, path, headers });
      const text = await body.text();
      if (statusCode === 200) return text;
      this.lastRefusal = `${method} ${path}: ${statusCode} ${text}`;
      if (statusCode < 500 && !PASSING_STATUSES.has(statusCode)) throw new Error(this.lastRefusal);
      this.refusals.set(statusCode, (this.refusals.get(statusCode) ?? 0) + 1);
      await delay(RETRY_MS);
    }
  }

  close(): Promise<void> {
    return this.#pool.destroy();
  }
}
