// The request with which a call asks for a turn.
import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import type { DataCall } from "../../base/call.ts";
import type { ServedCollection } from "../../member/collection.ts";
import type { Shard } from "../../shards/shard.ts";
import type { Turn } from "./turn.ts";

/** An object on the leader of its partition. */
export interface TurnPlace {
  readonly collection: Pick<ServedCollection, "name" | "refusalAt" | "ownShards">;
  readonly shard: Shard;
  readonly object: string | undefined;
}

/** A durable call that keeps its object between attempts. */
export interface Holder {
  readonly id: string;
  readonly fn: string;
}

/** A call that needs exclusive access to its object. */
export interface TurnRequest {
  /** The call's headers, including its chain; see `chained`. */
  readonly headers: DataCall["headers"];
  readonly fn: Pick<CollectionFunction, "name" | "concurrency" | "durable">;
  /** The id of a remembered call. Each of its callers must be registered with `Turns.attach`. */
  readonly id?: string | undefined;
  /**
   * A stored call does not count against the queue's limit, and a cycle refuses its callers instead
   * of the call itself.
   */
  readonly isStored?: boolean | undefined;
  /** The time until the caller's deadline. If absent, the call waits without a limit. */
  readonly waitMs?: number | undefined;
  /** Reads the newest holder of the object. */
  readonly holder: () => Holder | undefined;
  /** Starts a run, possibly before `take` returns. Called again after the run has given way. */
  readonly begin: (turn: Turn) => void;
  /**
   * Called when the call has left the queue without a turn. The failure must not be stored as the
   * call's result.
   */
  readonly refuse: (failure: GrpcFailure) => void;
  /** Called during the turn when a nested call begins to wait for it. */
  readonly hurry?: () => void;
  /**
   * Called when a newer call arrives, and now and then while it waits. True means that the run has
   * not begun and was undone, so that the call waits for a turn again.
   */
  readonly stepBack?: () => boolean;
}
