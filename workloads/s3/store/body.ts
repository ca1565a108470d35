import { type Chunk, segmentKey } from "#workloads/core/s3/layout/entries.ts";

import { awaitedLater, type Context, failureOf, isSameValue } from "./context.ts";
import { STORE_LIMITS, StoreError } from "./object-store.ts";
import type { Body, Bucket, Digests, Refusal } from "./object-store.ts";
import type { Placement } from "./placement.ts";
import { isRefusal, TOO_LARGE } from "./refusals.ts";
import { type Decide, type Decision, transact, type Writing } from "./transaction.ts";

/** A body whose chunks are durable. */
export interface StoredBody {
  readonly chunks: readonly Chunk[];
  readonly sizeBytes: number;
  readonly digests: Digests;
}

/** The callbacks through which a request's body is stored. */
export interface BodyUse<Result> {
  /** The key of the object, unless the body is a part. */
  readonly key?: string;
  /** Returns the size of the object that the body replaces, for the quota. */
  readonly replacedBytes: () => Promise<number>;
  /**
   * Works like the function of `transact`. The conditions on the segments are added to its batch.
   */
  readonly decide: (
    stored: StoredBody,
    failed: string | undefined,
    bucket: Bucket,
  ) => Promise<Decision<Result> | Refusal>;
}

/**
 * Stores the body of a PUT or of a part and commits the entry that refers to it. The body is cut
 * into chunks as it arrives, and only `chunksInFlight` of them are in memory.
 */
export async function storeBody<Result>(
  writing: Writing,
  bucket: Bucket,
  body: Body,
  use: BodyUse<Result>,
): Promise<Result | Refusal> {
  const { context, placements, quotas } = writing;
  const announced = body.sizeBytes ?? 0;
  if (announced > STORE_LIMITS.bodyBytes) return TOO_LARGE;
  const early = await quotas.check(bucket, announced, use.replacedBytes);
  if (early !== undefined) return early;
  const placement = placements.begin("upload");
  try {
    const appended = await appendBody(context, placement, body);
    if (isRefusal(appended)) return appended;
    const { sizeBytes, digests } = appended;
    const late = await quotas.check(bucket, sizeBytes, use.replacedBytes);
    if (late !== undefined) return late;
    let { chunks } = appended;
    const decide: Decide<Result> = async (failed, current) => {
      if (failed !== undefined && placement.failed(failed)) {
        chunks = await moveChunks(context, placement, chunks);
      }
      const decision = await use.decide({ chunks, sizeBytes, digests }, failed, current);
      if (isRefusal(decision) || decision.batch === undefined) return decision;
      body.beforeCommit?.();
      const { set, remove } = decision.batch;
      const conditions = [...decision.batch.conditions, ...placement.conditions(chunks)];
      return { batch: { conditions, set, remove }, result: decision.result };
    };
    const result = await transact(writing, bucket, decide, use.key);
    if (!isRefusal(result)) quotas.wrote(bucket, sizeBytes);
    return result;
  } finally {
    placement.end();
  }
}

async function appendBody(
  { tuning }: Context,
  placement: Placement,
  body: Body,
): Promise<StoredBody | Refusal> {
  const appends: Promise<Chunk>[] = [];
  let sizeBytes = 0;
  let chunk: Uint8Array | undefined;
  let filled = 0;
  for await (const piece of body.bytes) {
    if (sizeBytes + piece.length > STORE_LIMITS.bodyBytes) return TOO_LARGE;
    for (let at = 0; at < piece.length;) {
      // A small body gets a small buffer.
      const left = (body.sizeBytes ?? 0) - sizeBytes;
      chunk ??= Buffer.allocUnsafe(
        left > 0 ? Math.min(left, tuning.chunkBytes) : tuning.chunkBytes,
      );
      const length = Math.min(piece.length - at, chunk.length - filled);
      chunk.set(piece.subarray(at, at + length), filled);
      [at, filled, sizeBytes] = [at + length, filled + length, sizeBytes + length];
      if (filled < chunk.length) break;
      appends.push(awaitedLater(placement.append(chunk)));
      [chunk, filled] = [undefined, 0];
      await appends.at(-tuning.chunksInFlight);
    }
  }
  const digests = body.digests();
  if (chunk !== undefined) appends.push(placement.append(chunk.subarray(0, filled)));
  return { chunks: await Promise.all(appends), sizeBytes, digests };
}

/**
 * Copies the chunks out of the segments that were sealed before the commit. A commit names only one
 * of them, and a slow upload through a busy gateway can have hundreds.
 */
async function moveChunks(
  { index, segments }: Context,
  placement: Placement,
  chunks: readonly Chunk[],
): Promise<Chunk[]> {
  const sealed = new Set<string>();
  for (const { key, equals } of placement.conditions(chunks)) {
    if (!isSameValue(await index.get(key), equals) && placement.failed(key)) sealed.add(key);
  }
  const moved: Chunk[] = [];
  for (const chunk of chunks) {
    if (!sealed.has(segmentKey(chunk.segment.name))) {
      moved.push(chunk);
      continue;
    }
    const bytes = await segments.read(chunk.segment, chunk).catch((cause: unknown) => {
      if (!(failureOf(cause) instanceof StoreError)) throw cause;
      const text = "a segment was sealed during the upload and cannot be read; try again";
      throw new StoreError("UNAVAILABLE", text, cause);
    });
    moved.push(await placement.append(bytes));
  }
  return moved;
}
