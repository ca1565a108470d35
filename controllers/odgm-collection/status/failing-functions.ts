// `status.failingFunctions`, from the calls that the data pods have made in the last five minutes.
import type { FailingFunction } from "#api/oaas/v1alpha1/index.ts";
import { judgeRuns } from "#controllers/objects/index.ts";

import type { Observed } from "../plan/observed.ts";

/** The versions of functions whose calls fail often or crash, in a stable order. */
export function failingFunctions({
  collection,
  members,
}: Pick<Observed, "collection" | "members">): readonly FailingFunction[] {
  const reports = [...members]
    .sort(([a], [b]) => a - b)
    .flatMap(([, member]) => (member.kind === "known" ? member.status.recentRuns : []))
    .filter((one) => one.collection === collection.spec.collection);
  return judgeRuns(reports, collection.status?.failingFunctions);
}
