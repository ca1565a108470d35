// The condition NfrMet of a package, which is the worst of its runtimes in all sites, and the
// Events about it. The package adds one verdict of its own: an availability beyond its limits.
import { cutText } from "#api/base/index.ts";
import { conditions as types, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import { effectiveEnforcement, type FunctionRequirements } from "#api/oaas/v1alpha1/index.ts";

import type { DeploymentPlan } from "../plan/deployments.ts";
import type { ObservedPackage } from "../plan/observed.ts";
import { conditionOf } from "./runtime.ts";
import { operatorSilenceOf } from "./sites.ts";

/** An Event of the package. */
export interface PackageEvent {
  readonly type: "Normal" | "Warning";
  readonly reason: string;
  readonly message: string;
}

/** A message describes at most this many runtimes, each in at most `TEXT_MAX` characters. */
const NAMED_MAX = 3;
const TEXT_MAX = 320;

/**
 * NfrMet, unless no deployment has a goal. A Warning tells of each new reason for False, and a
 * Normal Event of the recovery.
 */
export function mirrorGoals(
  observed: ObservedPackage,
  plans: readonly DeploymentPlan[],
): { readonly conditions: readonly ConditionDraft[]; readonly events: readonly PackageEvent[] } {
  const reports = plans
    .filter(isJudged)
    .flatMap((plan) => reportsOf(observed, plan))
    .toSorted((a, b) => rank(a) - rank(b));
  const [worst] = reports;
  if (worst === undefined) return { conditions: [], events: [] };
  const { status, reason } = worst;
  const texts = reports.filter((one) => one.status === status).map((one) => one.message);
  const more = texts.length > NAMED_MAX ? [`and ${texts.length - NAMED_MAX} more`] : [];
  const named = texts.slice(0, NAMED_MAX).map((text) => cutText(text, TEXT_MAX));
  const met = { type: types.NFR_MET, status, reason, message: [...named, ...more].join("; ") };
  const stored = observed.package.status?.conditions?.find(({ type }) => type === types.NFR_MET);
  return { conditions: [met], events: eventsOf(met, stored) };
}

function eventsOf(
  { status, reason, message }: ConditionDraft,
  stored: ConditionDraft | undefined,
): readonly PackageEvent[] {
  if (status === "False" && stored?.reason !== reason)
    return [{ type: "Warning", reason, message }];
  const isWell = status === "True" || reason === REASONS.Unproven;
  const hasRecovered = isWell && stored?.status === "False";
  return hasRecovered ? [{ type: "Normal", reason, message }] : [];
}

/** The worst comes first, in the order that a runtime uses among its own goals. */
function rank({ status, reason }: ConditionDraft): number {
  if (status === "False") return reason === REASONS.OutOfReach ? 0 : 1;
  if (status === "Unknown") return reason === REASONS.Unproven ? 3 : 2;
  return 4;
}

function isJudged({ deployment, functions, disabled }: DeploymentPlan): boolean {
  if (disabled || effectiveEnforcement(deployment.enforcement).mode === "Disabled") return false;
  return [deployment, ...functions.map(({ spec }) => spec)].some((one) =>
    hasGoal(one.requirements),
  );
}

function hasGoal(asked: FunctionRequirements = {}): boolean {
  const { throughputRps, latencyMs, availability, backgroundDelayMs } = asked;
  return [throughputRps, latencyMs, availability, backgroundDelayMs].some((one) => Number(one) > 0);
}

/** A runtime that is missing, cannot be read or has not seen its spec counts as unknown. */
function reportsOf(observed: ObservedPackage, plan: DeploymentPlan): readonly ConditionDraft[] {
  const { deployment, runtimes, data } = plan;
  const type = types.NFR_MET;
  const unknown = { status: "Unknown", reason: REASONS.NoData, message: "not reported" } as const;
  const reports = runtimes.map((target): ConditionDraft => {
    const runtime = operatorSilenceOf(observed, target) ? undefined : target.existing;
    const { status, reason, message } = (runtime && conditionOf(runtime, type)) ?? unknown;
    const site = runtimes.length > 1 ? ` in ${target.place.name}` : "";
    return { type, status, reason, message: `${deployment.name}${site}: ${message}` };
  });
  if (data?.outOfReach !== undefined) {
    const message = `${deployment.name}: ${data.outOfReach}`;
    return [{ type, status: "False", reason: REASONS.OutOfReach, message }, ...reports];
  }
  if (reports.length > 0) return reports;
  const { status, reason, message } = unknown;
  return [{ type, status, reason, message: `${deployment.name}: ${message}` }];
}
