// The feature levels that the commands of a slot move or restore need.
import { bringsDurableCalls, formatOfMove } from "#workloads/core/grid/invocations/index.ts";
import { replacesObject, type MoveCommand } from "#workloads/core/grid/moves/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import type { Group } from "../../raft/group.ts";
import { bringsVersionFloor, type ShardSlots } from "../slots.ts";
import { COMMAND_LEVELS, DURABLE_LEVEL, IN_PLACE_LEVEL, PURGE_LEVEL } from "./raft-commands.ts";
import type { RaftInvocations } from "./raft-invocations.ts";
import { notUpgraded } from "./raft-refusals.ts";

/** The parts of a Raft shard that know its feature level. */
export interface MoveLevelHost {
  readonly partition: number;
  readonly group: Pick<Group, "level" | "reaches">;
  readonly invocations: Pick<RaftInvocations, "format">;
  readonly slots: Pick<ShardSlots, "mirroring">;
}

/** Returns why the replicas cannot apply the command yet. Calling this raises the feature level. */
export function refusalOfMove(command: MoveCommand, host: MoveLevelHost): GrpcFailure | undefined {
  const { group, invocations, partition, slots } = host;
  if (group.level < COMMAND_LEVELS.move) return notUpgraded(partition, "slots move");
  const refusal = invocations.format.refusal(formatOfMove(command));
  if (refusal !== undefined) return refusal;
  if (bringsVersionFloor(command) && !invocations.format.reaches(PURGE_LEVEL)) {
    return notUpgraded(partition, "slots with purged objects are rejected");
  }
  if (bringsDurableCalls(command) && !group.reaches(DURABLE_LEVEL)) {
    return notUpgraded(partition, "durable calls are rejected");
  }
  if (replacesObject(command) && !group.reaches(IN_PLACE_LEVEL)) {
    return notUpgraded(partition, "large objects are rejected");
  }
  const needsMirroring = command.kind === "sweep" || command.kind === "reopen";
  if (!needsMirroring || slots.mirroring() === "on") return undefined;
  return notUpgraded(partition, "slots move");
}
