// The steps of a plan for one site of a group (docs/design/sites.md). A site formats its own stores
// and hands the committed generation to them, but only the OdgmGroup proposes one.
import { REASONS } from "#api/meta/index.ts";

import { behind, type GenerationInput, type GenerationPlan } from "../generation.ts";
import { groupsSeen } from "../groups.ts";
import type { MetaSeen } from "../meta.ts";
import type { IdentityRecord, Observed } from "../observed.ts";
import { wantedOrdinals } from "../ordinals.ts";
import type { PlanSteps } from "../plan.ts";
import { isConfirmed } from "./confirmation.ts";
import { planSiteDisruptions } from "./disruptions.ts";
import { NO_VOTER, ownStatuses, siteMetaSeen } from "./history.ts";

/** The steps for a site. They expect observations that have passed `withOwnHistory`. */
export const SITE_STEPS: PlanSteps = {
  metaSeen: checkedMetaSeen,
  groupsSeen,
  planGeneration: followGeneration,
  planDisruptions: planSiteDisruptions,
};

/**
 * A site that was given up may report a whole meta group with an old generation, in which members
 * that hold replicas now hold none. No member or claim may be removed on such a report.
 */
function checkedMetaSeen(observed: Observed, record: IdentityRecord | undefined): MetaSeen {
  const meta = siteMetaSeen(observed, record);
  const reported = meta.committed?.generation ?? 0n;
  const isCurrent = ownStatuses(observed).every(({ generation }) => generation <= reported);
  return { ...meta, isWhole: meta.isWhole && isCurrent && isConfirmed(observed) };
}

function followGeneration(observed: Observed, input: GenerationInput): GenerationPlan {
  const { committed } = input.meta;
  const calls = committed === undefined ? [] : behind(observed, input, committed);
  if (committed !== undefined && calls.length > 0) {
    const message = `bringing generation ${committed.generation} to ${calls.length} members`;
    return { calls, progress: { reason: REASONS.Progressing, message } };
  }
  const unadmitted = wantedOrdinals(observed).find((ordinal) => {
    const seen = observed.members.get(ordinal);
    return seen?.kind === "known" && seen.status.generation === 0n;
  });
  if (unadmitted !== undefined) {
    const message = `member ${unadmitted} waits for the OdgmGroup at the hub to admit its store`;
    return { calls, waiting: { reason: REASONS.WaitingForDependency, message } };
  }
  if (committed !== undefined || ownStatuses(observed).length === 0) return { calls };
  return { calls, waiting: { reason: REASONS.Unreachable, message: NO_VOTER } };
}
