import { ApiError, TransportError } from "./errors.ts";

/** The time without a response that counts as an outage; longer than the lease renewal period. */
const OUTAGE_MS = 3_000;

/**
 * Tracks whether the API server responds, across all requests to one cluster. Listeners that are in
 * a long backoff are notified when the first request of any client succeeds again. If one kind
 * keeps failing while others are served, that is no outage and notifies no listener.
 */
export class Reachability {
  readonly #listeners = new Set<() => void>();
  readonly #monotonicMs: () => number;
  #troubled = false;
  #answeredAtMs: number;

  constructor(monotonicMs: () => number) {
    this.#monotonicMs = monotonicMs;
    this.#answeredAtMs = monotonicMs();
  }

  /** Records a response. 429 and 5xx count as failures. */
  answered(status: number): void {
    if (status >= 500 || status === 429) {
      this.#troubled = true;
      return;
    }
    const nowMs = this.#monotonicMs();
    const isOver = this.#troubled && nowMs - this.#answeredAtMs >= OUTAGE_MS;
    this.#troubled = false;
    this.#answeredAtMs = nowMs;
    if (isOver) for (const listener of [...this.#listeners]) listener();
  }

  /** Records a request without a response. Requests that the caller aborted are ignored. */
  failed(cause: unknown): void {
    if (cause instanceof TransportError && cause.aborted) return;
    this.#troubled = true;
  }

  /** Calls `listener` on the first success after each outage. Returns a function to unsubscribe. */
  onRecovery(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

/** True for transport errors and 5xx without Retry-After, which end when the server recovers. */
export function isOutage(cause: unknown): boolean {
  if (cause instanceof TransportError) return true;
  return cause instanceof ApiError && cause.status >= 500 && cause.retry.kind !== "after";
}
