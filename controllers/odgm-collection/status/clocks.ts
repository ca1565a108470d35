// The condition ClockSkewed of a collection.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";

import type { Observed } from "../plan/observed.ts";

/** The condition, while a data pod reports a skew. It names the pod with the lowest ordinal. */
export function clockConditions({ members }: Pick<Observed, "members">): readonly ConditionDraft[] {
  const skewed = [...members]
    .flatMap(([ordinal, view]) =>
      view.kind === "known" ? [{ ordinal, skewMs: Number(view.status.clockSkewMs) }] : [],
    )
    .filter(({ skewMs }) => skewMs !== 0)
    .sort((a, b) => a.ordinal - b.ordinal);
  const [first] = skewed;
  if (first === undefined) return [];
  // The size of the skew is left to the metric: it varies, and each change would write the status.
  const direction = first.skewMs > 0 ? "ahead" : "behind";
  const others = skewed.length > 1 ? `; ${skewed.length} data pods report a skew` : "";
  const message = `the system clock of data pod ${first.ordinal} is ${direction}${others}`;
  return [{ type: conditions.CLOCK_SKEWED, status: "True", reason: REASONS.ClockSkew, message }];
}
