// The memory of FUSE requests, shared by all volumes of a node. The payload of a failed write is
// never written to again, so it stays valid while a socket or a retry refers to it.
import type { RequestBuffer } from "#workloads/core/rawstor/fuse/index.ts";
import { REQUEST_BYTES_MAX, TRANSFER_BYTES_MAX } from "#workloads/core/rawstor/fuse/index.ts";
import { payloads } from "#workloads/rawstor/index.ts";

const SHARED_BYTES = 128 << 20;
/** The memory that a volume may always use, so that stalled volumes do not stall the others. */
const OWN_BYTES = 2 << 20;

/** Bounds the payloads of running requests to `sharedBytes` plus 3 MiB for each volume. */
export class RequestMemory {
  readonly #sharedBytes: number;
  #heldBytes = 0;
  #readBuffer: RequestBuffer | undefined;

  constructor(sharedBytes: number = SHARED_BYTES) {
    this.#sharedBytes = sharedBytes;
  }

  /**
   * The buffer for the next request. The request after it overwrites all data that was not kept.
   */
  get readBuffer(): RequestBuffer {
    if (this.#readBuffer !== undefined) return this.#readBuffer;
    const { buffer, byteOffset } = payloads.take(REQUEST_BYTES_MAX);
    // A plain array, because `subarray` of a Buffer is slower.
    const bytes = new Uint8Array(buffer, byteOffset, REQUEST_BYTES_MAX);
    this.#readBuffer = { bytes, view: new DataView(buffer, byteOffset, REQUEST_BYTES_MAX) };
    return this.#readBuffer;
  }

  /** Returns the bytes of `payload`, a part of the read buffer, unchanged until {@link reuse}. */
  keep(payload: Uint8Array): Uint8Array {
    if (payload.byteLength < TRANSFER_BYTES_MAX) {
      const copy = payloads.take(payload.byteLength);
      copy.set(payload);
      return copy;
    }
    // The payload fills the buffer, so another buffer costs less than a copy.
    this.#readBuffer = undefined;
    return payload;
  }

  /** Frees the payload of a write that has succeeded, or of a read that the kernel has got. */
  reuse(payload: Uint8Array): void {
    payloads.give(payload);
  }

  /** Whether a volume whose running requests hold `ownBytes` may take another one. */
  hasRoom(ownBytes: number): boolean {
    return ownBytes < OWN_BYTES || this.#heldBytes < this.#sharedBytes;
  }

  /** Counts the payload of a request that begins. */
  hold(bytes: number): void {
    this.#heldBytes += bytes;
  }

  /** Ends a {@link hold}. */
  release(bytes: number): void {
    this.#heldBytes -= bytes;
  }
}
