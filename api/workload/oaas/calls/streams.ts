// The limits of the streams of calls, and the meaning of a reset, which clients share.

/** The largest value of one `emit`, as JSON in bytes. */
export const CHUNK_BYTES_MAX = 64 * 1024;
/** The bytes of chunks that a runner and a data pod keep for one call, and a data pod for all. */
export const STREAM_BYTES_MAX = { call: 1024 * 1024, pod: 64 * 1024 * 1024 } as const;
/** A data pod answers a poll for chunks after this time at the latest. */
export const STREAM_POLL_MS = 20_000;

/** The data of a `reset` event: the last `count` chunks of this step are withdrawn. */
export interface Reset {
  /** Empty for the chunks outside of steps. */
  readonly step: string;
  readonly count: number;
}

/** The chunks that remain after a reset. */
export function afterReset<Chunk extends Pick<Reset, "step">>(
  chunks: readonly Chunk[],
  { step, count }: Reset,
): Chunk[] {
  let kept = chunks.filter((chunk) => chunk.step === step).length - count;
  return chunks.filter((chunk) => chunk.step !== step || (kept -= 1) >= 0);
}
