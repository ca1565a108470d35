// Requests to the gateway that are repeated while the class is unavailable.
import { setTimeout as delay } from "node:timers/promises";

import { Pool } from "undici";

const RETRY_MS = 100;
const ATTEMPT_MS = 30_000;
/** Beside 5xx, the statuses after which a client tries again. 202 is a call that has not ended. */
const PASSING_STATUSES: ReadonlySet<number> = new Set([202, 408, 409, 429]);

/** A request that may be repeated. */
export interface GatewayRequest {
  readonly method: "GET" | "POST";
  readonly path: string;
  /** The idempotency key. */
  readonly key?: string | undefined;
  /** The body, before it is encoded. */
  readonly json?: unknown;
  /** The status of success; 200 by default. */
  readonly status?: number;
}

/** A client of one gateway. Only the time limit of the phase ends its retries. */
export class GatewayClient {
  readonly url: string;
  readonly #pool: Pool;
  /** Refused attempts by HTTP status. The owner clears it when a measurement begins. */
  readonly refusals = new Map<number, number>();
  /** The body of the latest refusal, for the message of a phase that times out. */
  lastRefusal = "";

  constructor(port: number) {
    this.url = `http://127.0.0.1:${port}`;
    this.#pool = new Pool(this.url);
  }

  /** Returns the body of the answer. Throws if a refusal is final or the gateway is gone. */
  request(method: "GET" | "POST", path: string, key?: string): Promise<string> {
    return this.send({ method, path, key });
  }

  /** Like {@link request}, for a request with a body or another status of success. */
  async send({ method, path, key, json, status = 200 }: GatewayRequest): Promise<string> {
    const payload = json === undefined ? null : JSON.stringify(json);
    const headers = {
      "x-oprc-timeout-ms": String(ATTEMPT_MS),
      "idempotency-key": key,
      "content-type": payload === null ? undefined : "application/json",
    };
    const request = { method, path, headers, body: payload };
    for (;;) {
      const { statusCode, body } = await this.#pool.request(request);
      const text = await body.text();
      if (statusCode === status) return text;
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
