// The indexes of a Raft partition. The leader logs the wanted contents, and each replica derives
// the same step from them.
import type { Group } from "../../raft/group.ts";
import { scanSource } from "../indexes.ts";
import type { ObjectSource } from "../objects.ts";
import type { ShardIndexes } from "../shard.ts";
import { reportingDamage } from "./damage-reports.ts";
import { COMMAND_LEVELS, encodeCommand } from "./raft-commands.ts";
import type { RaftInvocations } from "./raft-invocations.ts";
import type { RaftMachine } from "./raft-machine.ts";

/** The parts of a shard that its indexes need. */
export interface RaftIndexHost {
  readonly group: Pick<Group, "isLeading" | "propose" | "stateDamaged">;
  readonly machine: Pick<RaftMachine, "indexes">;
  readonly invocations: Pick<RaftInvocations, "format">;
  readonly source: ObjectSource;
}

/** The group's feature level rises with its first index. */
export function raftIndexes({ group, machine, invocations, source }: RaftIndexHost): ShardIndexes {
  return {
    needsStep: (wanted, hasRoom = true) =>
      group.isLeading &&
      machine.indexes.needsStep(wanted, hasRoom) &&
      invocations.format.reaches(COMMAND_LEVELS.index),
    step: (wanted, done) => group.propose(encodeCommand({ kind: "index", wanted }), done),
    scan: (scan, page) => reportingDamage(group, () => scanSource(source, scan, page)),
    listen: (listener) => void (machine.indexes.listener = listener),
  };
}
