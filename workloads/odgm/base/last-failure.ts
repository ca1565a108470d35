/** Why the latest failed attempt of a call or event has failed. */
export interface LastFailure {
  /** The error in the form "CODE: message". */
  readonly why: string;
  /** Epoch milliseconds; 0 if unknown. */
  readonly atMs: number;
}

const WHY_BYTES_MAX = 1_024;

/** Keeps a copy of the start of the text. A slice would keep all of it in memory. */
export function lastFailureOf(why: string, atMs: number): LastFailure {
  return { why: Buffer.from(why).toString("utf8", 0, WHY_BYTES_MAX), atMs };
}
