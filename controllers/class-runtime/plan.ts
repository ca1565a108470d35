// Plans the next step of a ClassRuntime from its observation: whether it may be served at all
// (class name, environment, unsupported values), its template, and its numbers of function pods and
// data pods. A plan is complete even when it is refused, so that the status can still report the
// existing children.

import { REASONS } from "#api/meta/index.ts";
import {
  effectiveClassRuntime,
  effectiveEnvironment,
  effectiveFunction,
  provisionProtocol,
  type ClassRuntime,
  type EffectiveEnvironment,
  type Environment,
  type FunctionBinding,
  type FunctionConstraints,
  type FunctionRequirements,
  type FunctionSpec,
  type IndexDefinition,
  type MethodStatus,
  type NfrDecision,
} from "#api/oaas/v1alpha1/index.ts";
import { FUNCTION_PORTS } from "#api/workload/oaas/programs/function.ts";
import type { Collector } from "#api/workload/tracing.ts";
import type {
  FunctionUrlSettings,
  Halt,
  PodAllowance,
  Problem,
} from "#controllers/objects/index.ts";
import {
  accessProblems,
  ADD_RULES,
  haltAt,
  invalid,
  refusalOf,
  rulesRequired,
  unsupported,
} from "#controllers/objects/index.ts";

import { unsupportedValues } from "./fields.ts";
import { planBundles, type BundleCall, type BundlePlan } from "./plan/bundle.ts";
import { planLogReads, withExceptions, type ReadLogs } from "./plan/exceptions.ts";
import { withKnative } from "./plan/knative.ts";
import { withFreeze } from "./plan/freeze.ts";
import { withFunctionUrl } from "./plan/function-urls.ts";
import { codeRevisionOf, rolloutRevisionsOf } from "./plan/code-revision.ts";
import { indexesOf } from "./plan/indexes.ts";
import { methodsOf, withMethods } from "./plan/methods.ts";
import type { FunctionPlan, ObservedEnvironment, ObservedRuntime } from "./plan/observed.ts";
import { budgetProblems, withinBudget } from "./plan/goals/budget.ts";
import { goalsOf, isEnforced, planGoals, type ClassGoals } from "./plan/goals/class-goals.ts";
import type { DataShape } from "./plan/goals/data.ts";
import { partitionsWithPods, reserveDataPods } from "./plan/goals/data-pods.ts";
import { readMemory } from "./plan/goals/memory.ts";
import { DATA_NAME, entryOf, raisedOf } from "./plan/goals/raised.ts";
import { planRaises, type RaisePlan } from "./plan/goals/raises.ts";
import { AUTOSCALED_CPU, withRaisedRequests } from "./plan/goals/requests.ts";
import { podProblems } from "./plan/pod-settings.ts";
import { pythonSdkProblems } from "./plan/python-sdk.ts";
import { boundsOfScale, enforceScale, planScale, scaleProblems } from "./plan/scale.ts";
import { withSleep } from "./plan/sleep.ts";
import { missingSource, sourceProblems } from "./plan/source.ts";
import { choosePodTemplate, chooseTemplate, type ServedTemplate } from "./plan/template.ts";
import { planVersion } from "./plan/version.ts";
import { functionChildName, functionUrl } from "./render/names.ts";

export type { FunctionPlan, ObservedEnvironment, ObservedRuntime };

/** Settings of the operator that this controller needs. */
export interface ClassRuntimeDefaults extends FunctionUrlSettings {
  /** Image that runs classes from their source; without it they are refused. */
  readonly runnerImage?: string | undefined;
  /** Names of Secrets for that image, in the runtime's namespace. */
  readonly imagePullSecrets?: readonly string[] | undefined;
  /** The collector to which pods export their spans; undefined disables the export. */
  readonly collector?: Collector | undefined;
  /** Classes keep the format of stored calls that the former release can read. */
  readonly deferNewFormats?: boolean | undefined;
  /** Function pods get the egress rules of their own traffic. */
  readonly egressRules?: boolean | undefined;
  /** The pod settings that tenants may use; all if undefined. */
  readonly allowedPodSettings?: PodAllowance | undefined;
  /** Namespace of the gateway, the only caller from outside of the runtime's namespace. */
  readonly systemNamespace: string;
}

/** The shape of the data, including the counts that goals have raised. */
export interface CollectionPlan extends DataShape {
  /**
   * The number of data pods; 0 if the runtime is disabled, in which case the claims keep the data.
   */
  readonly nodes: number;
  readonly spread: "Hard" | "Soft";
}

/** The decisions of one pass over a runtime. `halt` is the reason to touch nothing, if any. */
export interface RuntimePlan {
  readonly halt: Halt | undefined;
  /** Template of Deployments and data pods. */
  readonly template: ServedTemplate;
  /** The chosen template is Knative; `template` is then the one for all other pods. */
  readonly isKnative: boolean;
  readonly templateReason: string;
  readonly functions: readonly FunctionPlan[];
  /** Methods of the class's code. */
  readonly methods: readonly MethodStatus[];
  readonly indexes: readonly IndexDefinition[];
  /** Identifies the code that serves them; undefined for a class without code. */
  readonly codeRevision: string | undefined;
  /** The revisions between which durable calls must not move; undefined outside of a rollout. */
  readonly rolloutRevisions: string | undefined;
  /** The plan of the class's collection; undefined for a class without data. */
  readonly collection: CollectionPlan | undefined;
  /** Labels of the nodes on which everything runs. */
  readonly nodeSelector: Readonly<Record<string, string>>;
  /** The Zenoh routers in whose network the objects are served as well. */
  readonly zenohRouters: readonly string[];
  readonly goals: ClassGoals;
  /** The resource requests, data replicas and partitions that goals have raised. */
  readonly raises: RaisePlan;
  /**
   * Why the class's code cannot be rolled out. Unlike `halt`, it delays only the pods of that code,
   * so that a revoked key or a stricter rule never waits for it.
   */
  readonly codeWait: Halt | undefined;
  /** Copies of bundles to make or delete. */
  readonly bundleCalls: readonly BundleCall[];
  readonly logReads: readonly ReadLogs[];
  /** The time at which the plan was made. */
  readonly nowMs: number;
}

const NO_LIMIT = Number.POSITIVE_INFINITY;

/** The maximum number of data pods over which each template spreads partitions. */
const dataNodes: Readonly<Record<ServedTemplate, number>> = { Dev: 1, Edge: 2, Cloud: 3 };

/** Decides whether the class may be served, with which template, and with how many pods. */
export function plan(observed: ObservedRuntime, now = new Date(0)): RuntimePlan {
  const { spec } = observed.runtime;
  const environment = environmentOf(observed);
  const choice = chooseTemplate(spec, environment);
  const template = choosePodTemplate(spec, environment);
  const setting = { template: choice.template, nodeSelector: environment.nodeSelector };
  const wanted = (spec.functions ?? []).map((fn) => planFunction(observed.runtime, fn, template));
  const placed = wanted.map((fn) => withKnative(observed, fn, setting, now));
  const least = planCollection({ runtime: observed.runtime, collection: undefined }, template, []);
  const halt = haltOf(
    observed,
    budgetProblems(spec, { functions: placed, nodes: least?.nodes ?? 0 }),
  );
  const { wait, calls }: BundlePlan =
    halt === undefined ? planCode(observed, wanted) : { wait: undefined, calls: [] };
  const methods = methodsOf(observed.runtime, observed.pods);
  const bound = bindingsOfFunctions(observed.runtime, methods);
  const namesOf = ({ spec: fn }: FunctionPlan) =>
    (bound.get(fn.name) ?? []).map(({ name }) => name);
  const raised = raisedOf(observed);
  // The OdgmGroup decides the shape of a site.
  const shape = planCollection(observed, template, spec.collection?.group ? [] : raised);
  const collection = shape && { ...shape, nodes: reserveDataPods(observed, placed, shape) };
  const unraised = placed
    .map((fn) => (wait && fn.spec.provision?.code ? { ...fn, awaitsCode: true } : fn))
    .map((fn) => withGoals(observed, fn))
    .map((fn) => withFreeze(observed, fn))
    .map((fn) => withFunctionUrl(observed, fn));
  const sized = unraised.map((fn) => withRaisedRequests(fn, raised));
  const functions = withinBudget(observed, { functions: sized, nodes: collection?.nodes ?? 0 })
    .map((fn) => planVersion(observed, fn, namesOf(fn), now))
    .map((fn) => withExceptions(observed, fn))
    .map((fn) => withSleep(observed, fn, halt !== undefined || fn.awaitsCode === true, now));
  const goals = planGoals(observed, functions, bound, now);
  const isHalted = halt !== undefined || wait !== undefined;
  return {
    halt,
    template,
    isKnative: choice.template === "Knative",
    templateReason: choice.reason,
    functions,
    methods,
    indexes: indexesOf(observed.runtime, observed.pods),
    codeRevision: codeRevisionOf(observed.runtime, observed.pods),
    rolloutRevisions: rolloutRevisionsOf(observed.runtime, observed.pods),
    collection,
    nodeSelector: environment.nodeSelector,
    zenohRouters: environment.zenohRouters,
    goals,
    raises: planRaises(observed, {
      unraised,
      functions,
      data: collection,
      goals,
      isHalted,
      nowMs: now.getTime(),
    }),
    codeWait: wait,
    bundleCalls: calls,
    logReads: planLogReads(observed.runtime, functions),
    nowMs: now.getTime(),
  };
}

/** Finds problems with the code in ConfigMaps, and plans the next step for its bundles. */
function planCode(observed: ObservedRuntime, wanted: readonly FunctionPlan[]): BundlePlan {
  const { runtime, sources } = observed;
  const { functions = [] } = runtime.spec;
  const refusal = refusalOf(
    functions.flatMap((fn, i) => sourceProblems(fn, sources, `spec.functions[${i}]`)),
  );
  if (refusal !== undefined) return { wait: { kind: "refused", ...refusal }, calls: [] };
  const missing = missingSource(functions, sources);
  if (missing !== undefined) return { wait: haltAt("held", missing), calls: [] };
  return planBundles(observed, wanted);
}

/** Returns the bindings under which each function is called. */
function bindingsOfFunctions(
  runtime: ClassRuntime,
  methods: readonly MethodStatus[],
): ReadonlyMap<string, readonly FunctionBinding[]> {
  const bound = new Map<string, FunctionBinding[]>();
  for (const binding of bindingsOf(runtime, methods)) {
    const target = binding.function ?? binding.name;
    bound.set(target, [...(bound.get(target) ?? []), binding]);
  }
  return bound;
}

/** Applies the replica count that goals have chosen for the function, as recorded in status. */
function withGoals(observed: ObservedRuntime, fn: FunctionPlan): FunctionPlan {
  const { runtime, deployments, foreignAutoscaled, hasMetricsApi = true } = observed;
  const { spec, status } = runtime;
  const name = functionChildName(runtime, "Deployment", fn.spec.name);
  if (fn.scale === undefined || !isEnforced(spec, fn.spec)) return fn;
  // The user's own autoscaler decides the number of pods.
  if (foreignAutoscaled?.has(name) === true) return fn;
  const bounds = boundsOfScale(fn.scale, fn.spec, spec.constraints);
  const isDirect = fn.scale.kind === "fixed" || (fn.scale.kind === "autoscaled" && !hasMetricsApi);
  const present = isDirect ? deployments.get(name)?.spec?.replicas : undefined;
  const target = readMemory(status?.nfr, fn.spec.name).target ?? present ?? bounds.min;
  const scale = enforceScale(fn.scale, bounds, target, hasMetricsApi);
  if (scale.kind !== "fixed" || fn.scale.kind === "fixed") return { ...fn, bounds, scale };
  // The metrics API is often found just after the first deployment, which must not replace the
  // pods. So new pods have the autoscaler's request from the start; running ones keep theirs.
  const [live] = deployments.get(name)?.spec?.template.spec?.containers ?? [];
  const isSized = live === undefined || live.resources?.requests?.["cpu"] === AUTOSCALED_CPU;
  return { ...fn, bounds, scale: isSized ? { ...scale, awaitsMetricsApi: true } : scale };
}

interface Place extends EffectiveEnvironment {
  readonly name: string;
}

function environmentOf(observed: ObservedRuntime): Place {
  const { environment: name } = effectiveClassRuntime(observed.runtime.spec);
  const spec = observed.environment.kind === "found" ? observed.environment.environment.spec : {};
  return { ...effectiveEnvironment(spec), name };
}

/** Returns the reason why no child may be changed. The user's own errors take precedence. */
function haltOf(observed: ObservedRuntime, overBudget: readonly Problem[]): RuntimePlan["halt"] {
  const { spec } = observed.runtime;
  const refusal = refusalOf([...problemsOf(observed), ...overBudget, ...unsupportedValues(spec)]);
  if (refusal !== undefined) return { kind: "refused", ...refusal };
  if (observed.claimedBy !== undefined) {
    return haltAt("refused", {
      reason: REASONS.ClassNameConflict,
      path: "spec.class",
      message: `${spec.class} is claimed by ClassRuntime ${observed.claimedBy}`,
    });
  }
  if (observed.environment.kind === "missing") {
    const { environment } = effectiveClassRuntime(spec);
    return haltAt("held", {
      reason: REASONS.NotFound,
      path: "spec.environment",
      message: `there is no Environment ${environment}`,
    });
  }
  if (spec.suspend === true) {
    return { kind: "held", reason: REASONS.Suspended, message: "spec.suspend is set" };
  }
  return undefined;
}

function problemsOf(observed: ObservedRuntime): readonly Problem[] {
  const { spec } = observed.runtime;
  const found: Problem[] = [];
  const functions = spec.functions ?? [];
  const names = new Set(functions.map((fn) => fn.name));
  functions.forEach((fn, i) => {
    const path = `spec.functions[${i}]`;
    found.push(...scaleProblems(fn, spec.constraints, path));
    if (fn.type === "Logical") {
      found.push(invalid(`${path}.type`, "a Logical function cannot run; bind a Task instead"));
    }
  });
  bindingsOf(observed.runtime).forEach((binding, i) => {
    const target = binding.function ?? binding.name;
    if (names.has(target)) return;
    const path = `spec.resolvedClass.functions[${i}].function`;
    found.push(invalid(path, `there is no function ${target} in spec.functions`));
  });
  for (const list of ["disabledFunctions", "standbyFunctions"] as const) {
    (spec[list] ?? []).forEach((name, i) => {
      if (names.has(name)) return;
      const path = `spec.${list}[${i}]`;
      found.push(invalid(path, `there is no function ${name} in spec.functions`));
    });
  }
  if (observed.environment.kind === "found") {
    found.push(...environmentProblems(observed, observed.environment.environment));
  }
  found.push(
    ...accessProblems(spec.resolvedClass),
    ...missingRules(observed),
    ...podProblems(observed),
    ...pythonSdkProblems(observed),
  );
  return found;
}

/** Why this class must have access rules and lacks them, if so. A class can always be disabled. */
function missingRules({ runtime, environment, siblings }: ObservedRuntime): readonly Problem[] {
  const { resolvedClass, state } = runtime.spec;
  if (resolvedClass?.allow !== undefined || state === "Disabled") return [];
  const path = "spec.resolvedClass.allow";
  if (environment.kind === "found" && environment.environment.spec.requireRules === true) {
    return [rulesRequired(path, environment.environment.metadata.name ?? "")];
  }
  const other = siblings?.find(({ hasRules, isIndependent }) => hasRules && isIndependent);
  if (other === undefined) return [];
  const why = `${other.name} of the same package has rules, so every class needs them`;
  return [invalid(path, `${why}: ${ADD_RULES}`)];
}

function environmentProblems(
  observed: ObservedRuntime,
  environment: Environment,
): readonly Problem[] {
  const { spec } = observed.runtime;
  const name = environment.metadata.name ?? "";
  if (environment.spec.kubeconfigSecretRef !== undefined) {
    const message = `environment ${name} is another cluster; an OPackage deploys classes there`;
    return [unsupported("spec.environment", message)];
  }
  const allowed = spec.constraints?.jurisdiction ?? [];
  const { region } = environment.spec;
  if (allowed.length === 0 || (region !== undefined && allowed.includes(region))) return [];
  const where = region === undefined ? "has no region" : `is in region ${region}`;
  return [
    invalid(
      "spec.constraints.jurisdiction",
      `environment ${name} ${where}; allowed: ${allowed.join(", ")}`,
    ),
  ];
}

function planFunction(
  runtime: ClassRuntime,
  fn: FunctionSpec,
  template: ServedTemplate,
): FunctionPlan {
  const { spec } = runtime;
  const { state, timeoutMs } = effectiveFunction(fn);
  const served =
    effectiveClassRuntime(spec).state === "Enabled" &&
    state !== "Disabled" &&
    !(spec.disabledFunctions ?? []).includes(fn.name);
  const { deployment, knative, code } = fn.provision ?? {};
  const deployed = (deployment ?? knative ?? code) !== undefined;
  return {
    spec: fn,
    served,
    standby: (spec.standbyFunctions ?? []).includes(fn.name),
    url: deployed ? functionUrl(runtime, fn.name, FUNCTION_PORTS.service) : fn.provision?.staticUrl,
    scale: deployed && served ? planScale(template, fn, spec.constraints) : undefined,
    timeoutMs: Math.min(
      timeoutMs,
      fn.constraints?.hardLatencyMs ?? NO_LIMIT,
      spec.constraints?.hardLatencyMs ?? NO_LIMIT,
    ),
    maxConcurrency: concurrencyOf(fn, spec.constraints),
    protocol: provisionProtocol(fn.provision),
  };
}

/** The smaller of the function's and the runtime's concurrency limits; 0 means no limit. */
export function concurrencyOf(
  fn: FunctionSpec | undefined,
  constraints: FunctionConstraints | undefined,
): number {
  const limits = [fn?.constraints, constraints].map((limit) => limit?.maxConcurrency ?? 0);
  const set = limits.filter((limit) => limit > 0);
  return set.length === 0 ? 0 : Math.min(...set);
}

/**
 * Returns the shorter of the function's and its runtime's latency goals, or undefined if neither
 * has one.
 */
export function latencyGoalOf(
  fn: FunctionSpec | undefined,
  requirements: FunctionRequirements | undefined,
): number | undefined {
  return goalsOf(fn, requirements).latencyMs;
}

/**
 * Plans the data pods. The existing collection is the planner's memory: the planner only raises the
 * count, and lowering it, which moves data, takes an explicit `collection.nodes`.
 */
function planCollection(
  observed: Pick<ObservedRuntime, "runtime" | "collection">,
  template: ServedTemplate,
  raised: readonly NfrDecision[],
): CollectionPlan | undefined {
  const { spec } = observed.runtime;
  const effective = effectiveClassRuntime(spec);
  if (effective.collection === undefined) return undefined;
  const written = effective.collection;
  const split = entryOf(raised, { name: DATA_NAME, dimension: "Partitions" });
  const copied = entryOf(raised, { name: DATA_NAME, dimension: "DataReplicas" });
  const raisedReplicas = written.shardType === "Basic" ? 0 : (copied?.target ?? 0);
  const partitions = Math.max(written.partitions, split?.target ?? 0);
  const replicas = Math.max(written.replicas, raisedReplicas);
  const isStep = split?.previous !== undefined;
  // A pod beyond partitions * replicas would hold nothing.
  const spread = isStep ? partitions : partitionsWithPods(observed.runtime, partitions);
  const planned = Math.max(replicas, Math.min(dataNodes[template], spread * replicas));
  // The stores also count while the class is disabled, and when retained data is used again.
  const { spec: before, status } = observed.collection ?? {};
  const remembered = Math.max(before?.nodes ?? 0, status?.storeCount ?? 0, split?.nodes ?? 0);
  const nodes = spec.collection?.nodes ?? Math.max(planned, remembered);
  return {
    partitions,
    replicas,
    nodes: effective.state === "Disabled" || nodes === 0 ? 0 : Math.max(nodes, raisedReplicas),
    spread: spec.collection?.placement?.spread ?? (template === "Dev" ? "Soft" : "Hard"),
  };
}

/**
 * The bindings of the class, those of its code's methods included; a runtime made by hand without a
 * resolved class binds every function under its own name.
 */
export function bindingsOf(
  runtime: ClassRuntime,
  methods: readonly MethodStatus[] = runtime.status?.methods ?? [],
): readonly FunctionBinding[] {
  const { resolvedClass, functions = [] } = runtime.spec;
  const code = functions.find((fn) => fn.provision?.code !== undefined);
  const written =
    resolvedClass === undefined
      ? functions.filter((fn) => fn !== code).map((fn) => ({ name: fn.name }))
      : (resolvedClass.functions ?? []);
  return code === undefined ? written : withMethods(written, code.name, methods);
}
