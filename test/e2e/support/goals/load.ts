// Sends calls at a fixed rate without waiting for earlier answers, and records the results. The
// calls go through node:http: `fetch` needs so much CPU that its own delay would be measured.
import { Agent, request } from "node:http";
import { setTimeout as delay } from "node:timers/promises";

import { eventually } from "../kube.ts";
import { tallyOf, type Call, type Tally } from "./tally.ts";

const TIMEOUT_MS = 30_000;
/** Idle connections are closed before the gateway closes them, which could fail a call. */
const IDLE_MS = 4_000;
const TICK_MS = 20;
const PAUSE_MS_MAX = 250;
const HEADERS = { "content-type": "application/json" };

/** Generates calls at an adjustable rate, which is zero at first. */
export class Load {
  /** The calls take these in turn. */
  urls: readonly string[] = [];
  body = "{}";
  perSecond = 0;
  goalMs = Infinity;
  /** No new call starts while this many calls are in flight. */
  inFlightMax = Infinity;
  #sent = 0;
  readonly #inFlight = new Set<Promise<void>>();
  readonly #ended: Call[] = [];
  readonly #agent = new Agent({ keepAlive: true, timeout: IDLE_MS });
  readonly #timer: NodeJS.Timeout;

  constructor() {
    let owed = 0;
    let lastMs = performance.now();
    this.#timer = setInterval(() => {
      const nowMs = performance.now();
      // A pause of this process must not cause a burst of calls.
      owed += (Math.min(nowMs - lastMs, PAUSE_MS_MAX) * this.perSecond) / 1_000;
      lastMs = nowMs;
      for (; owed >= 1; owed -= 1) if (this.#inFlight.size < this.inFlightMax) this.#start();
    }, TICK_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#agent.destroy();
  }

  /** Waits until a call succeeds, because a gateway gets its route after the class is Ready. */
  async probe(): Promise<void> {
    await eventually(`an answer of ${this.urls[0]}`, 60_000, async () => {
      const outcome = await this.#call();
      if (outcome !== "200") throw new Error(outcome);
      return true;
    });
  }

  /**
   * Sets the rate, and returns the calls that are sent in the next seconds once they have ended.
   * The rate stays.
   */
  async step(perSecond: number, seconds: number): Promise<readonly Call[]> {
    const startMs = performance.now();
    this.perSecond = perSecond;
    await delay(seconds * 1_000);
    return await this.sentIn(startMs, seconds);
  }

  /**
   * The calls that were sent in a past span, once they have ended. Their times count from its
   * start, which is a value of `performance.now`.
   */
  async sentIn(startMs: number, seconds: number): Promise<readonly Call[]> {
    await Promise.all(this.#inFlight);
    return this.#ended
      .map((call) => ({ ...call, sentMs: call.sentMs - startMs }))
      .filter(({ sentMs }) => sentMs >= 0 && sentMs < seconds * 1_000);
  }

  /** The calls that have ended in the last seconds. */
  last(seconds: number): Tally {
    const sinceMs = performance.now() - seconds * 1_000;
    const first = this.#ended.findLastIndex(({ sentMs, ms }) => sentMs + ms < sinceMs) + 1;
    return tallyOf(this.#ended.slice(first), this.goalMs);
  }

  /** Makes one call, and returns its outcome. */
  #call(): Promise<string> {
    const url = this.urls[this.#sent % this.urls.length] ?? "";
    this.#sent += 1;
    return new Promise((resolve) => {
      const options = { method: "POST", headers: HEADERS, agent: this.#agent, timeout: TIMEOUT_MS };
      const sent = request(url, options);
      sent.on("response", (response) => resolve(String(response.resume().statusCode)));
      sent.on("timeout", () => sent.destroy(new Error("no answer")));
      sent.on("error", ({ message }) => resolve(message)).end(this.body);
    });
  }

  #start(): void {
    const sentMs = performance.now();
    const ending: Promise<void> = this.#call().then((outcome) => {
      this.#inFlight.delete(ending);
      this.#ended.push({ sentMs, ms: performance.now() - sentMs, outcome });
    });
    this.#inFlight.add(ending);
  }
}
