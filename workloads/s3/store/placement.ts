// How uploads and compaction put chunks into this gateway's open segments.
import type { Chunk } from "#workloads/core/s3/layout/entries.ts";
import type { IndexCondition } from "../index/port.ts";

/** What a segment is written for. */
export type Purpose = "upload" | "compaction";

/**
 * The chunks of one commit or of a few. The segments that hold them are not sealed by this gateway
 * until `end` is called or the placement times out.
 */
export interface Placement {
  /** Stores 1 byte to 1 MiB durably. Calls may overlap. Throws StoreError: FULL or UNAVAILABLE. */
  append(bytes: Uint8Array): Promise<Chunk>;
  /**
   * Conditions that the segments of these appended chunks are open. The commit must include them.
   */
  conditions(chunks: readonly Chunk[]): IndexCondition[];
  /**
   * Reports the key of a commit's failed condition. If it is one of `conditions`, the result is
   * true and that segment is not used again.
   */
  failed(key: string): boolean;
  /** Must be called once the commit has ended or is given up. Idempotent. */
  end(): void;
}

/** The open segments of a gateway. */
export interface Placements {
  /** The id in this gateway's heartbeat; undefined until the first. It changes if that is lost. */
  readonly gatewayId: string | undefined;
  /** Compaction has segments of its own, and only it may take the last spare of a full store. */
  begin(purpose: Purpose): Placement;
  /** Stops using the segments that hold chunks, and seals those that no placement holds. */
  rotate(): Promise<void>;
}
