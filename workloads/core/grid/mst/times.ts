// Clocks and times of a member of an Mst group.

/** Wall clock and monotonic clock. */
export interface Now {
  readonly wallMs: number;
  readonly monotonicMs: number;
}

/** The configurable timeouts and intervals of a replica. */
export interface MstTimes {
  /** A pull without a reply for this long has failed. */
  readonly pullTimeoutMs: number;
  /** The cut moves in steps of at least this much, because every step costs a purge. */
  readonly cutStepMs: number;
}

/** Defaults: links answer within seconds; tombstones may wait a minute. */
export const MST_TIMES: MstTimes = { pullTimeoutMs: 10_000, cutStepMs: 60_000 };
