import { createHash } from "node:crypto";
import { setImmediate as nextTurn } from "node:timers/promises";

import { assert, type Clock, type Scheduler } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { type BucketSettings, PREFIX, SEGMENT } from "#workloads/core/s3/layout/entries.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { MemoryIndex } from "../../testing/memory-index.ts";
import { MemoryDisks, MemorySegments } from "../../testing/memory-segments.ts";
import { isRefusal, openStore } from "../index.ts";
import type { Body, Bucket, ObjectInfo, Refusal, Store, StoreTuning } from "../index.ts";
import type { WriteConditions } from "../object-store.ts";

/** The size of a chunk in bytes. */
export const CHUNK = 4096;
/** The size of a segment in bytes. */
export const SEGMENT_BYTES = 8 * CHUNK;

const TUNING: Partial<StoreTuning> = {
  chunkBytes: CHUNK,
  inlineChunks: 3,
  partBytesMin: CHUNK,
  segmentSizes: {
    minBytes: SEGMENT_BYTES,
    maxBytes: SEGMENT_BYTES,
    shortBytes: 2 * CHUNK,
    unitBytes: CHUNK,
  },
};

/** A store with its own access to the disks. */
export interface Gateway extends Store {
  readonly segments: MemorySegments;
}

/**
 * Gateways over one index and one set of disks in memory, on a clock that the test moves. Chunks
 * have 4 KiB and segments eight of them, so small bodies reach every boundary.
 */
export class Site implements Clock, Scheduler {
  readonly index = new MemoryIndex();
  readonly disks = new MemoryDisks();
  readonly #timers = new Set<{ readonly atMs: number; readonly run: () => void }>();
  #elapsedMs = 0;
  #gateways = 0;

  nowMs = (): number => 1_800_000_000_000 + this.#elapsedMs;
  monotonicMs = (): number => this.#elapsedMs;

  schedule = (delayMs: number, run: () => void): (() => void) => {
    const timer = { atMs: this.#elapsedMs + delayMs, run };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  };

  /** Runs the timers of this span in order, and after each all work that needs no time. */
  async pass(spanMs = 0): Promise<void> {
    const endMs = this.#elapsedMs + spanMs;
    for (;;) {
      await nextTurn();
      const [timer] = [...this.#timers].sort((a, b) => a.atMs - b.atMs);
      if (timer === undefined || timer.atMs > endMs) break;
      this.#timers.delete(timer);
      this.#elapsedMs = timer.atMs;
      timer.run();
    }
    this.#elapsedMs = endMs;
  }

  /** Starts a gateway. */
  start(tuning: Partial<StoreTuning> = {}): Gateway {
    const segments = new MemorySegments(this.disks);
    const store = openStore({
      index: this.index,
      segments,
      log: silentLogger,
      segmentPrefix: "test",
      clock: this,
      scheduler: this,
      rng: seededRng((this.#gateways += 1)),
      tuning: { ...TUNING, ...tuning },
    });
    return { ...store, segments };
  }

  /** The state of each segment in the index, by name. */
  states(): Map<string, string> {
    const entries = this.index.entries(PREFIX.segment);
    return new Map(
      entries.map(({ key, value }) => [
        key.slice(PREFIX.segment.length),
        SEGMENT.decode(value).state,
      ]),
    );
  }
}

/** An initialized store with one gateway, its spares and the bucket "pictures". */
export async function startSite(
  tuning: Partial<StoreTuning> = {},
  settings: Partial<BucketSettings> = {},
): Promise<{ site: Site; gateway: Gateway; bucket: Bucket }> {
  const site = new Site();
  const gateway = site.start(tuning);
  await gateway.admin.initialize();
  await gateway.admin.putBucket("pictures", { owner: "shop", cors: [], ...settings });
  const bucket = await gateway.objects.getBucket("pictures");
  assert(bucket !== undefined, "the bucket exists");
  await site.pass();
  return { site, gateway, bucket };
}

/** Text of this length in which no two chunks are alike. */
export function textOf(length: number, seed = 1): string {
  return Buffer.from(seededRng(seed).bytes(length)).toString("base64").slice(0, length);
}

/** The ETag that {@link bodyOf} reports. */
export function etagOf(text: string): string {
  return createHash("md5").update(text).digest("hex");
}

/** A body in pieces that do not line up with chunks. It ends after `beforeEnd` has resolved. */
export function bodyOf(text: string, beforeEnd?: () => unknown): Body {
  async function* pieces(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < text.length; at += 3000) yield Buffer.from(text.slice(at, at + 3000));
    await beforeEnd?.();
  }
  return { bytes: pieces(), digests: () => ({ etag: etagOf(text) }) };
}

/** Puts an object without headers. */
export function put(
  { objects }: Store,
  bucket: Bucket,
  key: string,
  body: string | Body,
  conditions?: WriteConditions,
): Promise<ObjectInfo | Refusal> {
  const given = typeof body === "string" ? bodyOf(body) : body;
  return objects.put(bucket, key, given, { headers: [], conditions });
}

/** Collects all of the bytes and returns them as text. */
export async function collect(bytes: AsyncIterable<Uint8Array>): Promise<string> {
  return Buffer.concat(await Array.fromAsync(bytes)).toString();
}

/** Reads an object as text. */
export async function get(store: Store, bucket: Bucket, key: string): Promise<string | undefined> {
  const object = await store.objects.open(bucket, key);
  return object === undefined ? undefined : collect(object.read(0, object.info.sizeBytes));
}

/** The result of a call that must not be refused or find nothing. */
export function accepted<Result>(result: Result | Refusal | undefined): Result {
  assert(result !== undefined && !isRefusal(result), `accepted: ${JSON.stringify(result)}`);
  return result;
}

/** The code of a refusal, or "ok". */
export function codeOf(result: unknown): string {
  return isRefusal(result) ? result.refused : "ok";
}
