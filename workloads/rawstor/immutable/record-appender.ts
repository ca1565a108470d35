// Writes a volume of records (record-frame.ts). A frame is written only when all before it are
// durable, so only the last one can be torn, and a reader may take any other gap for damage.
import { assert } from "#api/base/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { RawstorError } from "../errors.ts";
import { Appender, type AppendDevice } from "./appender.ts";
import { CHUNK_ALIGN_BYTES, type ChunkCodec, type StoredChunk } from "./chunk-codec.ts";
import { encodeFrame, FRAME_HEADER_BYTES } from "./record-frame.ts";

/** An appender whose chunks are records. Only one append may run at a time. */
export class RecordAppender extends Appender {
  /** True while `append` runs. */
  #isAppending = false;

  /** Writes the first block, with the codec's key check. Closes the device if that fails. */
  static async open(volumeId: string, device: AppendDevice, codec: ChunkCodec): Promise<Appender> {
    const text = Buffer.from(codec.keyCheck ?? "");
    const bytes = text.byteLength;
    const first = { offset: 0, storedBytes: bytes, bytes, hash: xxh3(text), encoding: 0 };
    const block = encodeFrame(volumeId, first, text);
    assert(block.byteLength === CHUNK_ALIGN_BYTES, "a key check fits into one block");
    try {
      await device.write(0, block);
    } catch (cause: unknown) {
      await device.close();
      throw cause;
    }
    return new RecordAppender(device, codec, {
      startBytes: CHUNK_ALIGN_BYTES,
      headerBytes: FRAME_HEADER_BYTES,
      blocksOf: (stored, place) => encodeFrame(volumeId, place, stored),
    });
  }

  /** Also rejects with RAWSTOR_CLOSED once a write has failed. */
  override async append(record: Uint8Array): Promise<StoredChunk> {
    assert(!this.#isAppending, "records are appended one at a time");
    if (this.hasFailed) throw new RawstorError("RAWSTOR_CLOSED", "an earlier append has failed");
    this.#isAppending = true;
    try {
      return await super.append(record);
    } finally {
      this.#isAppending = false;
    }
  }
}
