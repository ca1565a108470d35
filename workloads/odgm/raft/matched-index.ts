import type { GroupId, LogIndex, MemberId } from "#workloads/core/grid/raft/index.ts";

import type { HostMessage } from "./frames.ts";
import type { ReplicaHost } from "./replica-host.ts";

/** The part of a replica that {@link MatchedIndex} uses. */
export interface MatchedReplica {
  readonly id: GroupId;
  readonly isLeading: boolean;
  readonly leader: MemberId | undefined;
}

/**
 * Tracks the last log index that every member of a group has on disk. No member needs the entries
 * up to it, so they can be compacted early: the log stays short while all members keep up. The
 * leader computes the index, and announces it to the followers when it compacts its own log.
 */
export class MatchedIndex {
  private readonly replica: MatchedReplica;
  private readonly host: Pick<ReplicaHost<never>, "self" | "node" | "notify">;
  /** The highest index that a leader has announced. Raised by `onAnnounced`; never lowered. */
  private announcedIndex: LogIndex = 0;

  constructor(replica: MatchedReplica, host: MatchedIndex["host"]) {
    this.replica = replica;
    this.host = host;
  }

  /** The last log index that every member is known to have on disk. */
  get index(): LogIndex {
    if (!this.replica.isLeading) return this.announcedIndex;
    return Math.min(...this.members.map(({ match }) => match));
  }

  private get members() {
    return this.host.node.group(this.replica.id)?.status().members ?? [];
  }

  /**
   * On the leader, sends `index` to the followers. The next announcement makes up for a lost one.
   */
  announce(index: LogIndex): void {
    const message: HostMessage = { kind: "held", group: this.replica.id, index };
    for (const { member } of this.replica.isLeading ? this.members : []) {
      if (member !== this.host.self) this.host.notify(member, message);
    }
  }

  /** Records an announced index if it comes from the current leader. */
  onAnnounced(from: MemberId, index: LogIndex): void {
    if (from === this.replica.leader) this.announcedIndex = Math.max(this.announcedIndex, index);
  }
}
