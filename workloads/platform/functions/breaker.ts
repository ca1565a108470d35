// Rejects calls to a function endpoint while most recent calls could not reach it. Any answer, an
// error of the function included, shows that the endpoint is up.
import { Circuit, type Admission, type Clock } from "#api/base/index.ts";

import { systemClock } from "../clock/index.ts";
import { GrpcFailure, status } from "../grpc/index.ts";
import { crashVerdictOf } from "./blame.ts";

/** When a circuit breaker opens, and for how long. */
export interface BreakerSettings {
  /** The minimum number of calls in the window before the breaker can open. */
  readonly callsMin: number;
  readonly windowMs: number;
  /** The percentage of unanswered calls at which the breaker opens. */
  readonly failedPercent: number;
  /** How long the breaker stays open before it lets the next call through. */
  readonly openMs: number;
}

/** Opens for a second when half of at least 20 calls in 10 s have failed. */
export const BREAKER_SETTINGS: BreakerSettings = {
  callsMin: 20,
  windowMs: 10_000,
  failedPercent: 50,
  openMs: 1_000,
};

/** The window moves in this many steps. */
const BUCKETS = 10;

interface Bucket {
  readonly sinceMs: number;
  calls: number;
  failures: number;
}

/** The circuit breaker of one endpoint. */
export class Breaker {
  readonly #settings: BreakerSettings;
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #circuit: Circuit;
  #window: Bucket[] = [];
  /** When `begin` admitted the latest probe. */
  #probedAtMs = 0;

  constructor(settings: BreakerSettings, clock: Pick<Clock, "monotonicMs"> = systemClock) {
    this.#settings = settings;
    this.#clock = clock;
    this.#circuit = new Circuit(() => settings.openMs);
  }

  /** Admits a call, whose end must be reported to {@link end}, or returns FUNCTION_UNAVAILABLE. */
  begin(): Admission | GrpcFailure {
    const nowMs = this.#clock.monotonicMs();
    // A probe is a user's call. It may run for minutes, or wait for a call of the same function.
    if (nowMs - this.#probedAtMs >= this.#settings.openMs) this.#circuit.release("probe");
    const admission = this.#circuit.admit(nowMs);
    if (admission === "probe") this.#probedAtMs = nowMs;
    if (admission === undefined) {
      const text = "the function could not be reached just now: calls of it are held back";
      return new GrpcFailure(status.UNAVAILABLE, "FUNCTION_UNAVAILABLE", text);
    }
    this.#bucketAt(nowMs).calls += 1;
    return admission;
  }

  /** Counts the result of an admitted call. */
  end(admission: Admission, result: Uint8Array | GrpcFailure): void {
    if (isAway(result)) this.#failed(admission);
    // Any other failure of an older call, such as a cancellation, is no evidence of a recovery.
    else if (admission === "probe" || !(result instanceof GrpcFailure)) this.#answered();
    this.#circuit.release(admission);
  }

  #answered(): void {
    if (this.#circuit.answered()) this.#window = [];
  }

  #failed(admission: Admission): void {
    const nowMs = this.#clock.monotonicMs();
    this.#bucketAt(nowMs).failures += 1;
    const calls = this.#window.reduce((sum, bucket) => sum + bucket.calls, 0);
    const failures = this.#window.reduce((sum, bucket) => sum + bucket.failures, 0);
    const { callsMin, failedPercent } = this.#settings;
    const isTooMany = calls >= callsMin && failures * 100 > calls * failedPercent;
    this.#circuit.failed(admission, isTooMany, nowMs);
  }

  #bucketAt(nowMs: number): Bucket {
    const { windowMs } = this.#settings;
    const last = this.#window.at(-1);
    if (last !== undefined && nowMs - last.sinceMs < windowMs / BUCKETS) return last;
    const bucket = { sinceMs: nowMs, calls: 0, failures: 0 };
    this.#window = [...this.#window.filter(({ sinceMs }) => nowMs - sinceMs < windowMs), bucket];
    return bucket;
  }
}

/**
 * A missed deadline may be the caller's fault as much as the function's. A function that refuses
 * one object until a rollout ends still serves the others, as does one that reports a crash.
 */
function isAway(cause: unknown): boolean {
  const isUnavailable = cause instanceof GrpcFailure && cause.status === status.UNAVAILABLE;
  return isUnavailable && !cause.details.needsRollout && crashVerdictOf(cause) === undefined;
}
