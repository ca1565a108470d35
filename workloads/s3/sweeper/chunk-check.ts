// Decides for one scrub whether chunks can be read. It reads only those that are in doubt.
import type { S3DamagedObject } from "#api/rawstor/v1alpha1/index.ts";
import type { Chunk } from "#workloads/core/s3/layout/entries.ts";

import type { SegmentFault, SegmentInfo, Segments } from "../segments/port.ts";
import { SegmentError } from "../segments/port.ts";

/** Why a chunk cannot be read. */
export type Cause = S3DamagedObject["cause"];

/** Each such read may wait for a timeout, so after this many a segment is not asked again. */
const UNANSWERED_READS_MAX = 8;

/** The state of the segments during one scrub. */
export class ChunkCheck {
  /** False once a read was not answered, which may be over without any change of the faults. */
  isConclusive = true;
  readonly #segments: Segments;
  /** By name. A segment that was not listed is new or missing, and its first read adds it. */
  readonly #faults: Map<string, SegmentFault | "Missing">;
  /** The reads of each segment that were not answered since the last that succeeded. */
  readonly #unanswered = new Map<string, number>();

  constructor(segments: Segments, listed: readonly SegmentInfo[]) {
    this.#segments = segments;
    this.#faults = new Map(listed.map(({ name, fault }) => [name, fault ?? []]));
  }

  /** The cause for the first unreadable chunk. Throws KEY, which is a fault of this gateway. */
  async causeOf(chunks: readonly Chunk[]): Promise<Cause | undefined> {
    for (const chunk of chunks) {
      const fault = this.#faults.get(chunk.segment.name);
      if (typeof fault === "string") return fault;
      const isSuspect = fault?.some(
        ({ offset, lengthBytes }) =>
          offset < chunk.offset + chunk.storedBytes && chunk.offset < offset + lengthBytes,
      );
      const cause = isSuspect === false ? undefined : await this.#read(chunk);
      if (cause !== undefined) return cause;
    }
    return undefined;
  }

  async #read(chunk: Chunk): Promise<Cause | undefined> {
    const { name } = chunk.segment;
    if ((this.#unanswered.get(name) ?? 0) >= UNANSWERED_READS_MAX) return "Unavailable";
    try {
      await this.#segments.read(chunk.segment, chunk);
    } catch (cause: unknown) {
      if (!(cause instanceof SegmentError) || cause.code === "KEY") throw cause;
      if (cause.code === "DAMAGED") return "Corrupt";
      if (cause.code === "NOT_FOUND") {
        this.#faults.set(name, "Missing");
        return "Missing";
      }
      this.isConclusive = false;
      this.#unanswered.set(name, (this.#unanswered.get(name) ?? 0) + 1);
      return "Unavailable";
    }
    this.#unanswered.delete(name);
    if (!this.#faults.has(name)) this.#faults.set(name, []);
    return undefined;
  }
}
