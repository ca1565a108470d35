import { setFlagsFromString } from "node:v8";

/**
 * Makes V8 allocate all objects in the young generation. For processes that serve calls.
 *
 * After calls have queued for a moment, V8 takes their objects for long-lived, and allocates later
 * ones in the old generation. These keep the rest of each finished call alive, so that every
 * scavenge takes about ten times as long.
 */
export function disablePretenuring(): void {
  setFlagsFromString("--no-allocation-site-pretenuring");
}
