// The condition UpgradePending of a ClassRuntime.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import { FIRST_CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";

import type { ObservedRuntime } from "../plan/observed.ts";
import { hasOlderRunner } from "../plan/reports.ts";

/**
 * The condition for a class whose data still has the first call format. It names what is awaited.
 */
export function upgradeConditions(
  { runtime, collection, pods }: ObservedRuntime,
  isDeferred: boolean,
): readonly ConditionDraft[] {
  if (collection?.status?.callFormat !== FIRST_CALL_FORMAT) return [];
  const data =
    collection.spec.group === undefined
      ? "all its data pods run this release"
      : "all its sites run this release without deferNewFormats";
  const upgraded = hasOlderRunner(pods) ? "all pods of its code run this release" : data;
  const until = isDeferred ? "deferNewFormats (--defer-new-formats) is turned off" : upgraded;
  const message =
    `${runtime.spec.class} stores calls in the former release's format, without holds, ` +
    `limits of attempts or ordered sends, until ${until}`;
  const reason = isDeferred ? REASONS.Deferred : REASONS.WaitingForPods;
  return [{ type: conditions.UPGRADE_PENDING, status: "True", reason, message }];
}
