// The condition that sums up the status of an object.
import { conditions, type ConditionDraft } from "#api/meta/index.ts";

/** A draft of the Ready condition. */
export function ready(
  status: ConditionDraft["status"],
  reason: string,
  message: string,
): ConditionDraft {
  return { type: conditions.READY, status, reason, message };
}
