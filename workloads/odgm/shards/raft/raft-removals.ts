// Predicts which large objects a command of a partition removes; see `GroupMachine.removedBy`.
import type { SlotMoves } from "#workloads/core/grid/moves/index.ts";
import type { ObjectWrite, StoreRange } from "#workloads/core/grid/store/index.ts";
import { entryRange, objectRange, recordAsOf } from "#workloads/core/grid/store/index.ts";

import type { GroupReader } from "../../raft/group.ts";
import { writesOf } from "../erasure.ts";
import { dueObjects } from "../expiry.ts";
import { objectReader } from "../objects.ts";
import type { PartitionCommand } from "./raft-commands.ts";

/** Objects with at most this many entries are removed without preparation. */
const SMALL_ENTRIES_MAX = 32;
const NONE: readonly never[] = [];

/** The ranges that the command will clear if it succeeds. */
export function rangesRemovedBy(
  command: PartitionCommand,
  timeMs: number,
  state: GroupReader,
  moves: SlotMoves,
): readonly StoreRange[] {
  const isMove = command.kind === "move";
  const ids = isMove ? moves.wipedBy(command.command, state) : deletedBy(command, state, timeMs);
  if (ids.length === 0) return NONE;
  return ids
    .filter((id) => (objectReader(state).record(id)?.entryCount ?? 0) > SMALL_ENTRIES_MAX)
    .map((id) => (isMove ? objectRange(state.number, id) : entryRange(state.number, id, {})));
}

function deletedBy(
  command: PartitionCommand,
  state: GroupReader,
  nowMs: number,
): readonly string[] {
  if (command.kind === "write") return deletedIn([command.write]);
  if (command.kind === "invocation") return deletedIn(writesOf(command));
  if (command.kind !== "expire") return NONE;
  const hasExpired = (id: string): boolean => {
    const record = objectReader(state).record(id);
    return record !== undefined && recordAsOf(record, nowMs).tombstone;
  };
  return dueObjects(state, nowMs, command.limit)
    .map(({ id }) => id)
    .filter(hasExpired);
}

function deletedIn(writes: readonly ObjectWrite[]): readonly string[] {
  return writes.filter(({ kind }) => kind === "delete").map(({ id }) => id);
}
