// Packs chunks into a device one after the other. Every write is a sync write of whole blocks: a
// flush would report lost writes to only one of several callers, and a write into a block of an
// earlier chunk could tear that chunk.
import { assert } from "#api/base/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { RawstorError } from "../errors.ts";
import { alignedBytes, type ChunkCodec, type StoredChunk } from "./chunk-codec.ts";
import { encodeSliceTable } from "./slice-table.ts";

/** An empty range of bytes with one writer. */
export interface AppendDevice {
  readonly sizeBytes: number;
  /** True once no write can succeed any more. */
  hasFailed(): boolean;
  /** Writes the blocks. They are durable when the promise resolves. */
  write(offset: number, blocks: Uint8Array): Promise<void>;
  close(): Promise<void>;
}

/** How chunks are laid out on the device. */
export interface Framing {
  /** The offset of the first chunk. */
  readonly startBytes: number;
  /** What `blocksOf` adds to each chunk besides padding. */
  readonly headerBytes: number;
  blocksOf(stored: Uint8Array, place: StoredChunk): Uint8Array;
}

const BARE: Framing = { startBytes: 0, headerBytes: 0, blocksOf: padded };

/** The writer of an immutable volume. Appends may run concurrently. */
export class Appender {
  readonly #device: AppendDevice;
  readonly #codec: ChunkCodec;
  readonly #framing: Framing;
  readonly #running = new Set<Promise<unknown>>();
  /** The end of the last chunk that has an offset. */
  #tailBytes: number;
  /**
   * An upper bound of the bytes that the chunks which are still being encoded will add to
   * `#tailBytes`.
   */
  #promisedBytes = 0;
  /** Whether an append has failed. The first failure sets it, and it is never reset. */
  #hasFailed = false;
  #closing: Promise<void> | undefined;

  constructor(device: AppendDevice, codec: ChunkCodec, framing = BARE) {
    this.#device = device;
    this.#codec = codec;
    this.#framing = framing;
    this.#tailBytes = framing.startBytes;
  }

  protected get hasFailed(): boolean {
    return this.#hasFailed;
  }

  get sizeBytes(): number {
    return this.#device.sizeBytes;
  }

  /** Space that appends have taken or may still take. */
  get usedBytes(): number {
    return this.#tailBytes + this.#promisedBytes;
  }

  /** Whether a chunk of this length fits now. Always false after a failure or `close`. */
  roomFor(bytes: number): boolean {
    const isOver = this.#hasFailed || this.#closing !== undefined || this.#device.hasFailed();
    return !isOver && this.#fits(bytes);
  }

  /**
   * Stores a chunk durably; it must not change until the call has settled. Rejects with
   * RAWSTOR_CLOSED, RAWSTOR_NO_SPACE, or as the device does. With `sliceTable`, a large chunk is
   * followed by a table for reads of ranges, unless only the chunk fits.
   */
  async append(chunk: Uint8Array, { sliceTable = false } = {}): Promise<StoredChunk> {
    assert(chunk.byteLength > 0, "a chunk is not empty");
    assert(!sliceTable || this.#framing.headerBytes === 0, "a framed chunk has no slice table");
    if (this.#closing !== undefined) {
      throw new RawstorError("RAWSTOR_CLOSED", "the writer is closed");
    }
    if (!this.#fits(chunk.byteLength)) {
      throw new RawstorError("RAWSTOR_NO_SPACE", `no room for ${String(chunk.byteLength)} bytes`);
    }
    const storing = this.#store(chunk, sliceTable);
    this.#running.add(storing);
    try {
      return await storing;
    } catch (cause: unknown) {
      this.#hasFailed = true;
      throw cause;
    } finally {
      this.#running.delete(storing);
    }
  }

  /** Waits for running appends and closes the device. Idempotent. */
  close(): Promise<void> {
    return (this.#closing ??= Promise.allSettled(this.#running).then(() => this.#device.close()));
  }

  #spaceFor(bytes: number): number {
    return this.#codec.spaceFor(this.#framing.headerBytes + bytes);
  }

  #fits(bytes: number): boolean {
    return this.usedBytes + this.#spaceFor(bytes) <= this.sizeBytes;
  }

  async #store(chunk: Uint8Array, wantsTable: boolean): Promise<StoredChunk> {
    const bytes = chunk.byteLength;
    this.#promisedBytes += this.#spaceFor(bytes);
    const { stored, encoding } = await this.#codec.encode(chunk);
    const form = { storedBytes: stored.byteLength, bytes, hash: xxh3(stored), encoding };
    const table = wantsTable ? await encodeSliceTable(this.#codec, stored, form) : undefined;
    this.#promisedBytes -= this.#spaceFor(bytes);
    const bothBytes = alignedBytes(stored.byteLength + (table?.byteLength ?? 0));
    const hasTable = table !== undefined && this.usedBytes + bothBytes <= this.sizeBytes;
    const offset = this.#tailBytes;
    const place = { ...form, offset, tableBytes: hasTable ? table.byteLength : undefined };
    const blocks = hasTable
      ? Buffer.concat([stored, table], bothBytes)
      : this.#framing.blocksOf(stored, place);
    this.#tailBytes += blocks.byteLength;
    await this.#device.write(offset, blocks);
    return place;
  }
}

function padded(stored: Uint8Array): Uint8Array {
  const lengthBytes = alignedBytes(stored.byteLength);
  return lengthBytes === stored.byteLength ? stored : Buffer.concat([stored], lengthBytes);
}
