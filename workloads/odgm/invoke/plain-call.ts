// A call of a function whose result is not recorded.
import type { GrpcFailure } from "#workloads/platform/index.ts";

import type { EndedCall } from "../events/events.ts";
import type { ServedCollection } from "../member/collection.ts";
import type { Shard } from "../shards/shard.ts";
import { callFunction, type CallingHost, type Job } from "./function-call.ts";
import { isLockConflict } from "./turns/chain.ts";

/** A function call together with the collection, partition and object that it runs on. */
export interface PlacedJob extends Job {
  readonly at: Pick<EndedCall, "collection" | "partition" | "object">;
}

/** A partition of which this member holds a replica. */
export interface LocalPartition {
  readonly collection: ServedCollection;
  readonly shard: Shard;
}

/**
 * Calls the function, records its end for triggers, and then calls `done`. A lock conflict is not
 * recorded, because the call will be restarted. Returns a function that cancels the call.
 */
export function runPlain(
  host: CallingHost,
  job: PlacedJob,
  done: (result: Uint8Array | GrpcFailure) => void,
): () => void {
  const { at, fn, call } = job;
  return callFunction(host, job, (result) => {
    if (isLockConflict(result)) done(result);
    else
      host.events.recordEnd({ ...at, fn: fn.name, call, result }, (failure) =>
        done(failure ?? result),
      );
  });
}
