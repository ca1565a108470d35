// Renders all children of a ClassRuntime: the objects of each served function's template, and one
// OdgmCollection. The result is complete, sorted and repeatable byte for byte.

import type {
  ClassRuntime,
  CollectionShape,
  ContainerParts,
  FunctionRoute,
  OdgmCollectionSpec,
  ResolvedClass,
} from "#api/oaas/v1alpha1/index.ts";
import { builtinOf, effectiveBinding, effectiveClassRuntime } from "#api/oaas/v1alpha1/index.ts";
import { apiVersionOf, LABELS, labelValue, REASONS } from "#api/meta/index.ts";
import { ODGM_COLLECTION, requiredVariablesOf } from "#api/oaas/v1alpha1/index.ts";
import { callTimeoutOf } from "#api/workload/oaas/classes/code.ts";
import { renderFunctionEnv, renderZenohEnv } from "#api/workload/oaas/programs/function.ts";
import { dataServiceAddress } from "#api/workload/oaas/programs/odgm-names.ts";
import { OTEL_ENV, renderTracingEnv } from "#api/workload/tracing.ts";
import { FIRST_CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import type { Rendered, RenderedHalt, RenderResult } from "#controllers/objects/index.ts";
import {
  haltAt,
  metadataOf,
  nonEmpty,
  nonEmptyMap,
  present,
  renderHalt,
  sortObjects,
} from "#controllers/objects/index.ts";

import { bindingsOf, latencyGoalOf } from "./plan.ts";
import type {
  ClassRuntimeDefaults,
  CollectionPlan,
  FunctionPlan,
  ObservedRuntime,
  RuntimePlan,
} from "./plan.ts";
import { drainTimeoutOf, methodRouteOf, routeTimeouts } from "./plan/methods.ts";
import { runnersFormatOf } from "./plan/reports.ts";
import { sourceOf } from "./plan/source.ts";
import { codeParts, runnerEnv, type PodSource } from "./render/code.ts";
import { functionPort } from "./render/container.ts";
import { keptTemplate, partsWithPort, renderKnative, revisionTemplate } from "./render/knative.ts";
import { renderGoalsRecord, type RecordChild } from "./render/goals-record.ts";
import { renderMigrationCount, withMigrationCount } from "./render/migrations.ts";
import {
  bundleCopyNames,
  collectionName,
  dataPodsName,
  functionChildName,
  functionLabels,
  functionSelector,
  inheritedAnnotations,
  namespaceOf,
  runtimeLabels,
} from "./render/names.ts";
import { withScratch } from "./render/scratch.ts";
import { withSleep } from "./render/sleep.ts";
import { withTables } from "./render/tables.ts";
import { TEMPLATES, type FunctionWorkload } from "./render/templates.ts";
import { withTrust } from "./render/trust.ts";
import { partsOfVersion, rolloutOf, withVersion } from "./render/version.ts";

/** Renders the child objects that the plan asks for. */
export function render(
  observed: ObservedRuntime,
  plan: RuntimePlan,
  defaults: ClassRuntimeDefaults,
): RenderResult {
  const { halt } = plan;
  if (halt !== undefined) return renderHalt(halt);
  const unserved = (observed.runtime.spec.functions ?? []).findIndex((fn) => fn.provision?.code);
  if (unserved !== -1 && defaults.runnerImage === undefined) {
    const path = `spec.functions[${unserved}].provision.code`;
    const message = "the operator was started without --runner-image, which runs it";
    return renderHalt(haltAt("refused", { reason: REASONS.Unsupported, path, message }));
  }
  const functions = plan.functions.flatMap((fn) => {
    const own = withSleep(renderFunction(observed, plan, fn, defaults), fn.sleep);
    // During a switch both workloads use one account.
    const isNew = ({ kind, metadata }: Rendered): boolean =>
      !own.some((one) => one.kind === kind && one.metadata.name === metadata.name);
    return [...own, ...renderKnativeFunction(observed, plan, fn, defaults).filter(isNew)];
  });
  const data =
    plan.collection === undefined
      ? []
      : [renderCollection(observed, plan, plan.collection, defaults)];
  return sortObjects([
    ...withTrust(functions, observed, defaults.systemNamespace),
    ...renderMigrationCount(observed),
    ...data,
  ]);
}

/**
 * A child that was rendered from a value of its live object; see `PolicyChild` in the framework.
 */
export interface BasedChild {
  readonly object: Rendered;
  readonly basedOn: string;
}

/**
 * The children as they are applied. Counts that others also set are copied from the live objects: a
 * Deployment's from its autoscaler, a collection's from the user. So is the pod template while new
 * code is awaited. Copied values are valid only for the observed version, and never overwrite a
 * newer one.
 */
export function renderChildren(
  observed: ObservedRuntime,
  plan: RuntimePlan,
  defaults: ClassRuntimeDefaults,
): RenderedHalt | readonly (Rendered | BasedChild | RecordChild)[] {
  const rendered = render(observed, plan, defaults);
  if ("refused" in rendered || "held" in rendered) return rendered;
  const children = rendered.map((object) => {
    const basedOn = readBackFrom(observed, plan, object)?.metadata?.resourceVersion;
    return basedOn === undefined ? object : { object, basedOn };
  });
  return [...renderGoalsRecord(observed, plan.raises), ...children];
}

function readBackFrom(
  { deployments, services, autoscaled, collection }: ObservedRuntime,
  { codeWait, functions }: RuntimePlan,
  { kind, metadata: { name, labels } }: Rendered,
): { readonly metadata?: { readonly resourceVersion?: string } } | undefined {
  if (kind === ODGM_COLLECTION.kind) return collection;
  if (labels?.[LABELS.idleSeconds] !== undefined) {
    return (kind === "Service" ? services : deployments)?.get(name);
  }
  const isScaled = autoscaled.has(name) || labels?.[LABELS.concurrency] !== undefined;
  const isFrozen = functions.some(
    (fn) => fn.isFrozen === true && labels?.[LABELS.function] === labelValue(fn.spec.name),
  );
  const isReadBack = isScaled || isFrozen || codeWait !== undefined;
  return kind === "Deployment" && isReadBack ? deployments.get(name) : undefined;
}

/** The parts that all objects of a function share, for either kind of workload. */
function commonParts(
  { runtime }: ObservedRuntime,
  plan: RuntimePlan,
  fn: FunctionPlan,
  parts: ContainerParts | undefined,
  defaults: ClassRuntimeDefaults,
): Pick<FunctionWorkload, "namespace" | "nameOf" | "labels" | "annotations" | "pods" | "env"> {
  return {
    namespace: namespaceOf(runtime),
    nameOf: (kind) => functionChildName(runtime, kind, fn.spec.name),
    labels: functionLabels(runtime, fn.spec.name),
    annotations: inheritedAnnotations(runtime),
    pods: runtime.spec.pods,
    env: {
      ...tracingEnv(runtime, fn, parts, defaults),
      ...(runtime.spec.resolvedClass?.sdk === "Python" ? renderZenohEnv(plan.zenohRouters) : {}),
      ...renderFunctionEnv(
        present({
          port: parts === undefined ? 0 : functionPort(parts),
          class: runtime.spec.class,
          callTimeoutMs: fn.timeoutMs,
          odgmService:
            plan.collection === undefined
              ? undefined
              : dataServiceAddress(namespaceOf(runtime), dataPodsName(runtime)),
        }),
      ),
    },
  };
}

/** A Knative Service keeps its template while it is Frozen or being replaced. */
function renderKnativeFunction(
  observed: ObservedRuntime,
  plan: RuntimePlan,
  fn: FunctionPlan,
  defaults: ClassRuntimeDefaults,
): readonly Rendered[] {
  if (fn.knative?.hasService !== true) return [];
  const followsSpec = fn.knative.wanted === "Knative" && fn.isFrozen !== true;
  const parts = followsSpec ? fn.spec.provision?.knative : undefined;
  const { maxReplicas } = observed.runtime.spec.constraints ?? {};
  const { timeoutMs } = fn;
  const workload = { ...commonParts(observed, plan, fn, parts, defaults), timeoutMs, maxReplicas };
  const kept = keptTemplate(fn.knative.live);
  const template = parts ? withScratch(revisionTemplate(workload, parts), kept) : kept;
  return template === undefined ? [] : renderKnative(workload, template);
}

function renderFunction(
  observed: ObservedRuntime,
  plan: RuntimePlan,
  fn: FunctionPlan,
  defaults: ClassRuntimeDefaults,
): readonly Rendered[] {
  const { runtime } = observed;
  const { deployment, knative, code } = fn.spec.provision ?? {};
  const parts =
    deployment ??
    (knative && partsWithPort(knative)) ??
    (code && codeParts(withMigrationCount(code, runtime), defaults));
  if (fn.scale === undefined || parts === undefined) return [];
  const deploymentName = functionChildName(runtime, "Deployment", fn.spec.name);
  const live = observed.deployments.get(deploymentName);
  if (fn.awaitsCode === true && live === undefined) return [];
  const rollout = rolloutOf(fn, live);
  const account = functionChildName(runtime, "ServiceAccount", fn.spec.name);
  const source = sourceOf(code, observed.sources);
  const methodMs = (code?.bundle ?? code?.image)?.methodTimeoutMs;
  const shardType = effectiveClassRuntime(runtime.spec).collection?.shardType;
  const common = commonParts(observed, plan, fn, parts, defaults);
  const objects = TEMPLATES[plan.template]({
    ...common,
    selector: functionSelector(runtime, fn.spec.name),
    parts: partsOfVersion(parts, rollout, account),
    source: source ?? builtSourceOf(runtime, fn, defaults),
    env: {
      ...(code === undefined
        ? {}
        : runnerEnv(namespaceOf(runtime), defaults.systemNamespace, shardType)),
      ...common.env,
    },
    timeoutMs: drainTimeoutOf(callTimeoutOf(methodMs, fn.timeoutMs), source),
    scale: fn.scale,
    liveReplicas: live?.spec?.replicas,
    liveTemplate: live?.spec?.template,
    hasAutoscaler: observed.autoscaled.has(deploymentName),
    hasForeignAutoscaler: observed.foreignAutoscaled?.has(deploymentName) === true,
    nodeSelector: plan.nodeSelector,
    systemNamespace: defaults.systemNamespace,
    egressRules: defaults.egressRules,
    onlyCollection: runtime.spec.resolvedClass?.allow && dataPodsName(runtime),
  });
  return objects.map((object) => withVersion(object, rollout));
}

function builtSourceOf(
  runtime: ClassRuntime,
  { spec }: FunctionPlan,
  { runnerImage }: ClassRuntimeDefaults,
): PodSource | undefined {
  const { bundle, image } = spec.provision?.code ?? {};
  if (image !== undefined && runnerImage !== undefined) return { image, runnerImage };
  return bundle && { bundle, copies: bundleCopyNames(runtime, bundle) };
}

/**
 * The code of a class is one function, which exports under the name of the class. A function that
 * names its own collector does not get the protocol of ours.
 */
function tracingEnv(
  runtime: ClassRuntime,
  { spec: fn }: FunctionPlan,
  parts: ContainerParts | undefined,
  { collector }: ClassRuntimeDefaults,
): Readonly<Record<string, string>> {
  const { class: cls, telemetry } = runtime.spec;
  const service = fn.provision?.code === undefined ? `${cls}/${fn.name}` : cls;
  const env = renderTracingEnv(telemetry, collector, { service, namespace: namespaceOf(runtime) });
  const { [OTEL_ENV.protocol]: _, ...withoutProtocol } = env;
  return parts?.env?.some(({ name }) => name === OTEL_ENV.endpoint) ? withoutProtocol : env;
}

/** An OdgmCollection as it is applied: with spec, without status. */
interface RenderedCollection extends Rendered {
  readonly spec: OdgmCollectionSpec;
}

function renderCollection(
  { runtime, sources, pods }: ObservedRuntime,
  plan: RuntimePlan,
  data: CollectionPlan,
  { deferNewFormats = false }: ClassRuntimeDefaults,
): RenderedCollection {
  const { spec } = runtime;
  const hasCode = (spec.functions ?? []).some((fn) => fn.provision?.code !== undefined);
  return {
    apiVersion: apiVersionOf(ODGM_COLLECTION),
    kind: ODGM_COLLECTION.kind,
    metadata: metadataOf({
      name: collectionName(runtime),
      namespace: namespaceOf(runtime),
      labels: { ...runtimeLabels(runtime), [LABELS.component]: "data" },
      annotations: inheritedAnnotations(runtime),
    }),
    spec: present({
      ...shapeOf(runtime, plan, data),
      // Data never returns to a lower format, so asking for the first keeps the one that it has.
      callFormat: deferNewFormats ? FIRST_CALL_FORMAT : runnersFormatOf(pods),
      collection: spec.class,
      defaultObjectIds: hasCode ? ("Exact" as const) : undefined,
      deletionPolicy: "Retain" as const,
      pods: spec.pods,
      resolvedClass: classWithFunctions(runtime, plan, withTables(runtime.spec, sources)),
      routes: nonEmpty(routesOf(runtime, plan)),
      telemetry: spec.telemetry,
      zenohRouters: nonEmpty(plan.zenohRouters),
    }),
  };
}

/**
 * The class with its functions' settings filled into its bindings, since the grid knows only those.
 */
function classWithFunctions(
  runtime: ClassRuntime,
  plan: RuntimePlan,
  resolvedClass: ResolvedClass | undefined,
): ResolvedClass | undefined {
  const { functions } = runtime.spec;
  const byName = new Map((functions ?? []).map((fn) => [fn.name, fn]));
  const bindings = bindingsOf(runtime, plan.methods).map((binding) => {
    const target = byName.get(binding.function ?? binding.name);
    const immutable = binding.immutable ?? target?.immutable;
    const outputClass = binding.outputClass ?? target?.outputClass;
    return present({ ...binding, immutable, outputClass });
  });
  const isSaid =
    plan.methods.length > 0 ||
    bindings.some((one) => (one.immutable ?? one.outputClass) !== undefined);
  if (!isSaid && plan.indexes.length === 0) return resolvedClass;
  return present({ ...resolvedClass, functions: bindings, indexes: nonEmpty(plan.indexes) });
}

/**
 * The collection's layout, with the class's settings, the environment's nodes and the planned pod
 * count.
 */
function shapeOf(runtime: ClassRuntime, plan: RuntimePlan, data: CollectionPlan): CollectionShape {
  const { spec } = runtime;
  const effective = effectiveClassRuntime(spec).collection;
  const placement = spec.collection?.placement;
  return present({
    partitions: data.partitions,
    replicas: data.replicas,
    nodes: data.nodes,
    grid: spec.collection?.grid,
    group: spec.collection?.group,
    shardType: effective?.shardType,
    partitioning: effective?.partitioning,
    options: nonEmpty(spec.collection?.options),
    resources: spec.collection?.resources,
    storage: spec.collection?.storage ?? spec.resolvedClass?.storage,
    placement: present({
      ...placement,
      nodeSelector: nonEmptyMap({ ...plan.nodeSelector, ...placement?.nodeSelector }),
      spread: data.spread,
    }),
  });
}

/** One route per binding, sorted as the class lists them. */
function routesOf(runtime: ClassRuntime, plan: RuntimePlan): readonly FunctionRoute[] {
  const byName = new Map(plan.functions.map((fn) => [fn.spec.name, fn]));
  return bindingsOf(runtime, plan.methods).flatMap((written): readonly FunctionRoute[] => {
    const binding = effectiveBinding(written, undefined);
    const target = byName.get(binding.function);
    if (target === undefined) return [];
    const way = wayOf(target);
    if (!target.served || way === undefined) return [{ name: binding.name, disabled: true }];
    const method = plan.methods.find(({ name }) => name === binding.name);
    const isMethod = method !== undefined && target.spec.provision?.code !== undefined;
    const { maxConcurrency } = target;
    const { asyncResultTtlSeconds } = target.spec;
    const latencyGoalMs = latencyGoalOf(target.spec, runtime.spec.requirements);
    const requiredVariables = requiredVariablesOf(target.spec);
    return [
      {
        name: binding.name,
        stateless: binding.stateless,
        ...(isMethod
          ? methodRouteOf(
              method,
              runtime.spec.durableCalls,
              plan.codeRevision,
              plan.rolloutRevisions,
            )
          : {}),
        ...routeTimeouts(runtime, target, method),
        ...way,
        ...(target.protocol === "Grpc" ? {} : { protocol: target.protocol }),
        ...(target.external === undefined ? {} : { external: target.external }),
        ...(target.standby ? { standby: true } : {}),
        ...(maxConcurrency === 0 ? {} : { maxConcurrency }),
        ...(latencyGoalMs === undefined ? {} : { latencyGoalMs }),
        ...(requiredVariables.length === 0 ? {} : { requiredVariables }),
        ...(asyncResultTtlSeconds === undefined ? {} : { asyncResultTtlSeconds }),
      },
    ];
  });
}

/**
 * A function's address, or the macro or builtin that data pods run; undefined if it is not
 * callable.
 */
function wayOf({
  spec,
  url,
}: FunctionPlan): Pick<FunctionRoute, "url" | "macro" | "builtin"> | undefined {
  if (spec.macro !== undefined) return { macro: spec.macro };
  const builtin = spec.type === "Builtin" ? builtinOf(spec.name) : undefined;
  if (builtin !== undefined) return { builtin };
  return url === undefined ? undefined : { url };
}
