// Progress lines for long operations that print nothing themselves.
import type { Say } from "./run.ts";

/** Time between two progress lines. */
export const PROGRESS_INTERVAL_MS = 15_000;

/** Runs `body` and prints `WHAT: N s` at every interval until it settles. */
export async function withProgress<T>(say: Say, what: string, body: () => Promise<T>): Promise<T> {
  const startedAtMs = performance.now();
  const timer = setInterval(() => {
    say(`${what}: ${Math.round((performance.now() - startedAtMs) / 1000)} s`);
  }, PROGRESS_INTERVAL_MS);
  try {
    return await body();
  } finally {
    clearInterval(timer);
  }
}
