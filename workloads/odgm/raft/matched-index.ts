import type { GroupId, LogIndex, MemberId } from "#workloads/core/grid/raft/index.ts";

import type { HostMessage } from "./frames.ts";
import type { ReplicaHost } from "./replica-host.ts";

/** The replica, as far as it matters here. */
export interface MatchedReplica {
  readonly id: GroupId;
  readonly isLeading: boolean;
  readonly leader: MemberId | undefined;
}

/**
 * The last entry of a group's log that every member has on its disk. Entries up to there can be
 * cut: a log is short while all members are up, and kept for those that fall behind. The leader
 * knows the index from its members; they hear it when the leader cuts its own log.
 */
export class MatchedIndex {
  private readonly replica: MatchedReplica;
  private readonly host: Pick<ReplicaHost<never>, "self" | "node" | "tell">;
  private heard: LogIndex = 0;

  constructor(replica: MatchedReplica, host: MatchedIndex["host"]) {
    this.replica = replica;
    this.host = host;
  }

  /** Every member is known to have the log up to here, on its disk. */
  get index(): LogIndex {
    if (!this.replica.isLeading) return this.heard;
    return Math.min(...this.members.map(({ match }) => match));
  }

  private get members() {
    return this.host.node.group(this.replica.id)?.status().members ?? [];
  }

  /** The log is cut there. If the others do not hear it, the next time says more. */
  cut(index: LogIndex): void {
    const message: HostMessage = { kind: "held", group: this.replica.id, index };
    for (const { member } of this.replica.isLeading ? this.members : []) {
      if (member !== this.host.self) this.host.tell(member, message);
    }
  }

  /** A member has said so. */
  hear(from: MemberId, index: LogIndex): void {
    if (from === this.replica.leader) this.heard = Math.max(this.heard, index);
  }
}
