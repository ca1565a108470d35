// Reads a Raft group's state from outside the group. A damaged value is reported to the group,
// which then refetches its state from the other members.
import { errorMessage } from "#api/base/index.ts";
import { isDamage } from "#workloads/core/grid/store/index.ts";

import type { Group, GroupReader } from "../../raft/group.ts";

/**
 * Runs a read of the state. If the read finds damage, reports it to the group and then throws
 * STORE_DAMAGED.
 */
export function reportingDamage<T>(group: Pick<Group, "stateDamaged">, look: () => T): T {
  try {
    return look();
  } catch (cause: unknown) {
    tell(group, cause);
    throw cause;
  }
}

/** A reader of the current state that can be used at any time; throws as {@link mending}. */
export function damageReportingReader(group: Pick<Group, "state" | "stateDamaged">): GroupReader {
  return {
    get number() {
      return group.state.number;
    },
    get digest() {
      return group.state.digest;
    },
    get: (key) => reportingDamage(group, () => group.state.get(key)),
    *scan(range, order) {
      try {
        yield* group.state.scan(range, order);
      } catch (cause: unknown) {
        tell(group, cause);
        throw cause;
      }
    },
  };
}

function tell(group: Pick<Group, "stateDamaged">, cause: unknown): void {
  if (isDamage(cause)) group.stateDamaged(errorMessage(cause));
}
