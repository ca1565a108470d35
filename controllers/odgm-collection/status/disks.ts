// The condition DiskStalled of a collection.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";

import type { Observed } from "../plan/observed.ts";

/** The condition, while data pods report a stalled disk. It names them by their ordinals. */
export function diskConditions({ members }: Pick<Observed, "members">): readonly ConditionDraft[] {
  const stalled = [...members]
    .flatMap(([ordinal, view]) => (view.kind === "known" && view.status.diskStalled ? ordinal : []))
    .sort((a, b) => a - b);
  if (stalled.length === 0) return [];
  const disks = stalled.length === 1 ? "the disk of data pod" : "the disks of data pods";
  const message = `writes wait for seconds for ${disks} ${stalled.join(", ")}`;
  return [{ type: conditions.DISK_STALLED, status: "True", reason: REASONS.SlowWrites, message }];
}
