// Waits between attempts.
import { backoffMs } from "#api/base/backoff.ts";

const BACKOFF = { baseMs: 100, maxMs: 5_000 };

/**
 * Waits before retry number `retries` (from 0), and at least `atLeastMs`. The jitter spreads the
 * clients of a gateway that restarts. Resolves early if the signal aborts.
 */
export function pause(retries: number, atLeastMs = 0, signal?: AbortSignal): Promise<void> {
  const ms = atLeastMs + backoffMs(BACKOFF, retries) * (0.5 + Math.random() / 2);
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const timer = setTimeout(end, signal?.aborted === true ? 0 : ms);
    signal?.addEventListener("abort", end);
  });
}
