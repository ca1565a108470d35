// The place of one RawstorMap in a volume that is spread over several maps.

import type { Int32, Int64 } from "../../meta/index.ts";

/** One stripe of a volume. Chunk i of the volume lies in stripe i modulo count. */
export interface MapStripe {
  /**
   * Id of the volume, which is also the name of the map of stripe 0.
   *
   * @minLength 1
   * @maxLength 36
   */
  readonly volumeId: string;
  /**
   * Number of this stripe, from 0.
   *
   * @maximum 31
   */
  readonly index: Int32;
  /**
   * Number of stripes of the volume.
   *
   * @minimum 2
   * @maximum 32
   */
  readonly count: Int32;
  /**
   * Size of a chunk.
   *
   * @minimum 4096
   */
  readonly chunkBytes: Int64;
}
