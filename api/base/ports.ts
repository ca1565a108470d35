// The ports through which pure code reaches time, randomness and logging. The real implementations
// are in controllers/runtime and workloads/platform, and the simulated ones in test.

/** Wall clock and monotonic clock, both in milliseconds. */
export interface Clock {
  /** Milliseconds since the Unix epoch; may jump. */
  nowMs(): number;
  /** Monotonic milliseconds with an arbitrary origin; never goes back. */
  monotonicMs(): number;
}

/** One-shot timers. Components that need more, such as intervals, extend this port. */
export interface Scheduler {
  /** Calls `run` once after `delayMs`, unless cancelled; never before this call has returned. */
  readonly schedule: (delayMs: number, run: () => void) => CancelTimer;
}

/** Cancels a timer. It is idempotent, and has no effect once a one-shot timer has run. */
export type CancelTimer = () => void;

/** Source of randomness. */
export interface Rng {
  /** Uniform in [0, 1). */
  next(): number;
  /** `count` random bytes, owned by the caller. */
  bytes(count: number): Uint8Array;
}

/** XXH3 64-bit, seed 0, default secret, over exactly these bytes. */
export type Hasher = (data: Uint8Array) => bigint;

/** Structured log. Fields are plain data; never secrets. */
export interface Logger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /** A logger that adds these fields to every line. */
  child(fields: LogFields): Logger;
}

/** Plain data that goes with a log line; never secrets. */
export type LogFields = Readonly<Record<string, unknown>>;
