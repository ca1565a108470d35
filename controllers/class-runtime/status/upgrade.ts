// The condition UpgradePending of a ClassRuntime.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import { CALL_FORMAT, FIRST_CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";

import type { ObservedRuntime } from "../plan/observed.ts";
import { runnersFormatOf } from "../plan/reports.ts";

/** The condition for a class whose data has an older call format. It names what is awaited. */
export function upgradeConditions(
  { runtime, collection, pods }: ObservedRuntime,
  isDeferred: boolean,
): readonly ConditionDraft[] {
  const format = collection?.status?.callFormat ?? CALL_FORMAT;
  if (collection === undefined || format >= CALL_FORMAT) return [];
  const data =
    collection.spec.group === undefined
      ? "all its data pods run this release"
      : "all its sites run this release without deferNewFormats";
  const upgraded =
    runnersFormatOf(pods) < CALL_FORMAT ? "all pods of its code run this release" : data;
  const until = isDeferred ? "deferNewFormats (--defer-new-formats) is turned off" : upgraded;
  const missing =
    format === FIRST_CALL_FORMAT
      ? "holds, limits of attempts or ordered sends"
      : "concurrent waits, interruptions or keys that survive a restore";
  const message =
    `${runtime.spec.class} stores calls in the former release's format, ` +
    `without ${missing}, until ${until}`;
  const reason = isDeferred ? REASONS.Deferred : REASONS.WaitingForPods;
  return [{ type: conditions.UPGRADE_PENDING, status: "True", reason, message }];
}
