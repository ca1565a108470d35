import { errorReasons, type Logger } from "#api/base/index.ts";
import { requestText } from "#api/node/index.ts";
import type { UseReport } from "#api/workload/oaas/programs/function-use.ts";
import { parseUseReport, USE_HOLD_MS, USE_PATH } from "#api/workload/oaas/programs/function-use.ts";
import { sleep, systemTimers } from "#controllers/runtime/index.ts";

import type { Caller } from "./step.ts";

const TIMEOUT_MS = USE_HOLD_MS + 3_000;
const PAUSE_MS = 100;
const RETRY_MS = 1_000;
const REPORT_BYTES_MAX = 4 * 1024 * 1024;
/** A ready pod counts as lost if its reports fail for this long. */
export const LOST_MS = 15_000;

/** Settings and ports of a {@link UseWatch}. */
export interface UseWatchOptions {
  /** The address of the pod's health port, as host:port. */
  readonly address: string;
  readonly nowMs: () => number;
  /** Called when calls have begun to wait at the pod. */
  readonly onWait: () => void;
  readonly log: Logger;
}

/** Follows the reports of one gateway or data pod by long polling. Keeps only the last report. */
export class UseWatch {
  readonly #options: UseWatchOptions;
  readonly #stop = new AbortController();
  #last: (UseReport & { readonly askedAtMs: number; readonly gotAtMs: number }) | undefined;
  #failingSinceMs: number | undefined;

  constructor(options: UseWatchOptions) {
    this.#options = options;
    void this.#run();
  }

  /** The pod as a caller of this Service. `readyAtMs`: since when it takes calls, if it does. */
  callerOf(service: string, readyAtMs: number | undefined): Caller {
    if (this.#last === undefined) {
      const nowMs = this.#options.nowMs();
      const sinceMs = Math.max(this.#failingSinceMs ?? nowMs, readyAtMs ?? nowMs);
      return { kind: nowMs - sinceMs >= LOST_MS ? "lost" : "unknown" };
    }
    // The report was made between request and response. Each time is estimated so that idleness is
    // never overstated.
    const { askedAtMs, gotAtMs, uptimeMs, idleMs } = this.#last;
    const ageMs = idleMs[service];
    const usedAtMs = ageMs === undefined ? undefined : gotAtMs - ageMs;
    const inFlight = this.#last.inFlight && (this.#last.inFlight[service] ?? 0);
    return { kind: "reported", fromMs: gotAtMs - uptimeMs, untilMs: askedAtMs, usedAtMs, inFlight };
  }

  close(): void {
    this.#stop.abort();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      await this.#ask().catch((cause: unknown) => this.#failed(cause));
      await sleep(systemTimers, this.#last === undefined ? RETRY_MS : PAUSE_MS, signal);
    }
  }

  async #ask(): Promise<void> {
    const { address, nowMs, onWait } = this.#options;
    const seen = this.#last?.waits;
    const askedAtMs = nowMs();
    const query = seen === undefined ? "" : `?seen=${seen}`;
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const url = `http://${address}${USE_PATH}${query}`;
    const { status, text } = await requestText(url, { signal }, REPORT_BYTES_MAX);
    const report = status === 200 ? parseUseReport(JSON.parse(text)) : undefined;
    if (report === undefined) throw new Error(`HTTP status ${status} without a report`);
    this.#last = { ...report, askedAtMs, gotAtMs: nowMs() };
    this.#failingSinceMs = undefined;
    if (report.waits !== seen) onWait();
  }

  #failed(cause: unknown): void {
    const { address, nowMs, log } = this.#options;
    this.#last = undefined;
    if (this.#failingSinceMs !== undefined || this.#stop.signal.aborted) return;
    this.#failingSinceMs = nowMs();
    const fields = { address, error: errorReasons(cause) };
    log.warn("a pod does not report its calls; functions stay awake until it does", fields);
  }
}
