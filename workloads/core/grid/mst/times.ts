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
  /** The cut advances by at least this much at a time, because every advance costs a purge. */
  readonly cutStepMs: number;
}

/**
 * The default times. Links answer within seconds, and tombstones can wait a minute for their purge.
 */
export const MST_TIMES: MstTimes = { pullTimeoutMs: 10_000, cutStepMs: 60_000 };
