// The Events that keep the history of a volume's copies, which its status forgets. Pure.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";

import type { Observed } from "./plan/plan.ts";

type RedundancyEvent = Pick<ConditionDraft, "reason" | "message"> & {
  readonly type: "Normal" | "Warning";
};

/**
 * The Event for a loss or a return of redundancy. An immutable volume gets none, because an S3
 * store has thousands of them and reports their state itself.
 */
export function redundancyEvents(
  { volume }: Observed,
  drafts: readonly ConditionDraft[],
): readonly RedundancyEvent[] {
  const [before, now] = [volume.status?.conditions ?? [], drafts].map((all) =>
    all.find(({ type }) => type === conditions.REDUNDANT),
  );
  if (before === undefined || now === undefined || before.status === now.status) return [];
  const isAtAnEnd = [before, now].some(
    ({ reason }) => reason === REASONS.Pending || reason === REASONS.Deleting,
  );
  const isGoing = volume.metadata.deletionTimestamp !== undefined;
  if (isAtAnEnd || isGoing || volume.spec.mode === "Immutable") return [];
  const { status, reason, message } = now;
  return [{ type: status === "True" ? "Normal" : "Warning", reason, message }];
}
