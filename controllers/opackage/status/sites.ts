// The state of a deployment in each of its sites, from its ClassRuntimes and its OdgmGroup.

import { cutText } from "#api/base/index.ts";
import { conditions as types, REASONS } from "#api/meta/index.ts";
import type {
  DeploymentCondition,
  DeploymentSiteStatus,
  GroupSiteStatus,
} from "#api/oaas/v1alpha1/index.ts";
import { atOrigins, present } from "#controllers/objects/index.ts";

import type { DeploymentPlan } from "../plan/deployments.ts";
import { groupOrigins } from "../plan/field-origins.ts";
import type { ObservedPackage } from "../plan/observed.ts";
import type { RemoteCall } from "../plan/remote.ts";
import type { Site } from "../plan/sites.ts";
import type { JudgedRuntime, Told } from "./runtime.ts";
import { conditionOf, hasFailedFunction, judgeRuntime, whyStalled } from "./runtime.ts";

/** Describes a site that receives no edits, for messages. */
export const KEEPS_RULES = "keeps the code, rules and API keys that it last received";

/** Advice for a group that was created with another shard type than its retained data has. */
const RECREATE =
  "set deletionPolicy Retain on every deployment, because Delete erases its data; then delete " +
  "the package, and apply it with that type as shardType";

/** The size limits that the status schema imposes. */
const MESSAGE_MAX = 1024;
const ROWS_MAX = 32;

/** The status of the sites of a deployment. */
export interface JudgedSites {
  /** The status of each site that counts, and of the group. */
  readonly judged: readonly JudgedRuntime[];
  /** The status of each site; empty for a deployment in one environment of this cluster. */
  readonly rows: readonly DeploymentSiteStatus[];
  /** Whether other sites serve all calls in place of those that are Down. */
  readonly isCovered: boolean;
}

/**
 * Judges a deployment's sites. `calls` are the writes that other clusters have not received yet.
 */
export function judgeSites(
  observed: ObservedPackage,
  plan: DeploymentPlan,
  calls: readonly RemoteCall[],
): JudgedSites {
  const sites = plan.sites.map((site) => ({ site, ...judgeSite(observed, plan, site, calls) }));
  const isPlain = plan.group === undefined && !plan.sites.some(({ place }) => place.remote);
  const rows = isPlain ? [] : sites.map((one) => rowOf(observed, plan, one.site, one));
  const counting = sites.filter(({ site }) => site.state !== "Lost");
  return {
    judged: [...counting, ...judgeGroup(plan)],
    rows: rows.slice(0, ROWS_MAX),
    isCovered: isCovered(plan, counting),
  };
}

/**
 * No site covers for a failed function, because a data pod calls the functions of its own site, or
 * for an unconfirmed site, because its gateway has no route.
 */
function isCovered(
  plan: DeploymentPlan,
  sites: readonly (JudgedRuntime & { readonly site: Site })[],
): boolean {
  const group = plan.group?.existing;
  if (group === undefined || plan.disabled) return false;
  const runtimes = plan.runtimes.flatMap(({ existing }) => existing ?? []);
  return (
    conditionOf(group, types.DATA_READY)?.status === "True" &&
    sites.some(({ condition }) => condition === "Running" || condition === "Deploying") &&
    !sites.some(({ site }) => isUnconfirmed(plan, site)) &&
    !runtimes.some(hasFailedFunction)
  );
}

/** The group remembers the answer for a site whose ClassRuntime cannot be read. */
function isUnconfirmed(plan: DeploymentPlan, site: Site): boolean {
  if (site.existing === undefined) return groupRowOf(plan, site)?.confirmed === false;
  return conditionOf(site.existing, types.DATA_READY)?.reason === REASONS.Unconfirmed;
}

function judgeSite(
  observed: ObservedPackage,
  plan: DeploymentPlan,
  site: Site,
  calls: readonly RemoteCall[],
): JudgedRuntime {
  const { place } = site;
  const row = groupRowOf(plan, site);
  const troubled = (condition: DeploymentCondition, { reason, message }: Told): JudgedRuntime => {
    const where = `${plan.deployment.name} in ${place.name}`;
    return { condition, trouble: { reason, message: `${where}: ${message}` } };
  };
  if (site.state === "Lost") {
    const message = "its data was given up; remove the environment from the deployment";
    return troubled("Down", { reason: REASONS.Lost, message });
  }
  if (place.problem !== undefined) {
    const { reason, message } = place.problem;
    const waits = site.isRemoved ? "its runtime is deleted when it answers" : `it ${KEEPS_RULES}`;
    const condition = row?.state === "Unreachable" ? "Down" : "Pending";
    return troubled(condition, { reason, message: `${message}; ${waits}` });
  }
  const silence = operatorSilenceOf(observed, site);
  if (silence !== undefined) {
    const message = `${silence.message}, so its state is unknown and it gets no edits`;
    return troubled(row?.state === "Unreachable" ? "Down" : "Pending", { ...silence, message });
  }
  const unwritten = calls.filter(({ cluster }) => cluster === place.name);
  const failure = observed.remotes?.get(place.name)?.writeFailure;
  if (unwritten.length > 0 && failure !== undefined) {
    return troubled("Pending", { ...failure, message: `${failure.message}; it ${KEEPS_RULES}` });
  }
  const target = plan.runtimes.find(({ name }) => name === site.name);
  if (target === undefined) {
    return troubled("Deploying", {
      reason: REASONS.Deleting,
      message: "its runtime is being deleted",
    });
  }
  if (plan.group !== undefined && target.orders === undefined) {
    const message = row?.message ?? "waiting for its number in the OdgmGroup";
    return troubled("Pending", { reason: REASONS.WaitingForChildren, message });
  }
  if (unwritten.some(({ object }) => object.metadata.name === site.name)) {
    const message = "its runtime is being written";
    return troubled("Deploying", { reason: REASONS.Progressing, message });
  }
  if (row?.state === "Unreachable" && !plan.disabled) {
    return troubled("Down", { reason: REASONS.Unreachable, message: row.message ?? row.state });
  }
  const judged = judgeRuntime(observed, plan, target);
  if (site.state === "Active" || judged.trouble !== undefined) return judged;
  const message = row?.message ?? "its replicas move to the other sites";
  return troubled("Deploying", { reason: REASONS.Moving, message });
}

/**
 * Reports that the operator of another cluster is dead, in which case its runtimes keep their last
 * status.
 */
export function operatorSilenceOf(
  { environments }: ObservedPackage,
  { place }: Pick<Site, "place">,
): Told | undefined {
  const conditions = place.remote ? environments.get(place.name)?.status?.conditions : undefined;
  return conditions?.find(
    ({ type, status }) => type === types.OPERATOR_READY && status === "False",
  );
}

function judgeGroup(plan: DeploymentPlan): readonly JudgedRuntime[] {
  if (plan.group === undefined) return [];
  const { existing: group } = plan.group;
  const tell = (reason: string, message: string): Told => {
    return { reason, message: `${plan.deployment.name}: ${message}` };
  };
  const stalled = group && conditionOf(group, types.STALLED);
  const isDown = group !== undefined && conditionOf(group, types.DATA_READY)?.status === "False";
  if (stalled?.status === "True") {
    const problems = atOrigins(group?.status?.problems ?? [], groupOrigins(plan));
    const isMistyped = group?.status?.problems?.some(({ path }) => path === "spec.shardType");
    const fix = isMistyped === true ? `; ${RECREATE}` : "";
    const told = tell(REASONS.ChildStalled, whyStalled(stalled, problems) + fix);
    return [{ condition: isDown ? "Down" : "Pending", trouble: { ...told, stalled: told } }];
  }
  const ready = group && conditionOf(group, types.READY);
  if (ready?.status === "True") return [];
  const trouble =
    ready === undefined
      ? tell(REASONS.WaitingForChildren, "its OdgmGroup has not reported yet")
      : tell(ready.reason, ready.message);
  return [{ condition: "Pending", trouble }];
}

function groupRowOf({ group }: DeploymentPlan, { place }: Site): GroupSiteStatus | undefined {
  return group?.existing?.status?.sites?.find(({ environment }) => environment === place.name);
}

function rowOf(
  { environments }: ObservedPackage,
  plan: DeploymentPlan,
  site: Site,
  { condition, trouble }: JudgedRuntime,
): DeploymentSiteStatus {
  const environment = site.place.name;
  const row = groupRowOf(plan, site);
  const where = `${plan.deployment.name} in ${environment}: `;
  const message = trouble?.message.slice(where.length) ?? row?.message;
  return present({
    environment,
    number: row?.number,
    condition,
    state: stateOf(plan, site, row),
    message: message && cutText(message, MESSAGE_MAX),
    replicas: row?.replicas,
    leaders: row?.leaders,
    ifLost: plan.group === undefined ? ("Data" as const) : row?.ifLost,
    gatewayAddress: environments.get(environment)?.spec.gatewayAddress,
  });
}

function stateOf(
  { group }: DeploymentPlan,
  { state, place, existing }: Site,
  row: GroupSiteStatus | undefined,
): DeploymentSiteStatus["state"] {
  if (state === "Lost") return "Lost";
  if (place.problem !== undefined) return "Unreachable";
  if (group !== undefined) return row?.state ?? "Joining";
  return existing?.status?.acceptedGeneration === undefined ? "Joining" : "Ready";
}
