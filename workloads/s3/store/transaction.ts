// An optimistic transaction on a bucket. It reads, decides, and commits on the condition that no
// entry it has read has changed. Otherwise it starts over. Every commit also requires that the
// bucket exists.
import { LIVE, liveBucketKey, OBJECT, objectKey } from "#workloads/core/s3/layout/entries.ts";

import type { IndexBatch, IndexCondition } from "../index/port.ts";
import type { Committer } from "./committer.ts";
import { type Context, contended } from "./context.ts";
import type { Bucket, Refusal, WriteConditions } from "./object-store.ts";
import type { Placements } from "./placement.ts";
import type { Quotas } from "./quotas.ts";
import { conditionRefusal, isRefusal, NO_BUCKET } from "./refusals.ts";

/** The dependencies of a write. */
export interface Writing {
  readonly context: Context;
  readonly committer: Committer;
  readonly placements: Placements;
  readonly quotas: Quotas;
}

/** The result of a write, which holds once `batch`, if there is one, has committed. */
export interface Decision<Result> {
  readonly batch?: IndexBatch;
  readonly result: Result;
}

const ATTEMPTS = 32;

/** Runs `decide` until its batch commits, and passes it the condition that failed last. */
export async function transact<Result>(
  { committer }: Writing,
  bucket: Bucket,
  decide: (failed: string | undefined) => Promise<Decision<Result> | Refusal>,
): Promise<Result | Refusal> {
  const live = { key: liveBucketKey(bucket.id), equals: LIVE };
  let failed: string | undefined;
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const decision = await decide(failed);
    if (isRefusal(decision)) return decision;
    if (decision.batch === undefined) return decision.result;
    const { conditions, set, remove } = decision.batch;
    const outcome = await committer.commit({ conditions: [live, ...conditions], set, remove });
    if (outcome.committed) return decision.result;
    if (outcome.failed === live.key) return NO_BUCKET;
    ({ failed } = outcome);
  }
  throw contended("the key");
}

/** Checks a request's conditions, if any, and returns index conditions that keep them true. */
export async function guardObject(
  { context }: Writing,
  bucket: Bucket,
  name: string,
  conditions: WriteConditions = {},
): Promise<IndexCondition[] | Refusal> {
  if (conditions.ifMatch === undefined && conditions.ifNoneMatch === undefined) return [];
  const key = objectKey(bucket.id, name);
  const equals = await context.index.get(key);
  const etag = equals === undefined ? undefined : OBJECT.decode(equals).etag;
  return conditionRefusal(conditions, etag) ?? [{ key, equals }];
}
