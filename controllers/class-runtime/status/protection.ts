// Whether the rules of a class are enforced on every path to it, and warnings about rules that are
// valid but may not do what their author expects.

import { conditions as types, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import { accessOf, rulesDigest } from "#api/workload/oaas/access/class-access.ts";
import { protectedCondition, rulesOf } from "#controllers/objects/index.ts";

import type { ObservedRuntime, RuntimePlan } from "../plan.ts";
import { namespaceOf } from "../render/names.ts";
import { hasTrust } from "../render/trust.ts";
import { judgeKnativeService } from "./knative.ts";

/** The part of the status that a class with rules has. */
export interface ProtectionStatus {
  readonly condition: ConditionDraft;
  readonly warnings: readonly ConditionDraft[];
  /** The value of `status.confirmedRules`. */
  readonly confirmedRules: string | undefined;
}

/**
 * Returns the protection status, or undefined for an open class. `isHalted` is true while the spec
 * is not being applied.
 */
export function protectionStatus(
  observed: ObservedRuntime,
  plan: RuntimePlan,
  isHalted: boolean,
): ProtectionStatus | undefined {
  const { runtime } = observed;
  const { spec } = runtime;
  const digest = rulesDigest(namespaceOf(runtime), spec.class, accessOf(spec.resolvedClass));
  if (digest === undefined) return undefined;
  const gateway = gatewayLack(observed, digest);
  const lack =
    membersLack(observed, plan) ?? podsLack(observed) ?? gateway ?? siblingLack(observed);
  const suffix = isHalted ? "; the spec is not applied (see Ready)" : "";
  const condition =
    lack === undefined
      ? protectedCondition("Protected", "gateways, data pods and function pods have the rules")
      : protectedCondition(isHalted && wasOpen(observed) ? "Open" : "Pending", lack + suffix);
  const confirmedRules = gateway === undefined ? digest : undefined;
  return { condition, warnings: warningsOf(observed, plan), confirmedRules };
}

/** Whether the version that runs has no rules. */
function wasOpen({ runtime: { status }, collection }: ObservedRuntime): boolean {
  if (collection !== undefined) return collection.spec.resolvedClass?.allow === undefined;
  const before = status?.conditions?.find(({ type }) => type === types.PROTECTED);
  const isOpen = before === undefined || before.reason === REASONS.Open;
  return isOpen && status?.acceptedGeneration !== undefined;
}

function membersLack({ collection }: ObservedRuntime, plan: RuntimePlan): string | undefined {
  if (collection === undefined) return plan.collection && "the collection is not created yet";
  const { metadata, spec, status } = collection;
  if (spec.resolvedClass?.allow === undefined) return "the data pods still accept every caller";
  const found = status?.conditions?.find(({ type }) => type === types.PROTECTED);
  if (found === undefined || status?.observedGeneration !== metadata.generation) {
    return "the collection has not reported yet";
  }
  return found.status === "True" ? undefined : found.message;
}

/**
 * Describes which pods do not enforce the rules yet. Terminating pods count, because they answer
 * until they exit.
 */
function podsLack({
  runtime,
  deployments,
  knativeServices,
  pods,
}: ObservedRuntime): string | undefined {
  const pod = pods.find(
    ({ spec, status }) =>
      !hasTrust(spec) && status?.phase !== "Failed" && status?.phase !== "Succeeded",
  );
  if (pod !== undefined) return `pod ${pod.metadata?.name ?? ""} does not verify its callers`;
  const old = [...deployments].find(([, { spec }]) => !hasTrust(spec?.template.spec));
  if (old !== undefined) return `the pods of Deployment ${old[0]} do not verify their callers`;
  // Until the first revision with rules is ready, a call may start a pod of the previous one.
  const before = runtime.status?.conditions?.find(({ type }) => type === types.PROTECTED);
  const knative = [...(knativeServices ?? [])].find(
    ([, one]) =>
      !hasTrust(one.spec?.template.spec) ||
      (before?.status !== "True" && !judgeKnativeService(one, []).settled),
  );
  return (
    knative && `Knative Service ${knative[0]} is not ready with a revision that verifies callers`
  );
}

/**
 * Describes a gateway that lacks the current rules, if any. Once all gateways have confirmed them,
 * only a report without them counts, not a missing report. A gateway that starts later gets the
 * current routes, so restarts do not change the condition.
 */
function gatewayLack({ runtime, rules }: ObservedRuntime, digest: string): string | undefined {
  const isConfirmed = runtime.status?.confirmedRules === digest;
  if (rules?.gateways === undefined) return isConfirmed ? undefined : "no gateway was asked yet";
  const behind = rules.gateways.find(({ digests }) => !(digests?.has(digest) ?? isConfirmed));
  if (behind === undefined) return undefined;
  return behind.digests === undefined
    ? `gateway ${behind.name} does not report its rules on its health port`
    : `gateway ${behind.name} does not have the present rules yet`;
}

function siblingLack({ siblings }: ObservedRuntime): string | undefined {
  const open = siblings?.find(({ hasRules }) => !hasRules);
  const fix = "give it rules or remove it, which erases its data under deletionPolicy Delete";
  return open && `${open.name} of the same package is open, and its calls skip the rules; ${fix}`;
}

/**
 * Returns at most one condition, with the reason of the most serious warning and the text of all
 * warnings.
 */
function warningsOf(observed: ObservedRuntime, plan: RuntimePlan): readonly ConditionDraft[] {
  const zenoh = "a class with rules is not served over Zenoh, which carries no identity";
  const isOnZenoh = plan.zenohRouters.length > 0 && plan.collection !== undefined;
  const found = [
    { reason: REASONS.KnativeIngress, message: knativeIngress(plan) },
    { reason: REASONS.FoldedIds, message: foldedIds(observed, plan) },
    { reason: REASONS.UnknownMethod, message: unknownMethods(observed, plan) },
    { reason: REASONS.ZenohNotServed, message: isOnZenoh ? zenoh : undefined },
  ].filter(({ message }) => message !== undefined);
  const [first] = found;
  if (first === undefined) return [];
  const message = found.map((warning) => warning.message).join("; ");
  return [{ type: types.RULES_WARNING, status: "True", reason: first.reason, message }];
}

/** A network policy cannot tell callers apart behind Knative's ingress. */
function knativeIngress({ functions }: RuntimePlan): string | undefined {
  const names = functions.filter((fn) => fn.knative?.hasService).map((fn) => fn.spec.name);
  if (names.length === 0) return undefined;
  const fix = "verify x-oprc-caller there, as the SDK does";
  return `every pod of the cluster can call ${names.join(", ")} through Knative; ${fix}`;
}

function foldedIds(
  { runtime, collection }: ObservedRuntime,
  plan: RuntimePlan,
): string | undefined {
  const cls = runtime.spec.resolvedClass ?? {};
  const ids = plan.collection ? collection?.status?.objectIds : (cls.objectIds ?? "Folded");
  const rule = rulesOf(cls).find(
    ({ text }) => /\bobject\s*(\.\s*id\b|\[\s*["']id)/.test(text) && /\bcaller\b/.test(text),
  );
  if (ids !== "Folded" || rule === undefined) return undefined;
  const effect = "object ids are Folded, so ids that differ only in case name one object";
  return `${rule.path} compares object.id with the caller, but ${effect}; set objectIds: Exact`;
}

/** A misspelled name would leave the real method with the rule of its class. */
function unknownMethods({ runtime }: ObservedRuntime, plan: RuntimePlan): string | undefined {
  const { resolvedClass, functions = [] } = runtime.spec;
  const code = functions.find(({ provision }) => provision?.code !== undefined);
  if (code === undefined || plan.methods.length === 0) return undefined;
  const names = (resolvedClass?.functions ?? [])
    .filter((binding) => binding.allow !== undefined && binding.function === code.name)
    .map(({ name }) => name)
    .filter((name) => !plan.methods.some((method) => method.name === name));
  if (names.length === 0) return undefined;
  return `there is a rule for ${names.join(", ")}, but the code has no such method`;
}
