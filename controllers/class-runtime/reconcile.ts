// Declaration of the ClassRuntime controller for the framework.

import { FIELD_MANAGERS, FINALIZERS, LABELS } from "#api/meta/index.ts";
import { hasDataOnVolumes, ODGM_COLLECTION, type ClassRuntime } from "#api/oaas/v1alpha1/index.ts";
import { CLASS_ADDRESS_SELECTOR } from "#api/workload/oaas/classes/class-address.ts";
import { erasingFinalizer, observeEnding } from "#controllers/erasure/finalizer.ts";
import {
  ERASURE_PERMISSIONS,
  KEEPS_ALL_DATA,
  type ErasurePort,
} from "#controllers/erasure/port.ts";
import { withTelemetry } from "#controllers/objects/classes/telemetry.ts";
import type { DataWrite } from "#controllers/objects/index.ts";
import {
  HAND_MADE_ENDPOINTS,
  keepWrites,
  refusalAtOrigins,
  retainWrites,
} from "#controllers/objects/index.ts";
import type {
  AnyController,
  ChildKind,
  PermissionRule,
  WatchedKind,
} from "#controllers/runtime/index.ts";
import { defineController, index, KINDS, watch } from "#controllers/runtime/index.ts";

import { NO_BUNDLES, type BundlePort } from "./bundle-port.ts";
import { CLASS_RUNTIME_SERVED, CLASS_RUNTIME_UNSERVED } from "./fields.ts";
import { NO_LOGS, type LogPort } from "./log-port.ts";
import {
  CLAIM_INDEX,
  claimOf,
  CLASS_INDEX,
  COLLECTIONS,
  ENVIRONMENTS,
  FUNCTION_PODS,
  KNATIVE_SERVICES,
  observe,
  PACKAGE_INDEX,
  packageKey,
  podLabelKeys,
  rivals,
  RUNTIME_LABEL_INDEX,
  runtimeLabelKey,
  runtimeOfAutoscaler,
  runtimeOfEndpoints,
  runtimeOfPod,
  RUNTIMES,
  runtimesInEnvironment,
  runtimesOfPackage,
  runtimesOfPart,
  runtimesOfRecord,
  runtimesOfSource,
  SCALED_INDEX,
  scaledKeys,
} from "./observe.ts";
import {
  COPY_INDEX,
  copyKeys,
  PART_INDEX,
  partKeys,
  runtimeOfCopy,
  withDigestOnly,
} from "./observe-bundles.ts";
import { plan, type ClassRuntimeDefaults, type ObservedRuntime, type RuntimePlan } from "./plan.ts";
import type { BundleCall } from "./plan/bundle.ts";
import type { ReadLogs } from "./plan/exceptions.ts";
import { hasPendingScaling } from "./plan/goals/class-goals.ts";
import { drainRecheckMs } from "./plan/knative.ts";
import type { RenewCa } from "./plan/observed.ts";
import { hasPendingRollback } from "./plan/rollback.ts";
import { wakingRecheckMs } from "./plan/sleep.ts";
import { NOTHING_MEASURED, offlineRules, type GoalsPort, type RulesPort } from "./port.ts";
import { renderChildren } from "./render.ts";
import { computeStatus, type ClassRuntimeFields } from "./status.ts";
import { connectionRecheckMs } from "./status/connections.ts";
import { COLLECTION_ORIGINS } from "./status/field-origins.ts";

/** Delay before the pass that carries out a scaling or rollback that status has recorded. */
const CARRY_OUT_MS = 100;
/** Delay before the pass that checks the result of a call, such as a rejected bundle. */
const AFTER_CALL_MS = 1_000;
/**
 * Delay before a pending step is checked again; without Prometheus, no other event would trigger a
 * pass.
 */
const PENDING_MS = 15_000;

const CHILDREN: readonly ChildKind[] = [
  { kind: KINDS.ConfigMap },
  { kind: KINDS.Deployment },
  { kind: KINDS.HorizontalPodAutoscaler },
  { kind: KNATIVE_SERVICES },
  { kind: KINDS.NetworkPolicy },
  { kind: COLLECTIONS, dryRun: true },
  { kind: KINDS.PodDisruptionBudget },
  { kind: KINDS.Service },
  { kind: KINDS.ServiceAccount },
];

const INDEXES = [
  index({ kind: RUNTIMES, name: CLAIM_INDEX, values: (runtime) => [claimOf(runtime)] }),
  index({ kind: RUNTIMES, name: CLASS_INDEX, values: ({ spec }) => [spec.class] }),
  index({
    kind: RUNTIMES,
    name: RUNTIME_LABEL_INDEX,
    values: (runtime) => [runtimeLabelKey(runtime)],
  }),
  index({ kind: KINDS.Pod, name: RUNTIME_LABEL_INDEX, values: podLabelKeys }),
  index({ kind: KINDS.ReplicaSet, name: RUNTIME_LABEL_INDEX, values: podLabelKeys }),
  index({ kind: KINDS.HorizontalPodAutoscaler, name: SCALED_INDEX, values: scaledKeys }),
  index({ kind: RUNTIMES, name: PACKAGE_INDEX, values: (one) => [packageKey(one)] }),
  index({ kind: COLLECTIONS, name: PACKAGE_INDEX, values: (one) => [packageKey(one)] }),
  index({ kind: RUNTIMES, name: PART_INDEX, values: partKeys }),
  index({ kind: KINDS.ConfigMap, name: COPY_INDEX, values: copyKeys }),
];

const PERMISSIONS: readonly PermissionRule[] = [
  ...ERASURE_PERMISSIONS,
  {
    apiGroups: [""],
    resources: ["configmaps"],
    verbs: ["create", "delete", "get"],
    reason: "the parts of bundles, and the copies of them that pods mount",
  },
  {
    apiGroups: [""],
    resources: ["pods/log"],
    verbs: ["get"],
    reason: "the exceptions of a version that is rolled back",
  },
  {
    apiGroups: ["discovery.k8s.io"],
    resources: ["endpointslices"],
    verbs: ["list", "watch"],
    reason: "with --restrict-function-urls, hand-made endpoints of the Services of functions",
  },
];

/**
 * The controller. Without `port` goals are not judged, without `rules` rules stay Pending,
 * without `bundles` no bundle is copied, and without `logs` a rollback names no exception.
 */
export function classRuntimeController(
  defaults: ClassRuntimeDefaults,
  port: GoalsPort = NOTHING_MEASURED,
  rules: RulesPort = offlineRules(),
  bundles: BundlePort = NO_BUNDLES,
  logs: LogPort = NO_LOGS,
  erasure: ErasurePort = KEEPS_ALL_DATA,
): AnyController {
  return defineController<
    ClassRuntime,
    ObservedRuntime,
    RuntimePlan,
    ClassRuntimeFields,
    BundleCall | ReadLogs | DataWrite | RenewCa,
    GoalsPort,
    ClassRuntimeDefaults
  >({
    name: "class-runtime",
    kind: RUNTIMES,
    fieldManager: FIELD_MANAGERS.classRuntime,
    children: CHILDREN,
    watches: watchesOf(defaults),
    indexes: INDEXES,
    permissions: PERMISSIONS,
    served: CLASS_RUNTIME_SERVED,
    unserved: CLASS_RUNTIME_UNSERVED,
    statusRecords: ["functions", "indexes", "methods", "nfr"],
    port,
    sources: [port, rules],
    defaults,
    async observe(key, reader) {
      const observed = observe(key, reader, defaults, port, rules, bundles, logs);
      if (observed === undefined) return undefined;
      return { ...observed, stamped: await observeEnding(observed.runtime, reader, erasure) };
    },
    plan,
    render: renderChildren,
    explain: (_observed, _plan, refusal) =>
      refusal.child?.kind === ODGM_COLLECTION.kind
        ? refusalAtOrigins(refusal, COLLECTION_ORIGINS)
        : refusal,
    calls: (decided) => [...decided.logReads, ...decided.bundleCalls],
    urgentCalls: (observed) => [
      ...upkeepOf(observed),
      ...(observed.caRenewal === undefined ? [] : [observed.caRenewal]),
    ],
    keepsReady: true,
    act: async (calls, _port, signal) => {
      for (const call of calls) {
        if (call.kind === "logs") await logs.call(call, signal);
        else if (call.kind !== "data-write") await bundles.call(call, signal);
        else if (!(await erasure.write([call], signal))) return;
      }
    },
    computeStatus: (observed, decided, outcome) => {
      const status = computeStatus(observed, decided, outcome, defaults.deferNewFormats);
      return withTelemetry(status, observed.runtime.spec.telemetry, defaults.collector);
    },
    requeueAfterMs: (observed, decided) => recheckMsOf(decided) ?? connectionRecheckMs(observed),
    finalizer: erasingFinalizer<ObservedRuntime, DataWrite>(
      FINALIZERS.classRuntime,
      ({ runtime }) => runtime,
      (write) => write,
    ),
  });
}

/** What an applied pass does by rendering: it takes back the Delete of an older operator. */
function upkeepOf({ runtime, collection, storedGoals }: ObservedRuntime): readonly DataWrite[] {
  const goals = hasDataOnVolumes(runtime.spec) ? storedGoals : undefined;
  return [
    ...retainWrites(collection === undefined ? [] : [collection]),
    ...keepWrites(goals, runtime.metadata.uid ?? ""),
  ];
}

function recheckMsOf(decided: RuntimePlan): number | undefined {
  const { step, pending } = decided.raises;
  if (step !== undefined || hasPendingScaling(decided) || hasPendingRollback(decided)) {
    return CARRY_OUT_MS;
  }
  if (decided.bundleCalls.length > 0) return AFTER_CALL_MS;
  if (pending.length > 0) return PENDING_MS;
  return wakingRecheckMs(decided.functions) ?? drainRecheckMs(decided.functions);
}

function watchesOf(defaults: ClassRuntimeDefaults): readonly WatchedKind<never>[] {
  const endpoints = watch({
    kind: KINDS.EndpointSlice,
    labelSelector: HAND_MADE_ENDPOINTS,
    metadataOnly: true,
    wakes: runtimeOfEndpoints,
  });
  return [
    ...(defaults.restrictFunctionUrls === true ? [endpoints] : []),
    watch({ kind: ENVIRONMENTS, wakes: runtimesInEnvironment }),
    watch({ kind: KINDS.Pod, labelSelector: FUNCTION_PODS, wakes: runtimeOfPod }),
    // ReplicaSets hold the template of the last good version. Their Deployment reports their
    // updates, but a creation or deletion decides which copies of bundles are still needed.
    watch({
      kind: KINDS.ReplicaSet,
      labelSelector: FUNCTION_PODS,
      wakes: runtimeOfPod,
      matters: () => false,
    }),
    watch({
      kind: RUNTIMES,
      wakes: (one, reader) => [...rivals(one, reader), ...runtimesOfPackage(one, reader)],
    }),
    watch({ kind: COLLECTIONS, wakes: runtimesOfPackage }),
    // Users bring their own autoscalers, which lack our label and so are not watched as children.
    watch({ kind: KINDS.HorizontalPodAutoscaler, wakes: runtimeOfAutoscaler }),
    watch({
      kind: KINDS.ConfigMap,
      namespaces: [defaults.systemNamespace],
      labelSelector: CLASS_ADDRESS_SELECTOR,
      wakes: runtimesOfRecord,
    }),
    watch({
      kind: KINDS.ConfigMap,
      labelSelector: LABELS.classSource,
      wakes: runtimesOfSource,
    }),
    watch({
      kind: KINDS.ConfigMap,
      labelSelector: LABELS.bundleOf,
      metadataOnly: true,
      transform: withDigestOnly,
      wakes: runtimesOfPart,
    }),
    watch({
      kind: KINDS.ConfigMap,
      labelSelector: LABELS.bundleCopyFor,
      metadataOnly: true,
      wakes: runtimeOfCopy,
    }),
  ];
}
