// A client that behaves as docs/guides/upgrade.md asks: it retries after a lost connection and
// after 502, 503 or 504. Any other answer, or a call that retries do not heal, is a failure.
import { setTimeout as delay } from "node:timers/promises";

import { errorMessage } from "#api/base/index.ts";

import type { Answer } from "./gateway.ts";

const RETRIED = [502, 503, 504];
const PAUSE_MS = 250;
const HEAL_MS = 120_000;

/** Makes call number 0, 1, 2, ... one after the other, until it is stopped. */
export class RetryingClient {
  /** Calls that were answered with 200. */
  acknowledged = 0;
  retries = 0;
  /** The duration of the slowest call, including its retries. */
  longestMs = 0;
  /** The first failure, which stops the client. */
  failure: string | undefined;
  readonly #running: Promise<void>;
  #isOver = false;

  constructor(call: (n: number) => Promise<Answer>) {
    this.#running = this.#run(call);
  }

  /** Waits for the call under way. */
  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#running;
  }

  async #run(call: (n: number) => Promise<Answer>): Promise<void> {
    while (!this.#isOver && this.failure === undefined) {
      this.failure = await this.#retry(() => call(this.acknowledged));
      if (this.failure === undefined) this.acknowledged += 1;
      await delay(PAUSE_MS);
    }
  }

  async #retry(call: () => Promise<Answer>): Promise<string | undefined> {
    const startedMs = performance.now();
    for (;;) {
      const { status, text } = await call().catch((cause: unknown) => {
        return { status: undefined, text: errorMessage(cause) };
      });
      const ms = Math.round(performance.now() - startedMs);
      this.longestMs = Math.max(this.longestMs, ms);
      if (status === 200) return undefined;
      const mayHeal = status === undefined || RETRIED.includes(status);
      if (!mayHeal || ms > HEAL_MS) return `${status ?? "no answer"} after ${ms} ms: ${text}`;
      this.retries += 1;
      await delay(PAUSE_MS);
    }
  }
}
