import type { GroupId } from "#workloads/core/grid/raft/index.ts";

import { GroupLog, type FoundLog, type LogStore } from "./log.ts";
import type { GroupCommitter } from "./ports.ts";

/**
 * Tracks replicas whose removal is not durable yet. Until it is, the store still shows their log
 * and state, which a new replica must not start from.
 *
 * One per host.
 */
export class RemovedLogs {
  private readonly world: {
    readonly store: LogStore;
    readonly committer: Pick<GroupCommitter, "whenDurable">;
  };
  private readonly gone = new Map<GroupId, FoundLog>();

  constructor(world: RemovedLogs["world"]) {
    this.world = world;
  }

  /** Notes a removal that was added to the commit. `left` holds only the replica's promises. */
  add(group: GroupId, left: FoundLog): void {
    this.gone.set(group, left);
    this.world.committer.whenDurable(() => {
      if (this.gone.get(group) === left) this.gone.delete(group);
    });
  }

  /**
   * True if the store holds a replica of the group and is not about to remove it. Throws
   * STORE_DAMAGED.
   */
  isThere(group: GroupId): boolean {
    return !this.gone.has(group) && GroupLog.exists(this.world.store, group);
  }

  /** The log with which a newly opened replica starts; undefined if the group was never here. */
  take(group: GroupId): FoundLog | undefined {
    const left = this.gone.get(group);
    this.gone.delete(group);
    return left ?? GroupLog.find(this.world.store, group);
  }
}
