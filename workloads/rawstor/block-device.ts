// A volume as its user sees it: a range of bytes that is read, written, flushed and discarded. The
// interface hides whether one target or copies on several targets serve it, so the CSI driver, an
// NBD export and tests accept either.
import type { BlockRequest } from "#workloads/core/rawstor/ost/index.ts";

/**
 * An open volume. Any number of calls may run concurrently. Calls with overlapping ranges take
 * effect in any order, unless the first had returned before the second began.
 *
 * A call waits as long as the device's options allow, and rejects with RawstorError:
 * RAWSTOR_NO_SPACE beyond the end or on full targets, and RAWSTOR_CLOSED after {@link close}. Any
 * other code means that the range cannot be relied on now. All possible retries have been made.
 */
export interface BlockDevice {
  /** The size, a multiple of 512. It changes only in {@link resized}. */
  readonly sizeBytes: number;

  /**
   * Reads exactly `lengthBytes` bytes from `offset`. They come from the last completed write or
   * from one that is still running, and are zeros where nothing was written. The caller owns the
   * result.
   */
  read(offset: number, lengthBytes: number): Promise<Uint8Array>;

  /**
   * Writes all of `data`, which must not change until this returns. Every read from then on sees
   * it; it is durable after the next {@link flush} or, with `sync`, when this returns. A write that
   * fails leaves old or new bytes, in any mixture of blocks of 4 KiB.
   */
  write(offset: number, data: Uint8Array, options?: { readonly sync?: boolean }): Promise<void>;

  /**
   * Makes all writes that returned before this call durable, even across a power failure. If it
   * cannot, it rejects once, and the user must treat all writes since the last good flush as lost.
   */
  flush(): Promise<void>;

  /**
   * Makes the range read as zeros and frees its space. This becomes durable like a write without
   * `sync`. Blocks of 4 KiB that the range covers only in part are written as zeros.
   */
  discard(offset: number, lengthBytes: number): Promise<void>;

  /**
   * The callback form of the four methods above, with the same guarantees and errors. Callers use
   * `submitTo`, which also serves a device without it.
   */
  submit?(request: BlockRequest): void;

  /**
   * Asks for the size again, waits for growth that is under way, and returns it; it never shrinks.
   */
  resized(): Promise<number>;

  /**
   * Waits for calls in flight, then releases the volume. Calls that still wait after ten seconds
   * are rejected. Unflushed writes may be lost. A second call does nothing.
   */
  close(): Promise<void>;
}

/** Whether a device answers its calls. */
export type DeviceHealth =
  | { readonly kind: "serving" }
  /** The oldest call has waited `forMs`, which is at least a second. */
  | { readonly kind: "waiting"; readonly forMs: number; readonly reason: string }
  /**
   * This state lasts until the volume is opened again, and is set before the first call fails
   * because of it. After RAWSTOR_FENCED every call fails. After RAWSTOR_IN_DOUBT one flush fails
   * and the device then serves again, but caches above it are wrong: a file system must be mounted
   * again.
   */
  | {
      readonly kind: "failed";
      readonly code: "RAWSTOR_FENCED" | "RAWSTOR_IN_DOUBT";
      readonly reason: string;
    };

/** A block device on targets, which can be unavailable for any length of time. */
export interface RemoteDevice extends BlockDevice {
  /** Computed on each access, without I/O. */
  readonly health: DeviceHealth;

  /**
   * Rejects waiting and later calls with RAWSTOR_CLOSED and drops the connections to the targets.
   * {@link BlockDevice.close} must still be called.
   */
  abort(): void;
}
