// Waits that end in time.
import { backoffMs } from "#api/base/backoff.ts";

/** Longer timers would fire at once, so a longer wait gets none. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** Settles like `work`, or resolves to undefined after `ms` or when the signal aborts. */
export function within<T>(
  ms: number,
  signal: AbortSignal | undefined,
  work?: Promise<T>,
): Promise<T | undefined> {
  let end: () => void;
  let timer: ReturnType<typeof setTimeout> | undefined;
  return new Promise<T | undefined>((resolve, reject) => {
    end = () => resolve(undefined);
    if (signal?.aborted === true) end();
    if (ms <= TIMER_MS_MAX) timer = setTimeout(end, Math.max(0, ms));
    signal?.addEventListener("abort", end);
    work?.then(resolve, reject);
  }).finally(() => {
    clearTimeout(timer);
    signal?.removeEventListener("abort", end);
  });
}

/**
 * Waits before retry number `retries` (from 0), and at least `atLeastMs`. The jitter spreads the
 * clients of a gateway that restarts. Resolves early if the signal aborts.
 */
export function pause(
  retries: number,
  atLeastMs = 0,
  signal?: AbortSignal,
  maxMs = 5_000,
): Promise<void> {
  const ms = backoffMs({ baseMs: 100, maxMs }, retries) * (0.5 + Math.random() / 2);
  return within(atLeastMs + ms, signal);
}
