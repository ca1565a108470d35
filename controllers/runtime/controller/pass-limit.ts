// Enforces the timeout of a pass by aborting its signal, which every call to the API server
// honours. Code that ignores the signal cannot be stopped, but must not block other objects, so its
// worker is released after a grace period. Its key stays taken until it really ends, so that an
// object never has two passes at once. The aborted signal blocks all of its writes.

import type { Timers } from "../base/timers.ts";

/** The time limits of a reconcile pass. */
export interface PassLimit {
  readonly timers: Timers;
  readonly timeoutMs: number;
  /** The time between aborting the signal and reporting the pass as stuck. */
  readonly graceMs: number;
  /** Aborts the pass before its timeout. */
  readonly abort: AbortSignal;
  /** Called once if the pass times out. */
  readonly onTimeout: () => void;
}

/**
 * Resolves with `ended` when `work` settles, or `stuck` if it ignores its signal. Never rejects.
 * `interrupt` aborts the signal before the timeout.
 */
export function runPass(
  work: (signal: AbortSignal, interrupt: () => void) => Promise<void>,
  limit: PassLimit,
): Promise<"ended" | "stuck"> {
  const { timers, abort } = limit;
  const own = new AbortController();
  return new Promise((resolve) => {
    let cancelGrace = (): void => undefined;
    const end = (): void => {
      if (own.signal.aborted) return;
      own.abort();
      cancelGrace = timers.schedule(limit.graceMs, () => finish("stuck"));
    };
    const cancelTimeout = timers.schedule(limit.timeoutMs, () => {
      limit.onTimeout();
      end();
    });
    const finish = (how: "ended" | "stuck"): void => {
      cancelTimeout();
      cancelGrace();
      abort.removeEventListener("abort", end);
      resolve(how);
    };
    abort.addEventListener("abort", end, { once: true });
    if (abort.aborted) end();
    const ended = (): void => finish("ended");
    work(own.signal, end).then(ended, ended);
  });
}
