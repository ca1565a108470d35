import { setFlagsFromString } from "node:v8";

/**
 * Sets the flags of V8 for a process that serves calls.
 *
 * - All objects are allocated in the young generation. After calls have queued for a moment, V8
 *   would take their objects for long-lived, and allocate later ones in the old generation. These
 *   keep the rest of each finished call alive, so that every scavenge takes ten times as long.
 * - Functions are optimized sooner. V8 waits until a function has run all its code 3,000 times, but
 *   many run once per batch, or skip most of their branches. A new pod would be slow for minutes.
 * - An idle process returns its memory after a minute, not after eight seconds. That collection
 *   also discards optimized code, so each burst of calls would begin with seconds of compiling.
 */
export function tuneEngineForCalls(): void {
  setFlagsFromString("--no-allocation-site-pretenuring");
  setFlagsFromString("--invocation-count-for-turbofan=400");
  setFlagsFromString("--memory-reducer-delay-ms=60000");
}
