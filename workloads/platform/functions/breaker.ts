// Keeps calls away from an endpoint that cannot be reached, and lets one through now and then to
// see whether it is back. What a function answers, a failure of its own too, shows that it is
// there.
import CircuitBreaker from "opossum";

import { GrpcFailure, status } from "../grpc/index.ts";

/** When it opens, and for how long. */
export interface BreakerSettings {
  /** Calls within the window before it judges. */
  readonly callsMin: number;
  readonly windowMs: number;
  /** Share of them that were not answered, in percent. */
  readonly failedPercent: number;
  /** Until the next call is let through. */
  readonly openMs: number;
}

/** Half of at least 20 calls in 10 s; for a second. */
export const BREAKER_SETTINGS: BreakerSettings = {
  callsMin: 20,
  windowMs: 10_000,
  failedPercent: 50,
  openMs: 1_000,
};

type Start = () => Promise<Uint8Array>;

/** One endpoint. */
export class Breaker {
  readonly #circuit: CircuitBreaker<[Start], Uint8Array>;

  constructor(settings: BreakerSettings) {
    this.#circuit = new CircuitBreaker((start: Start) => start(), {
      timeout: false,
      volumeThreshold: settings.callsMin,
      rollingCountTimeout: settings.windowMs,
      errorThresholdPercentage: settings.failedPercent,
      resetTimeout: settings.openMs,
      rollingPercentilesEnabled: false,
      enableSnapshots: false,
      errorFilter: (cause: unknown) => !isAway(cause),
    });
  }

  /** False while calls are kept away. */
  get isClosed(): boolean {
    return !this.#circuit.opened;
  }

  /** Starts the call, or rejects with what {@link isKeptAway} knows. */
  run(start: Start): Promise<Uint8Array> {
    return this.#circuit.fire(start);
  }

  close(): void {
    this.#circuit.shutdown();
  }
}

/** Whether the call was never started. */
export function isKeptAway(cause: unknown): boolean {
  return CircuitBreaker.isOurError(cause as Error);
}

/** A deadline says as much about the caller as about the function. */
function isAway(cause: unknown): boolean {
  return cause instanceof GrpcFailure && cause.status === status.UNAVAILABLE;
}
