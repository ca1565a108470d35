// The memory of FUSE requests, shared by all volumes of a node. A payload that was handed to a
// device is never written to again, so it stays valid while a socket or a retry refers to it.
import { REQUEST_BYTES_MAX, TRANSFER_BYTES_MAX } from "#workloads/core/rawstor/fuse/index.ts";

const SHARED_BYTES = 128 << 20;
/** What a volume may always use, so that stalled volumes do not stall the others. */
const OWN_BYTES = 2 << 20;

/** Bounds the payloads of running requests to `sharedBytes` plus 3 MiB for each volume. */
export class RequestMemory {
  readonly #sharedBytes: number;
  #heldBytes = 0;
  #readBuffer: Buffer | undefined;

  constructor(sharedBytes: number = SHARED_BYTES) {
    this.#sharedBytes = sharedBytes;
  }

  /** Takes the next request. The request after it overwrites whatever was not kept. */
  get readBuffer(): Buffer {
    return (this.#readBuffer ??= Buffer.allocUnsafeSlow(REQUEST_BYTES_MAX));
  }

  /** The bytes of `payload`, a part of the read buffer, in memory that is never used again. */
  keep(payload: Uint8Array): Uint8Array {
    if (payload.byteLength < TRANSFER_BYTES_MAX) return new Uint8Array(payload);
    // The payload fills the buffer, so a new buffer costs less than a copy.
    this.#readBuffer = undefined;
    return payload;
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
