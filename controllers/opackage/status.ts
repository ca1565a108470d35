// Computes the status of a package from the observed state, never from what was only requested.
// Problems of its runtimes, down to a pod that cannot pull its image, are reported here too, with
// the paths of the package.

import type { ConditionDraft } from "#api/meta/index.ts";
import { ANNOTATIONS, conditions as types, LABELS, REASONS } from "#api/meta/index.ts";
import type {
  ClassRuntime,
  ClassStatus,
  DeploymentCondition,
  DeploymentStatus,
  OPackageStatus,
  ResourceRef,
} from "#api/oaas/v1alpha1/index.ts";
import { CLASS_RUNTIME, DEFAULT_ENVIRONMENT } from "#api/oaas/v1alpha1/index.ts";
import {
  counted,
  mirrorFailingCalls,
  mirrorPodFaults,
  mirrorRetainedData,
  nonEmpty,
  present,
  ready,
} from "#controllers/objects/index.ts";

import type { PackagePlan } from "./plan.ts";
import type { DeploymentPlan } from "./plan/deployments.ts";
import type { ObservedPackage } from "./plan/observed.ts";
import { planEnding } from "./plan/ending.ts";
import type { RemoteCall } from "./plan/remote.ts";
import { remoteRuntimesOf } from "./plan/remote-record.ts";
import { mirrorGoals, type PackageEvent } from "./status/goals.ts";
import { implicitEvents, implicitOf } from "./status/implicit.ts";
import { servedMigrationsOf } from "./status/migrations.ts";
import { telemetryConditions } from "./status/telemetry.ts";
import { protectionOf } from "./status/protection.ts";
import { replicationConditions, replicationFields, survivedByAll } from "./status/replication.ts";
import { asRunning } from "./status/running.ts";
import type { JudgedRuntime, Told, Trouble } from "./status/runtime.ts";
import { isPassing, runningCondition } from "./status/runtime.ts";
import { judgeSites } from "./status/sites.ts";
import { packageWarning, pendingUpgrade } from "./status/warning.ts";

/** Status fields besides conditions and observedGeneration. */
export type OPackageFields = Omit<OPackageStatus, "observedGeneration" | "conditions">;

/** The fields, conditions and Events of a package's status. */
export interface OPackageStatusDraft {
  readonly fields: OPackageFields;
  readonly conditions: readonly ConditionDraft[];
  readonly events: readonly PackageEvent[];
}

/** The part of a pass's outcome that the status depends on. */
export type PassOutcome =
  | { readonly kind: "applied" | "held" | "failed" | "finalizing" }
  | {
      readonly kind: "refused";
      /** A refusal that did not come from the plan, such as for an unserved field or a child. */
      readonly refusal?: {
        readonly reason: string;
        readonly message: string;
        readonly path?: string;
      };
    };

const REFS_MAX = 64;
const MESSAGE_MAX = 1024;
const WHY_MAX = 16;

/** Computes the status of the OPackage. */
export function computeStatus(
  observed: ObservedPackage,
  plan: PackagePlan,
  outcome: PassOutcome,
): OPackageStatusDraft {
  const isHalted = outcome.kind === "refused" || plan.halt !== undefined;
  const isApplied = outcome.kind === "applied";
  const judged = plan.deployments.map((deployment) =>
    judgeDeployment(observed, deployment, plan.calls, { isHalted, isApplied }),
  );
  const isEnding = observed.package.metadata.deletionTimestamp !== undefined;
  const leaving = leavingDeployments(observed, plan);
  const valid = validCondition(plan);
  const planned = plannedCondition(plan, outcome);
  const replication = replicationConditions(observed.runtimes, plan.deployments);
  const lacksCopies = replication.some(
    ({ type, status }) => type === types.FULLY_REPLICATED && status === "False",
  );
  const wanted = judged.map((one) => one.status);
  const deployments = isHalted
    ? asRunning(wanted, observed.runtimes, runningCondition)
    : [...wanted, ...leaving];
  const deployed = deployedCondition(judged, leaving, lacksCopies, deployments.length);
  const { conditions: protection, awaited: rules } = protectionOf(observed, plan, isHalted);
  const calls = mirrorFailingCalls(observed.package, observed.runtimes);
  const retained = mirrorRetainedData(observed.package, observed.runtimes);
  const goals = mirrorGoals(observed, plan.deployments);
  return {
    fields: present({
      acceptedGeneration: isApplied
        ? (observed.package.metadata.generation ?? 0)
        : observed.package.status?.acceptedGeneration,
      classes: nonEmpty(plan.classes.map((one) => classStatus(one, observed))),
      deployments: nonEmpty(deployments),
      classNames: columnText((observed.package.spec.classes ?? []).map(({ name }) => name)),
      deploymentConditions: columnText(deployments.flatMap(({ condition }) => condition ?? [])),
      survives: survivedByAll(observed.runtimes),
      resourceRefs: nonEmpty(
        observed.runtimes.slice(0, REFS_MAX).map((one) => refOf(one, observed)),
      ),
      remoteRuntimes: nonEmpty(remoteRuntimesOf(observed, isEnding ? [] : plan.calls)),
      erasable: nonEmpty(plan.removal.erasable),
    }),
    conditions: [
      ...summary(observed, plan, { valid, planned, deployed, rules, judged }),
      valid,
      planned,
      deployed,
      ...replication,
      ...retained.conditions,
      ...protection,
      ...telemetryConditions(observed),
      ...packageWarning(plan, observed.package.spec.durableCalls),
      ...pendingUpgrade(plan),
      ...calls.conditions,
      ...goals.conditions,
      ...mirrorPodFaults(observed.runtimes),
    ],
    events: [
      ...calls.events,
      ...goals.events,
      ...retained.events,
      ...implicitEvents(observed, isApplied ? plan.deployments : []),
    ],
  };
}

/** A printer column shows only the first match of its path, so lists are joined here. */
function columnText(values: readonly string[]): string | undefined {
  return nonEmpty([...new Set(values)])?.join(",");
}

function classStatus(
  resolution: PackagePlan["classes"][number],
  { runtimes }: ObservedPackage,
): ClassStatus {
  return present({
    name: resolution.member.name,
    inherited: nonEmpty(resolution.inherited),
    hash: resolution.hash,
    migrations: servedMigrationsOf(runtimes, resolution.member),
  });
}

function refOf(runtime: ClassRuntime, { remotes }: ObservedPackage): ResourceRef {
  const { environment = DEFAULT_ENVIRONMENT } = runtime.spec;
  return present({
    kind: CLASS_RUNTIME.kind,
    name: runtime.metadata.name ?? "",
    environment: remotes?.get(environment)?.runtimes.includes(runtime) ? environment : undefined,
  });
}

/** The status of a deployment, derived from those of its runtimes. */
interface JudgedDeployment {
  readonly status: DeploymentStatus;
  /** Why the deployment is not in its desired state; undefined if it is. */
  readonly trouble: Trouble | undefined;
  /** Why a site or the group waits for an edit, even if another site has worse trouble. */
  readonly stalled: Told | undefined;
}

function judgeDeployment(
  observed: ObservedPackage,
  plan: DeploymentPlan,
  calls: readonly RemoteCall[],
  { isHalted, isApplied }: { readonly isHalted: boolean; readonly isApplied: boolean },
): JudgedDeployment {
  const { judged: runtimes, rows, isCovered } = judgeSites(observed, plan, calls);
  const fatal = rows.filter(({ ifLost }) => ifLost === "Data");
  const pending: JudgedRuntime[] =
    plan.pending === undefined && plan.runtimes.length > 0
      ? []
      : [
          {
            condition: "Pending",
            trouble: {
              reason: REASONS.Pending,
              message: plan.pending ?? "it is not planned yet",
            },
          },
        ];
  const ranked = [...runtimes, ...pending].toSorted((a, b) => rank(b) - rank(a));
  const [worst] = ranked;
  const asleep = runtimes.find((runtime) => runtime.asleep !== undefined)?.asleep;
  const message = worst?.trouble?.message ?? (plan.disabled ? "disabled: not served" : asleep);
  return {
    trouble: worst?.trouble,
    stalled: ranked.flatMap(({ trouble }) => trouble?.stalled ?? [])[0],
    status: present({
      name: plan.deployment.name,
      implicit: implicitOf(observed, plan, isApplied),
      condition: worst?.condition === "Down" && isCovered ? "Deploying" : worst?.condition,
      message: message?.slice(0, MESSAGE_MAX),
      environments: nonEmpty(plan.runtimes.map((target) => target.place.name)),
      address: addressOf(observed, plan),
      replicas: plan.data?.running.replicas,
      partitions: plan.data?.running.partitions,
      shardType: plan.data?.shardType,
      ...replicationFields(plan, !isHalted),
      why: nonEmpty(plan.why.slice(0, WHY_MAX)),
      sites: nonEmpty(rows),
      fatalLosses: nonEmpty(fatal.map(({ environment }) => environment)),
    }),
  };
}

/** The address of a deployment, as its runtimes report it. */
function addressOf(observed: ObservedPackage, plan: DeploymentPlan): string | undefined {
  const names = new Set(plan.runtimes.map((target) => target.name));
  const own = observed.runtimes.filter(({ metadata }) => names.has(metadata.name ?? ""));
  return own.find(({ status }) => status?.address !== undefined)?.status?.address;
}

/**
 * The priority of a problem in the status: outages first, then problems that need an edit, then
 * unconfirmed sites, which serve no call at all.
 */
function weight(trouble: Trouble | undefined): number {
  return (
    (trouble?.isOutage === true ? 20 : 0) +
    (trouble?.stalled === undefined ? 0 : 10) +
    (trouble?.reason === REASONS.Unconfirmed ? 5 : 0)
  );
}

/** Down is worse than Deploying, which is worse than Pending; see {@link weight} for the rest. */
function rank(runtime: JudgedRuntime): number {
  const order: readonly DeploymentCondition[] = [
    "Running",
    "Pending",
    "Deploying",
    "Down",
    "Deleted",
  ];
  return order.indexOf(runtime.condition) + weight(runtime.trouble);
}

/** Deployments that are no longer wanted and whose runtimes are still there. */
function leavingDeployments(
  observed: ObservedPackage,
  plan: PackagePlan,
): readonly DeploymentStatus[] {
  const wanted = new Set(plan.deployments.flatMap((d) => d.runtimes.map((target) => target.name)));
  const names = new Set(plan.deployments.map((d) => d.deployment.name));
  const leaving = observed.runtimes.filter(
    (runtime) => !wanted.has(runtime.metadata.name ?? "") && plan.halt === undefined,
  );
  const byName = new Map<string, DeploymentStatus>();
  for (const runtime of leaving) {
    const name = runtime.metadata.labels?.[LABELS.instance] ?? runtime.metadata.name ?? "";
    if (names.has(name) || byName.has(name)) continue;
    byName.set(name, {
      name,
      condition: "Deleted",
      message: "removed from the package; its runtime is being deleted",
      environments: [runtime.spec.environment ?? DEFAULT_ENVIRONMENT],
    });
  }
  return [...byName.values()];
}

function validCondition(plan: PackagePlan): ConditionDraft {
  const wrong = plan.problems.filter((problem) => problem.reason === REASONS.Invalid);
  const draft = { type: types.VALID };
  if (wrong.length > 0) {
    const told = wrong.map((problem) => `${problem.path}: ${problem.message}`).join("; ");
    return { ...draft, status: "False", reason: REASONS.Invalid, message: told };
  }
  if (plan.missing.length > 0) {
    const message = `spec.dependencies: waiting for ${plan.missing.join(", ")}`;
    return { ...draft, status: "Unknown", reason: REASONS.WaitingForDependency, message };
  }
  const message = "the package is consistent";
  return { ...draft, status: "True", reason: REASONS.Succeeded, message };
}

function plannedCondition(plan: PackagePlan, outcome: PassOutcome): ConditionDraft {
  const draft = { type: types.PLANNED };
  if (outcome.kind === "refused" && outcome.refusal !== undefined) {
    const { reason, path, message } = outcome.refusal;
    const told = path === undefined ? message : `${path}: ${message}`;
    return { ...draft, status: "False", reason, message: told };
  }
  if (plan.halt?.kind === "refused") {
    const { reason, message } = plan.halt;
    return { ...draft, status: "False", reason, message };
  }
  const pending = plan.deployments.find((deployment) => deployment.pending !== undefined);
  if (pending !== undefined) {
    const message = `${pending.deployment.name}: ${pending.pending ?? ""}`;
    return { ...draft, status: "False", reason: REASONS.Pending, message };
  }
  const message = `${counted(plan.deployments.length, "deployment")} planned`;
  return { ...draft, status: "True", reason: REASONS.Succeeded, message };
}

function deployedCondition(
  judged: readonly JudgedDeployment[],
  leaving: readonly DeploymentStatus[],
  lacksCopies: boolean,
  existing: number,
): ConditionDraft {
  const draft = { type: types.DEPLOYED };
  const troubled = judged.filter((deployment) => deployment.trouble !== undefined);
  const isDown = (one: JudgedDeployment): number => (one.status.condition === "Down" ? 1 : 0);
  const [worst] = troubled.toSorted(
    (a, b) => weight(b.trouble) + isDown(b) - weight(a.trouble) - isDown(a),
  );
  if (worst?.trouble !== undefined) {
    const { reason, message } = worst.trouble;
    const others = troubled.length - 1;
    const more = others === 0 ? "" : `; ${counted(others, "more deployment")} not yet as wanted`;
    return { ...draft, status: "False", reason, message: message + more };
  }
  const [gone] = leaving;
  if (gone !== undefined) {
    const message = `${gone.name}: ${gone.message ?? ""}`;
    return { ...draft, status: "False", reason: REASONS.Deleting, message };
  }
  if (judged.length === 0 && existing > 0) {
    const message = `the spec is not in effect: ${counted(existing, "earlier deployment")} stayed`;
    return { ...draft, status: "False", reason: REASONS.Pending, message };
  }
  if (judged.length === 0) {
    const message = "spec.deployments is empty: nothing runs, other packages may use the classes";
    return { ...draft, status: "True", reason: REASONS.NothingDeployed, message };
  }
  const state = lacksCopies ? "serving, with fewer copies than planned" : "as wanted";
  const message = `${counted(judged.length, "deployment")} ${state}${longAddresses(judged)}`;
  return { ...draft, status: "True", reason: REASONS.Available, message };
}

/** The addresses with a namespace: those of classes whose short address another one owns. */
function longAddresses(judged: readonly JudgedDeployment[]): string {
  const addresses = judged.flatMap(({ status }) => status.address ?? []);
  const long = new Set(addresses.filter((address) => address.startsWith("/api/namespaces/")));
  if (long.size === 0) return "";
  const move = `the annotation ${ANNOTATIONS.shortAddressOwner} on both packages moves it`;
  const why = "another namespace has the short address";
  return `, reached at ${[...long].join(", ")}; ${why}, and ${move}`;
}

interface Parts {
  readonly valid: ConditionDraft;
  readonly planned: ConditionDraft;
  readonly deployed: ConditionDraft;
  /** The condition Protected of a package with rules. */
  readonly rules: ConditionDraft | undefined;
  readonly judged: readonly JudgedDeployment[];
}

/** Computes Ready, and Reconciling or Stalled if they are true. */
function summary(
  observed: ObservedPackage,
  plan: PackagePlan,
  parts: Parts,
): readonly ConditionDraft[] {
  if (observed.package.metadata.deletionTimestamp !== undefined) {
    const ending = planEnding(observed);
    if (ending.kind === "done") return [ready("False", REASONS.Deleting, "it is being deleted")];
    return [ready("False", ending.reason, ending.told)];
  }
  const { valid, planned, deployed, rules } = parts;
  const unready = [valid, planned, deployed, rules].find((part) => part && part.status !== "True");
  if (plan.halt?.kind === "held") {
    const { reason, message } = plan.halt;
    const fine = unready === undefined && reason === REASONS.Suspended;
    const also = reason === REASONS.Suspended && unready ? `; ${unready.message}` : "";
    return [ready(fine ? "True" : "False", reason, message + also)];
  }
  const [stalled] = parts.judged.flatMap((one) => one.stalled ?? []);
  if (stalled !== undefined) {
    const draft = ready("False", deployed.reason, deployed.message);
    return [draft, { ...stalled, type: types.STALLED, status: "True" }];
  }
  if (unready === undefined) {
    const off = observed.package.spec.state === "Disabled";
    return off
      ? [ready("True", REASONS.Disabled, "spec.state is Disabled: nothing is served")]
      : [ready("True", deployed.reason, deployed.message)];
  }
  const draft = ready("False", unready.reason, unready.message);
  return isPassing(unready.reason) ? [draft, reconciling(unready)] : [draft];
}

function reconciling(cause: ConditionDraft): ConditionDraft {
  return { type: types.RECONCILING, status: "True", reason: cause.reason, message: cause.message };
}
