// Sends calls at a fixed rate without waiting for earlier answers, and records the results. The
// calls go through node:http: `fetch` needs so much CPU that its own delay would be measured.
import { Agent, request } from "node:http";

const TIMEOUT_MS = 30_000;
const TICK_MS = 20;
const PAUSE_MS_MAX = 250;

/** The calls that ended in a span of time. */
export interface Tally {
  readonly calls: number;
  readonly failed: number;
  /** The calls that failed or took longer than the goal. */
  readonly late: number;
  /** The 95th percentile of the successful calls' latency. Undefined if no call succeeded. */
  readonly p95Ms: number | undefined;
}

/** Generates calls at an adjustable rate, which is zero at first. */
export class Load {
  url = "";
  perSecond = 0;
  goalMs = Infinity;
  /** No new call starts while this many calls are in flight. */
  inFlightMax = 500;
  #inFlight = 0;
  readonly #ended: { readonly atMs: number; readonly ms: number; readonly isOk: boolean }[] = [];
  readonly #agent = new Agent({ keepAlive: true });
  readonly #timer: NodeJS.Timeout;

  constructor() {
    let owed = 0;
    let lastMs = performance.now();
    this.#timer = setInterval(() => {
      const nowMs = performance.now();
      // A pause of this process must not cause a burst of calls.
      owed += (Math.min(nowMs - lastMs, PAUSE_MS_MAX) * this.perSecond) / 1_000;
      lastMs = nowMs;
      for (; owed >= 1; owed -= 1) if (this.#inFlight < this.inFlightMax) void this.#time();
    }, TICK_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#agent.destroy();
  }

  /** The calls of the last seconds. */
  last(seconds: number): Tally {
    const sinceMs = performance.now() - seconds * 1_000;
    const all = this.#ended.slice(this.#ended.findLastIndex(({ atMs }) => atMs < sinceMs) + 1);
    const times = all.flatMap(({ ms, isOk }) => (isOk ? ms : [])).sort((a, b) => a - b);
    return {
      calls: all.length,
      failed: all.length - times.length,
      late: all.length - times.filter((ms) => ms <= this.goalMs).length,
      p95Ms: times[Math.floor(times.length * 0.95)],
    };
  }

  /** Makes one call, and returns whether it succeeded. */
  #call(): Promise<boolean> {
    return new Promise((resolve) => {
      const sent = request(this.url, { method: "POST", agent: this.#agent, timeout: TIMEOUT_MS });
      sent.on("response", (response) => resolve(response.resume().statusCode === 200));
      sent.on("timeout", () => sent.destroy()).on("error", () => resolve(false));
      sent.end();
    });
  }

  async #time(): Promise<void> {
    const startedMs = performance.now();
    this.#inFlight += 1;
    const isOk = await this.#call();
    this.#inFlight -= 1;
    const atMs = performance.now();
    this.#ended.push({ atMs, ms: Math.round(atMs - startedMs), isOk });
  }
}
