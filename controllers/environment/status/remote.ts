// Status of an Environment in another cluster: what the hub's last probe found there.

import { conditions as types, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type { Environment, EnvironmentStatus } from "#api/oaas/v1alpha1/index.ts";
import { ASSUMED_AVAILABILITY, effectiveEnvironment } from "#api/oaas/v1alpha1/index.ts";

import type { ObservedSite } from "../plan/site.ts";

type Verdict = Omit<ConditionDraft, "type">;

/** Fields and conditions. Nodes and version are shown only while the cluster reports them. */
export function remoteStatus(
  environment: Environment,
  site: ObservedSite,
): {
  readonly fields: Omit<EnvironmentStatus, "observedGeneration" | "conditions">;
  readonly conditions: readonly ConditionDraft[];
} {
  const { uid, operator, report, trustedBy } = site;
  return {
    fields: {
      ...(uid === undefined ? {} : { site: { uid } }),
      ...(report === undefined ? {} : { nodes: report.nodes, readyNodes: report.readyNodes }),
      ...availabilityOf(environment, site),
      ...(operator === undefined ? {} : { operator: { version: operator.version } }),
      defaultTemplate: effectiveEnvironment(environment.spec).defaultTemplate,
    },
    conditions: [
      { type: types.READY, ...readyOf(environment, site) },
      { type: types.REACHABLE, ...reachableOf(site) },
      { type: types.OPERATOR_READY, ...operatorOf(site) },
      ...(trustedBy === undefined ? [] : [{ type: types.REVOKED, ...revokedOf(trustedBy) }]),
    ],
  };
}

/**
 * The observed availability is kept during an outage, so that the outage does not change the plans.
 */
function availabilityOf(
  { spec, status }: Environment,
  { report }: ObservedSite,
): Pick<EnvironmentStatus, "availability" | "availabilitySource"> {
  if (spec.availability !== undefined) {
    return { availability: spec.availability, availabilitySource: "Declared" };
  }
  const last = status?.availabilitySource === "Observed" ? status.availability : undefined;
  const observed = report?.observedAvailability ?? last ?? "";
  if (observed !== "") return { availability: observed, availabilitySource: "Observed" };
  return { availability: ASSUMED_AVAILABILITY, availabilitySource: "Assumed" };
}

function readyOf({ metadata, spec }: Environment, site: ObservedSite): Verdict {
  const { problem, report } = site;
  if (problem !== undefined) return { status: "False", ...problem };
  const operator = operatorOf(site);
  if (operator.status !== "True") return { ...operator, status: "False" };
  if (report === undefined) {
    const lacks = `its cluster has no Environment ${metadata.name ?? ""}`;
    const message = `${lacks}; apply the site's manifests of "oaas join" there`;
    return { status: "False", reason: REASONS.NotFound, message };
  }
  if (!report.isReady)
    return { status: "False", reason: REASONS.Degraded, message: report.message };
  const also = spec.cordoned === true ? "; cordoned: nothing new is placed here" : "";
  return { status: "True", reason: REASONS.Available, message: report.message + also };
}

function reachableOf({ problem, hasAnswered }: ObservedSite): Verdict {
  if (problem === undefined || hasAnswered) {
    return { status: "True", reason: REASONS.Available, message: "its API server answers" };
  }
  return { status: problem.reason === REASONS.Unreachable ? "False" : "Unknown", ...problem };
}

function operatorOf({ operator, problem }: ObservedSite): Verdict {
  if (operator === undefined) {
    if (problem?.reason === REASONS.OperatorMissing) return { status: "False", ...problem };
    return { status: "Unknown", reason: REASONS.NoData, message: "its state cannot be read" };
  }
  if (operator.isSilent) {
    const message = "its operator has stopped renewing the ConfigMap oaas-site";
    return { status: "False", reason: REASONS.OperatorMissing, message };
  }
  const message = `version ${operator.version} is running`;
  return { status: "True", reason: REASONS.Available, message };
}

function revokedOf(trustedBy: readonly string[]): Verdict {
  if (trustedBy.length > 0) {
    const message = `its CA may still be trusted because of: ${trustedBy.join(", ")}`;
    return { status: "False", reason: REASONS.Pending, message };
  }
  const message = "no operator trusts its CA; pods load that within about two minutes";
  return { status: "True", reason: REASONS.Revoked, message };
}
