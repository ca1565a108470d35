import type { UseReport, UseReporter } from "#api/workload/oaas/programs/function-use.ts";
import { serviceOfUrl, USE_HOLD_MS } from "#api/workload/oaas/programs/function-use.ts";

/** How long a function's use is remembered; longer than the longest `scale.idleSeconds`. */
const KEPT_MS = 25 * 3_600_000;
/** Calls in flight are sampled while a report is held, so counting them costs a call nothing. */
const SAMPLE_MS = 100;

/**
 * Tracks when and how much this process calls each function. All functions count, also those that
 * keep their pods: the operator may learn that a function scales to zero before this process does.
 */
export class FunctionUse implements UseReporter {
  readonly #startedAtMs = performance.now();
  readonly #byUrl = new Map<string, { calls: number; endedAtMs: number }>();
  readonly #held = new Set<() => void>();
  #waits = 0;

  /**
   * Records the start of a call. The function is in use until each `begin` is matched by an {@link
   * end}.
   */
  begin(url: string): void {
    const use = this.#byUrl.get(url);
    if (use === undefined) this.#byUrl.set(url, { calls: 1, endedAtMs: 0 });
    else use.calls += 1;
  }

  /** Like {@link begin}, but also sends the held reports at once. */
  beginWait(url: string): void {
    this.begin(url);
    this.#waits += 1;
    for (const release of this.#held) release();
  }

  end(url: string): void {
    const use = this.#byUrl.get(url);
    if (use === undefined) return;
    use.calls -= 1;
    use.endedAtMs = performance.now();
  }

  /** Forgets functions that have been idle for longer than any idle timeout. */
  sweep(nowMs: number): void {
    for (const [url, { calls, endedAtMs }] of this.#byUrl) {
      if (calls === 0 && nowMs - endedAtMs > KEPT_MS) this.#byUrl.delete(url);
    }
  }

  async report(seen: number | undefined): Promise<UseReport> {
    const inFlight = await this.#averageCalls(seen === this.#waits ? this.#hold() : undefined);
    const nowMs = performance.now();
    const idleMs: Record<string, number> = {};
    for (const [url, { calls, endedAtMs }] of this.#byUrl) {
      const service = serviceOfUrl(url);
      const ageMs = calls > 0 ? 0 : Math.ceil(nowMs - endedAtMs);
      if (service !== undefined) idleMs[service] = Math.min(ageMs, idleMs[service] ?? ageMs);
    }
    const uptimeMs = Math.floor(nowMs - this.#startedAtMs);
    return { uptimeMs, waits: this.#waits, idleMs, inFlight };
  }

  /** The calls in flight by Service, averaged until `held` ends. */
  async #averageCalls(held: Promise<void> | undefined): Promise<Record<string, number>> {
    const sums = new Map<string, number>();
    let count = 0;
    const sample = (): void => {
      count += 1;
      for (const [url, { calls }] of this.#byUrl) {
        const service = calls > 0 ? serviceOfUrl(url) : undefined;
        if (service !== undefined) sums.set(service, (sums.get(service) ?? 0) + calls);
      }
    };
    const timer = setInterval(sample, SAMPLE_MS).unref();
    await held;
    clearInterval(timer);
    sample();
    return Object.fromEntries([...sums].map(([service, sum]) => [service, sum / count]));
  }

  #hold(): Promise<void> {
    return new Promise((resolve) => {
      const release = (): void => {
        clearTimeout(timer);
        this.#held.delete(release);
        resolve();
      };
      const timer = setTimeout(release, USE_HOLD_MS).unref();
      this.#held.add(release);
    });
  }
}
