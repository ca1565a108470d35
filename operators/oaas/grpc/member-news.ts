// Distinguishes urgent changes in a member's status from changes of counts, which can wait.
import { equals } from "@bufbuild/protobuf";

import { MemberStatusSchema, type MemberStatus, type RaftStatus } from "#api/gen/oaas-admin_pb.ts";
import type { MemberView } from "#controllers/odgm-collection/port.ts";

/** True if the two views differ in more than their counters (objects, bytes, entries, times). */
export function isOtherThanCounts(before: MemberView, after: MemberView): boolean {
  if (before.kind !== "known" || after.kind !== "known") return true;
  return !equals(MemberStatusSchema, withoutCounts(before.status), withoutCounts(after.status));
}

function withoutCounts(status: MemberStatus): MemberStatus {
  return {
    ...status,
    usedBytes: 0n,
    capacityBytes: 0n,
    recentRuns: [],
    ...(status.meta === undefined ? {} : { meta: withoutIndexes(status.meta) }),
    sites: status.sites.map((site) => ({ ...site, silentMs: 0n })),
    shards: status.shards.map(({ calls: _calls, ...shard }) => ({
      ...shard,
      objects: 0n,
      bytes: 0n,
      appliedIndex: 0n,
      lagMs: 0n,
      ...(shard.raft === undefined ? {} : { raft: withoutIndexes(shard.raft) }),
    })),
  };
}

function withoutIndexes(raft: RaftStatus): RaftStatus {
  const members = raft.members.map((member) => ({ ...member, lagEntries: 0n }));
  return { ...raft, commitIndex: 0n, members };
}
