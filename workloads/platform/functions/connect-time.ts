// The timeout for connecting to a function. A connection attempt to a pod that has just gone
// neither succeeds nor is refused, and keeps addressing that pod. A new attempt goes to another
// pod.
import { WAITING_SHARE } from "./line.ts";

/** The timeout of an attempt. It doubles with each retry, since the network may be slow. */
export const CONNECT_TIMEOUT = { baseMs: 1_500, maxMs: 20_000 } as const;
/** The upper limit for all attempts of one call together. */
const CONNECTING_MS_MAX = 30_000;

/**
 * How long a call tries to connect before it fails with FUNCTION_UNAVAILABLE. That is before its
 * deadline, unless the deadline is too short for one attempt and so says nothing of the function.
 */
export function connectingMsOf(timeoutMs: number): number {
  return Math.max(CONNECT_TIMEOUT.baseMs, Math.min(timeoutMs * WAITING_SHARE, CONNECTING_MS_MAX));
}
