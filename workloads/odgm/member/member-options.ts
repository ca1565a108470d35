// The options that the program passes to a member, including its metrics observer.
import type { Registry } from "prom-client";

import type { Logger } from "#api/base/index.ts";

import type { GroupObserver } from "../raft/ports.ts";
import type { EventDefaults } from "../shards/class-events.ts";
import type { CommitObserver } from "../storage/committer.ts";
import type { DataDir, Owner } from "../storage/data-dir.ts";
import type { Peers } from "./peers.ts";

/** How a call of a function has ended. */
export interface InvocationResult {
  readonly collection: string;
  /** The gRPC status. */
  readonly status: number;
  readonly milliseconds: number;
}

/** Receives a member's events for the metrics. */
export interface MemberObserver extends CommitObserver, GroupObserver {
  /** The registry to which the store's gauges are added. */
  readonly registry: Registry;
  /** Called when a function has answered. */
  invoked(fn: string, result: InvocationResult): void;
}

/** The dependencies and identity of a member. */
export interface MemberOptions {
  readonly dataDir: DataDir;
  readonly owner: Owner;
  /** For a member of a grid: the package whose classes it holds. */
  readonly gridOf?: string | undefined;
  /** For a fixed member: its ordinal in the generations that it is given. */
  readonly fixedOrdinal?: number;
  readonly peers: Peers;
  readonly metrics: MemberObserver;
  readonly log: Logger;
  readonly storageLimit: number;
  readonly storageCapacityBytes: number | undefined;
  readonly events: EventDefaults;
  /** For a private collection: the memory that the change feeds of its partitions share. */
  readonly feedBytes?: number | undefined;
  /** Called when the store has failed. The member must stop serving. */
  readonly onStoreFailure: (cause: unknown) => void;
}
