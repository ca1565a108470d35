// The context that all parts of the object store share: its ports and its tuning. This file also
// holds their common helpers, such as the translation of a port's failure into a StoreError.

import { PlatformError } from "#api/base/index.ts";
import type { Clock, Logger, Rng, Scheduler } from "#api/base/index.ts";
import { LayoutError, SEGMENT_SIZES, STORE, STORE_KEY } from "#workloads/core/s3/layout/entries.ts";
import type { SegmentSizes } from "#workloads/core/s3/layout/entries.ts";

import { type Index, IndexError } from "../index/port.ts";
import { MAX_CHUNK_BYTES, SegmentError, type Segments } from "../segments/port.ts";
import { StoreError } from "./object-store.ts";

/** Sizes and intervals. Only tests and the simulation change them. */
export interface StoreTuning {
  readonly chunkBytes: number;
  /** Chunks that one request writes or reads ahead at a time. It bounds the request's memory. */
  readonly chunksInFlight: number;
  /** A longer list of chunks is stored in a part entry, so that listings stay small. */
  readonly inlineChunks: number;
  /** The minimum size of every part of a completed upload except the last. */
  readonly partBytesMin: number;
  readonly segmentSizes: SegmentSizes;
  /** The number of empty segments that a gateway keeps while the disks have room, at least 1. */
  readonly spares: number;
  /**
   * A segment is written for this long at most, so that an idle store also frees the space of its
   * garbage.
   */
  readonly segmentAgeMs: number;
  /** How long uploads may delay the sealing of a segment that is no longer used. */
  readonly placementTimeoutMs: number;
  /** After a failed creation of a segment, writes that need one fail for this long. */
  readonly createRetryMs: number;
  /** After such a failure, spares are replenished again after this long. */
  readonly refillRetryMs: number;
  /** How long the disks may take to offer the room of a released spare. */
  readonly roomWaitMs: number;
  readonly heartbeatMs: number;
  /** How long a key, a bucket's settings and its usage are cached. */
  readonly lookupTtlMs: number;
  /**
   * The maximum number of commits that a gateway has in flight. Further writes wait and then share
   * a commit.
   */
  readonly lanes: number;
  /** A bucket with a quota and at most this many entries is counted by the gateway itself. */
  readonly recountEntries: number;
}

/** The tuning of a real store. */
export const STORE_TUNING: StoreTuning = {
  chunkBytes: MAX_CHUNK_BYTES,
  chunksInFlight: 4,
  inlineChunks: 16,
  partBytesMin: 5 * 2 ** 20,
  segmentSizes: SEGMENT_SIZES,
  spares: 2,
  segmentAgeMs: 24 * 3_600_000,
  placementTimeoutMs: 3_600_000,
  createRetryMs: 5000,
  refillRetryMs: 60_000,
  roomWaitMs: 60_000,
  heartbeatMs: 10_000,
  lookupTtlMs: 2000,
  lanes: 4,
  recountEntries: 10_000,
};

/** The ports, the tuning and a few helper functions that all parts of the store share. */
export interface Context {
  readonly index: Index;
  readonly segments: Segments;
  /** The prefix of every segment's name. */
  readonly segmentPrefix: string;
  readonly log: Logger;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly scheduler: Scheduler;
  readonly tuning: StoreTuning;
}

/** An even number of random hexadecimal digits. */
export function randomHex(rng: Rng, digits: number): string {
  return Buffer.from(rng.bytes(digits / 2)).toString("hex");
}

/** Whether two values of the index are the same, or both absent. */
export function isSameValue(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a === b || (a !== undefined && b !== undefined && Buffer.compare(a, b) === 0);
}

/** The value of the store's marker. Throws UNINITIALIZED without it, and refuses a newer format. */
export async function readMarker(index: Index): Promise<Uint8Array> {
  const marker = await index.get(STORE_KEY);
  if (marker === undefined) {
    throw new StoreError("UNINITIALIZED", "the index is empty; initialize or restore it");
  }
  STORE.decode(marker);
  return marker;
}

/** The failure of a call whose conditions have failed repeatedly because of other writers. */
export function contended(what: string): StoreError {
  return new StoreError("UNAVAILABLE", `${what} changed too often during the request; try again`);
}

/**
 * Converts a failure of the index or the segments to a StoreError. Other errors, such as a body's,
 * are returned unchanged.
 */
export function failureOf(cause: unknown): unknown {
  if (cause instanceof IndexError) {
    const code = cause.code === "INVALID" ? "UNAVAILABLE" : cause.code;
    return new StoreError(code, cause.message, cause);
  }
  if (cause instanceof LayoutError) return new StoreError("DAMAGED", cause.message, cause);
  if (!(cause instanceof SegmentError)) return cause;
  if (cause.code === "NO_SPACE") return new StoreError("FULL", cause.message, cause);
  const isLost = cause.code === "DAMAGED" || cause.code === "NOT_FOUND" || cause.code === "KEY";
  return new StoreError(isLost ? "DAMAGED" : "UNAVAILABLE", cause.message, cause);
}

/** Wraps a promise so that its error is translated by {@link failureOf}. */
export function translated<T>(promise: Promise<T>): Promise<T> {
  return promise.catch((cause: unknown) => {
    throw failureOf(cause);
  });
}

/** Awaits background work that is retried later. Logs a failure, but rethrows a bug. */
export async function logged(log: Logger, message: string, work: Promise<unknown>): Promise<void> {
  try {
    await work;
  } catch (cause: unknown) {
    if (!(cause instanceof PlatformError)) throw cause;
    if (cause.code !== "UNINITIALIZED") log.warn(message, { error: cause.message });
  }
}

/** Marks a promise as handled, so that it may fail long before it is awaited, if it ever is. */
export function awaitedLater<T>(promise: Promise<T>): Promise<T> {
  void Promise.allSettled([promise]);
  return promise;
}
