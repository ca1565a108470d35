// An optimistic transaction on a bucket. It reads, decides, and commits on the condition that no
// entry it has read has changed. Otherwise it starts over. Every commit also requires that the
// bucket exists, with the versioning for which the commit was planned.
import {
  liveBucketKey,
  liveValue,
  OBJECT,
  objectKey,
  versioningOf,
} from "#workloads/core/s3/layout/entries.ts";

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
  /** The end of the last transaction that waits to add a version, by the object's index key. */
  readonly turns: Map<string, Promise<unknown>>;
}

/** The result of a write, which holds once `batch`, if there is one, has committed. */
export interface Decision<Result> {
  readonly batch?: IndexBatch;
  readonly result: Result;
}

const ATTEMPTS = 32;

/** Gets the condition that failed last, and the bucket with the versioning to plan for. */
export type Decide<Result> = (
  failed: string | undefined,
  bucket: Bucket,
) => Promise<Decision<Result> | Refusal>;

/**
 * Runs `decide` until its batch commits. Transactions that add versions to one key conflict, so
 * those that name their `key` take turns within a gateway.
 */
export function transact<Result>(
  writing: Writing,
  bucket: Bucket,
  decide: Decide<Result>,
  key?: string,
): Promise<Result | Refusal> {
  const run = (): Promise<Result | Refusal> => commitDecision(writing, bucket, decide);
  if (key === undefined || bucket.versioning === undefined) return run();
  const [{ turns }, name] = [writing, objectKey(bucket.id, key)];
  const result = (turns.get(name)?.then(run, run) ?? run()).finally(() => {
    if (turns.get(name) === result) turns.delete(name);
  });
  turns.set(name, result);
  return result;
}

async function commitDecision<Result>(
  { committer, context }: Writing,
  cached: Bucket,
  decide: Decide<Result>,
): Promise<Result | Refusal> {
  let bucket = cached;
  let failed: string | undefined;
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const decision = await decide(failed, bucket);
    if (isRefusal(decision)) return decision;
    if (decision.batch === undefined) return decision.result;
    const { conditions, set, remove } = decision.batch;
    const live = { key: liveBucketKey(bucket.id), equals: liveValue(bucket.versioning) };
    const outcome = await committer.commit({ conditions: [live, ...conditions], set, remove });
    if (outcome.committed) return decision.result;
    ({ failed } = outcome);
    if (failed !== live.key) continue;
    const value = await context.index.get(live.key);
    if (value === undefined) return NO_BUCKET;
    bucket = { ...bucket, versioning: versioningOf(value) };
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
