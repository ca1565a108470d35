// The status of a Raft replica as it is reported to the operator.
import { create } from "@bufbuild/protobuf";

import { RaftRole, RaftStatusSchema, type RaftStatus } from "#api/gen/oaas-admin_pb.ts";

import type { GroupView } from "./group.ts";

/** Builds the {@link RaftStatus} of a group from its view. */
export function raftStatusOf(view: GroupView): RaftStatus {
  const { config, members, leader } = view;
  return create(RaftStatusSchema, {
    role: roleOf(view),
    term: BigInt(view.term),
    leader: leader ?? "",
    voters: [...config.voters],
    learners: [...config.learners],
    outgoing: [...config.outgoing],
    commitIndex: BigInt(view.commitIndex),
    members: members.map((other) => ({
      incarnation: other.member,
      lagEntries: BigInt(other.lagEntries),
      active: other.isActive,
      caughtUp: other.isCaughtUp,
      snapshot: other.isInSnapshot,
    })),
    reachedGeneration: view.reachedGeneration,
  });
}

function roleOf({ role, config, self }: GroupView): RaftRole {
  if (role === "leader") return RaftRole.LEADER;
  return config.learners.includes(self) ? RaftRole.LEARNER : RaftRole.FOLLOWER;
}
