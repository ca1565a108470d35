// The state of the running deployments while a spec is refused or held and so does not describe
// them.

import { conditions as types, LABELS, labelValue, REASONS } from "#api/meta/index.ts";
import type {
  ClassRuntime,
  DeploymentCondition,
  DeploymentStatus,
} from "#api/oaas/v1alpha1/index.ts";

/** The state of the pods of a stalled runtime, which keep its last accepted spec. */
export function stalledCondition({ spec, status }: ClassRuntime): DeploymentCondition {
  if (status?.acceptedGeneration === undefined) return "Down";
  const isOff =
    spec.state === "Disabled" && status.acceptedGeneration === status.observedGeneration;
  const data = status.conditions?.find(({ type }) => type === types.DATA_READY);
  if (isOff || data?.status !== "True" || data.reason === REASONS.Disabled) return "Down";
  const states = (status.functions ?? [])
    .filter(({ reason }) => reason !== REASONS.Disabled)
    .map(({ condition }) => condition);
  if (states.includes("Down")) return "Down";
  if (states.includes("Deploying")) return "Deploying";
  // A Pending function has no Deployment: only the refused spec has it.
  const hasNoPods = states.length > 0 && !states.includes("Running");
  return hasNoPods && status.collection === undefined ? "Down" : "Running";
}

const WORST_FIRST: readonly DeploymentCondition[] = ["Down", "Deploying", "Pending", "Running"];

/**
 * Gives each deployment the condition of the runtimes that exist, and adds the deployments that
 * only the last accepted spec has.
 */
export function asRunning(
  planned: readonly DeploymentStatus[],
  runtimes: readonly ClassRuntime[],
  conditionOf: (runtime: ClassRuntime) => DeploymentCondition,
): readonly DeploymentStatus[] {
  const nameOf = ({ metadata }: ClassRuntime): string =>
    metadata.labels?.[LABELS.instance] ?? metadata.name ?? "";
  const names = new Set(planned.map(({ name }) => labelValue(name)));
  const message = "kept from the last accepted spec";
  const dropped = [...new Set(runtimes.map(nameOf))].filter((name) => !names.has(name));
  return [...planned, ...dropped.map((name) => ({ name, message }))].map(
    (status: DeploymentStatus) => {
      const own = runtimes.filter((runtime) => nameOf(runtime) === labelValue(status.name));
      const condition = WORST_FIRST.find((one) => own.map(conditionOf).includes(one));
      if (condition === undefined || condition === status.condition) return status;
      return { ...status, condition, message };
    },
  );
}
