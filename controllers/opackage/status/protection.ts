// The conditions Protected and RulesWarning of a package. They describe the runtimes that exist, so
// rules in an edit that was refused never count as enforced.

import type { Condition, ConditionDraft } from "#api/meta/index.ts";
import { conditions as types, REASONS } from "#api/meta/index.ts";
import { wireClassId, type ClassRuntime, type ResolvedClass } from "#api/oaas/v1alpha1/index.ts";
import { accessOf, rulesDigest } from "#api/workload/oaas/access/class-access.ts";
import { ADD_RULES, OPEN_TO_ALL, present, protectedCondition } from "#controllers/objects/index.ts";

import type { PackagePlan } from "../plan.ts";
import type { DeploymentPlan } from "../plan/deployments.ts";
import type { ForeignRuntime, ObservedPackage } from "../plan/observed.ts";
import { deployedClass } from "../plan/resolve.ts";
import { KEEPS_RULES } from "./sites.ts";

const NOT_APPLIED = "this version of the package is not applied (see Ready)";

/** The conditions that a package reports about its rules. */
export interface PackageProtection {
  /** Protected, and RulesWarning if a runtime has it. */
  readonly conditions: readonly ConditionDraft[];
  /** The condition Protected, if Ready has to wait for it. */
  readonly awaited: ConditionDraft | undefined;
}

/** Computes the protection conditions. `isHalted` is true while the spec is not being applied. */
export function protectionOf(
  observed: ObservedPackage,
  plan: PackagePlan,
  isHalted: boolean,
): PackageProtection {
  const warnings = observed.runtimes.flatMap((runtime) => {
    const found = runtime.status?.conditions?.find(({ type }) => type === types.RULES_WARNING);
    return found === undefined ? [] : [ofRuntime(runtime, found)];
  });
  const [first] = warnings;
  const message = warnings.map((warning) => warning.message).join("; ");
  const awaited = hasRules(observed, plan, isHalted)
    ? rulesCondition(observed, plan, isHalted)
    : undefined;
  const open = `the package has no rules: ${OPEN_TO_ALL}; on each class, ${ADD_RULES}`;
  const condition = awaited ?? protectedCondition("Open", open);
  return { conditions: [condition, ...(first ? [{ ...first, message }] : [])], awaited };
}

/** Whether the spec has rules, or a runtime keeps those of the last accepted spec. */
function hasRules(
  { package: { spec }, runtimes }: ObservedPackage,
  plan: PackagePlan,
  isHalted: boolean,
): boolean {
  const resolutions = [...plan.classes, ...plan.deployments.flatMap((d) => d.resolution ?? [])];
  const bodies = [...(spec.classes ?? []), ...resolutions.map(({ resolved }) => resolved)];
  const keepsRules = isHalted && runtimes.some((one) => one.spec.resolvedClass?.allow);
  return keepsRules || bodies.some(({ allow }) => allow !== undefined);
}

function rulesCondition(
  { package: { spec }, runtimes, foreignRuntimes = [] }: ObservedPackage,
  plan: PackagePlan,
  isHalted: boolean,
): ConditionDraft {
  const wanted = new Map(
    plan.deployments.flatMap(({ resolution, runtimes: targets }) =>
      targets.map(({ name }) => [name, resolution && deployedClass(spec, resolution)] as const),
    ),
  );
  const states = [
    ...runtimes.map((runtime) =>
      runtimeCondition(runtime, wanted.get(runtime.metadata.name ?? ""), isHalted),
    ),
    ...foreignRuntimes.map((foreign) => foreignCondition(foreign, plan)),
    ...plan.deployments.flatMap(unreachableConditions),
  ];
  const worst =
    states.find(({ reason }) => reason === REASONS.Open) ??
    states.find(({ status }) => status !== "True");
  if (worst !== undefined) return worst;
  const names = new Set(runtimes.map(({ metadata }) => metadata.name));
  if ([...wanted.keys()].some((name) => !names.has(name)) || (isHalted && names.size === 0)) {
    return protectedCondition("Pending", isHalted ? NOT_APPLIED : "a class is not deployed yet");
  }
  const message =
    states.length === 0
      ? "the classes have rules, and none is deployed"
      : "gateways, data pods and function pods have the present rules of every class";
  return protectedCondition("Protected", message);
}

function unreachableConditions({
  class: cls,
  runtimes,
}: DeploymentPlan): readonly ConditionDraft[] {
  return runtimes
    .filter(({ place }) => place.problem !== undefined)
    .map(({ place }) => `${cls} in ${place.name} cannot be reached and ${KEEPS_RULES}`)
    .map((message) => protectedCondition("Pending", message));
}

/**
 * The condition of a runtime in which another package deploys one of our classes. Its rules come
 * from this package, and its caller settings from its owner.
 */
function foreignCondition({ owner, runtime }: ForeignRuntime, plan: PackagePlan): ConditionDraft {
  const { class: cls, resolvedClass } = runtime.spec;
  const declared = plan.classes.find(({ member }) => wireClassId(member) === cls)?.resolved;
  const wanted = declared && present({ ...declared, callers: resolvedClass?.callers });
  const condition = runtimeCondition(runtime, wanted, false);
  return { ...condition, message: `OPackage ${owner}: ${condition.message}` };
}

/** `wanted` is undefined if the spec no longer has this runtime, or cannot resolve its class. */
function runtimeCondition(
  runtime: ClassRuntime,
  wanted: ResolvedClass | undefined,
  isHalted: boolean,
): ConditionDraft {
  const { metadata, spec, status } = runtime;
  if (spec.resolvedClass?.allow === undefined) {
    const open = `${spec.class} is still open: ${OPEN_TO_ALL}`;
    return isHalted
      ? protectedCondition("Open", `the rules are not in force, because ${NOT_APPLIED}; ${open}`)
      : protectedCondition("Pending", open);
  }
  if (digestOf(wanted) !== digestOf(spec.resolvedClass)) {
    const kept = `${spec.class} keeps its last accepted rules and keys`;
    return protectedCondition("Pending", isHalted ? `${kept}, because ${NOT_APPLIED}` : kept);
  }
  const isCurrent = status?.observedGeneration === metadata.generation;
  const found = status?.conditions?.find(({ type }) => type === types.PROTECTED);
  if (isCurrent && found !== undefined) return ofRuntime(runtime, found);
  return protectedCondition("Pending", `${spec.class}: its runtime has not reported yet`);
}

function digestOf(cls: ResolvedClass | undefined): string | undefined {
  return rulesDigest("", "", accessOf(cls));
}

function ofRuntime({ spec }: ClassRuntime, condition: Condition): ConditionDraft {
  const { type, status, reason, message } = condition;
  return { type, status, reason, message: `${spec.class}: ${message}` };
}
