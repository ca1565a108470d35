// Reads the state that one reconcile pass of a ClassRuntime needs, from caches only.

import type { ReplicaSet } from "kubernetes-types/apps/v1.js";
import type { HorizontalPodAutoscaler } from "kubernetes-types/autoscaling/v2.js";
import type { ConfigMap, Pod } from "kubernetes-types/core/v1.js";

import { LABELS, labelValue, MANAGED_BY } from "#api/meta/index.ts";
import {
  CLASS_RUNTIME,
  collectionNameOf,
  DEFAULT_ENVIRONMENT,
  ENVIRONMENT,
  ODGM_COLLECTION,
  type ClassRuntime,
  type Environment,
  type OdgmCollection,
  type SourceSelector,
} from "#api/oaas/v1alpha1/index.ts";
import { classAddressName, parseClassAddress } from "#api/workload/oaas/classes/class-address.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import { SERVICE_NAME_LABEL, type FunctionUrlSettings } from "#controllers/objects/index.ts";
import type { Live, ObjectKey, Reader } from "#controllers/runtime/index.ts";
import { defineKind, KINDS } from "#controllers/runtime/index.ts";

import { NO_BUNDLES, type BundlePort } from "./bundle-port.ts";
import { NO_LOGS, type LogPort } from "./log-port.ts";
import { logKeyOf } from "./plan/exceptions.ts";
import { observeBundles, PART_INDEX } from "./observe-bundles.ts";
import type { ClassRuntimeDefaults, ObservedEnvironment, ObservedRuntime } from "./plan.ts";
import { firstClaimant } from "./plan/claim.ts";
import { KNATIVE_SERVICE, type KnativeService } from "./plan/knative-service.ts";
import type { ObservedRestriction, ObservedRules, RenewCa, Sibling } from "./plan/observed.ts";
import { sourceKey } from "./plan/source.ts";
import { NOTHING_MEASURED, offlineRules, type GoalsPort, type RulesPort } from "./port.ts";
import { goalsRecordName } from "./render/goals-record.ts";
import { FUNCTION_COMPONENT } from "./render/names.ts";
import { CA_KEY, caMapName } from "./render/trust.ts";

/** The kind ClassRuntime. */
export const RUNTIMES = defineKind<ClassRuntime>(CLASS_RUNTIME);
/** The kind Environment. */
export const ENVIRONMENTS = defineKind<Environment>(ENVIRONMENT);
/** The kind OdgmCollection. */
export const COLLECTIONS = defineKind<OdgmCollection>(ODGM_COLLECTION);
/** The kind of Knative Services. */
export const KNATIVE_SERVICES = defineKind<KnativeService>(KNATIVE_SERVICE);

/** Selects the pods of functions, and no others. */
export const FUNCTION_PODS = [
  `${LABELS.managedBy}=${MANAGED_BY.oaas}`,
  `${LABELS.component}=${FUNCTION_COMPONENT}`,
].join(",");

/** Index over runtimes, by the class, namespace and environment that they claim. */
export const CLAIM_INDEX = "claim";

/** The key that a runtime claims: `namespace/environment/class`. */
export function claimOf({ metadata, spec }: ClassRuntime): string {
  return `${metadata.namespace ?? ""}/${spec.environment ?? DEFAULT_ENVIRONMENT}/${spec.class}`;
}

/** The name of the index of runtimes by class. */
export const CLASS_INDEX = "class";

/** Index over runtimes and collections: see {@link packageKey}. */
export const PACKAGE_INDEX = "package";

/** `namespace/package`, with the package as credentials name it: the class up to its last dot. */
export function packageKey({ metadata, spec }: ClassRuntime | OdgmCollection): string {
  const cls = "class" in spec ? spec.class : spec.collection;
  return `${metadata.namespace ?? ""}/${cls.slice(0, Math.max(0, cls.lastIndexOf(".")))}`;
}

/** Index over pods and runtimes: `namespace/value of the runtime label`. */
export const RUNTIME_LABEL_INDEX = "runtime-label";

/** Index over autoscalers: `namespace/name` of the Deployment that they scale. */
export const SCALED_INDEX = "scaled-deployment";

/** The label value by which pods name this runtime, as a key of {@link RUNTIME_LABEL_INDEX}. */
export function runtimeLabelKey(runtime: ClassRuntime): string {
  return `${runtime.metadata.namespace ?? ""}/${labelValue(runtime.metadata.name ?? "")}`;
}

/** The runtime that a pod names, as keys of {@link RUNTIME_LABEL_INDEX}. */
export function podLabelKeys(pod: Pod | ReplicaSet): readonly string[] {
  const value = pod.metadata?.labels?.[LABELS.runtime];
  return value === undefined ? [] : [`${pod.metadata?.namespace ?? ""}/${value}`];
}

/** The Deployment that an autoscaler scales, as keys of {@link SCALED_INDEX}. */
export function scaledKeys(autoscaler: HorizontalPodAutoscaler): readonly string[] {
  const target = autoscaler.spec?.scaleTargetRef;
  if (target?.kind !== "Deployment") return [];
  return [`${autoscaler.metadata?.namespace ?? ""}/${target.name}`];
}

/** Reads a runtime and everything that its plan and status depend on; undefined if it is gone. */
export function observe(
  key: ObjectKey,
  reader: Reader,
  defaults: ClassRuntimeDefaults,
  port: GoalsPort = NOTHING_MEASURED,
  rules: RulesPort = offlineRules(),
  bundles: BundlePort = NO_BUNDLES,
  logs: LogPort = NO_LOGS,
): ObservedRuntime | undefined {
  const runtime = reader.get(RUNTIMES, key);
  if (runtime === undefined) return undefined;
  const { uid, namespace = "" } = runtime.metadata;
  const claimants = reader.list(RUNTIMES, {
    index: { name: CLAIM_INDEX, value: claimOf(runtime) },
  });
  const owner = firstClaimant(claimants);
  const isFirst = owner === undefined || owner.metadata?.uid === uid;
  const deployments = reader.owned(KINDS.Deployment, uid);
  const environment = observeEnvironment(runtime, reader);
  const names = deployments.map((found) => found.metadata.name);
  const record = {
    namespace: defaults.systemNamespace,
    name: classAddressName(runtime.spec.class),
  };
  return {
    runtime,
    environment,
    claimedBy: isFirst
      ? undefined
      : `${owner.metadata.namespace ?? ""}/${owner.metadata.name ?? ""}`,
    address: parseClassAddress(reader.get(KINDS.ConfigMap, record)?.data),
    deployments: new Map(deployments.map((found) => [found.metadata.name, found])),
    services: new Map(reader.owned(KINDS.Service, uid).map((one) => [one.metadata.name, one])),
    knativeServices: new Map(
      reader.owned(KNATIVE_SERVICES, uid).map((found) => [found.metadata.name, found]),
    ),
    hasKnativeApi: reader.isInstalled(KNATIVE_SERVICES),
    pods: reader.list(KINDS.Pod, {
      index: { name: RUNTIME_LABEL_INDEX, value: runtimeLabelKey(runtime) },
    }),
    replicaSets: reader.list(KINDS.ReplicaSet, {
      index: { name: RUNTIME_LABEL_INDEX, value: runtimeLabelKey(runtime) },
    }),
    autoscaled: new Set(
      names.filter((name) => autoscalersOf(`${namespace}/${name}`, reader).length > 0),
    ),
    foreignAutoscaled: new Set(
      names.filter((name) => autoscalersOf(`${namespace}/${name}`, reader).some(isForeign)),
    ),
    hasMetricsApi: port.hasMetricsApi(),
    measured: port.measured({
      namespace,
      class: runtime.spec.class,
      environment: environment.kind === "found" ? environment.environment.spec : undefined,
    }),
    collection: reader.owned(COLLECTIONS, uid)[0],
    ...observeGoals(runtime, reader),
    sources: observeSources(runtime, reader),
    bundles: observeBundles(runtime, reader, bundles),
    exceptions: observeExceptions(runtime, logs),
    siblings: observeSiblings(runtime, reader),
    ...observeTrust(runtime, reader, rules),
    missingRoute: rules.missingRoute?.(namespace, runtime.spec.class),
    gatewayCount: rules.gateways()?.length,
    gatewayFaults: rules.gatewayFaults?.(namespace, runtime.spec.class),
    restriction: observeRestriction(namespace, reader, defaults),
    allowedPodSettings: defaults.allowedPodSettings,
  };
}

function observeExceptions(
  runtime: ClassRuntime,
  logs: LogPort,
): ReadonlyMap<string, string | undefined> {
  return new Map(
    runtime.status?.functions?.map(({ name, rollback }) => [
      name,
      rollback && logs.exceptions(logKeyOf(runtime, name, rollback.refused)),
    ]),
  );
}

function observeRestriction(
  namespace: string,
  reader: Reader,
  { restrictFunctionUrls, functionHosts = [] }: FunctionUrlSettings,
): ObservedRestriction | undefined {
  if (restrictFunctionUrls !== true) return undefined;
  const services = reader
    .list(KINDS.EndpointSlice, { namespace })
    .flatMap(({ metadata }) => metadata.labels?.[SERVICE_NAME_LABEL] ?? []);
  return { hosts: functionHosts, handMadeEndpoints: new Set(services) };
}

/** The runtime that owns the Service of this EndpointSlice. */
export function runtimeOfEndpoints({ metadata }: Live, reader: Reader): readonly ObjectKey[] {
  const { namespace = "", labels } = metadata;
  const service = reader.get(KINDS.Service, {
    namespace,
    name: labels?.[SERVICE_NAME_LABEL] ?? "",
  });
  const owners = service?.metadata.ownerReferences ?? [];
  return owners
    .filter(({ kind }) => kind === CLASS_RUNTIME.kind)
    .map(({ name }) => ({ namespace, name }));
}

function observeGoals(
  runtime: ClassRuntime,
  reader: Reader,
): Pick<ObservedRuntime, "grid" | "goalsRecord" | "storedGoals" | "hasIdentity"> {
  const { namespace = "", name = "" } = runtime.metadata;
  const { identity } = collectionNames(namespace, collectionNameOf(namespace, name));
  const grid = runtime.spec.collection?.grid;
  // The record is read by name, because it may have been retained by an earlier runtime.
  const record = reader.get(KINDS.ConfigMap, { namespace, name: goalsRecordName(runtime) });
  return {
    grid: grid === undefined ? undefined : reader.get(COLLECTIONS, { namespace, name: grid }),
    goalsRecord: record && (record.data ?? {}),
    storedGoals: record,
    hasIdentity: reader.get(KINDS.ConfigMap, { namespace, name: identity }) !== undefined,
  };
}

function observeTrust(
  runtime: Live<ClassRuntime>,
  reader: Reader,
  port: RulesPort,
): Pick<ObservedRuntime, "caRenewal" | "rules"> {
  return {
    rules: runtime.spec.resolvedClass?.allow && observeRules(runtime, reader, port),
    caRenewal: observeCaRenewal(runtime, reader, port),
  };
}

function observeCaRenewal(
  runtime: Live<ClassRuntime>,
  reader: Reader,
  port: RulesPort,
): RenewCa | undefined {
  const caBundle = port.caBundle();
  const name = caMapName(runtime);
  const maps = reader.owned(KINDS.ConfigMap, runtime.metadata.uid);
  const map = maps.find(({ metadata }) => metadata.name === name);
  if (map === undefined || caBundle === undefined || map.data?.[CA_KEY] === caBundle)
    return undefined;
  const { namespace = "", uid } = map.metadata;
  return { kind: "renew-ca", namespace, name, uid, caBundle };
}

function observeRules(runtime: Live<ClassRuntime>, reader: Reader, port: RulesPort): ObservedRules {
  // An operator that has just started keeps the bundle that it wrote before.
  const written = reader
    .owned(KINDS.ConfigMap, runtime.metadata.uid)
    .find(({ data }) => data?.[CA_KEY] !== undefined);
  const caBundle = port.caBundle() ?? written?.data?.[CA_KEY];
  return { clusterUid: port.clusterUid, caBundle, gateways: port.gateways() };
}

function observeSiblings(runtime: Live<ClassRuntime>, reader: Reader): readonly Sibling[] {
  const filter = { index: { name: PACKAGE_INDEX, value: packageKey(runtime) } };
  const { uid } = runtime.metadata;
  const owner = ownerOf(runtime);
  const runtimes = reader.list(RUNTIMES, filter).filter(({ metadata }) => metadata.uid !== uid);
  const collections = reader.list(COLLECTIONS, filter).filter((one) => ownerOf(one) !== uid);
  return [...runtimes, ...collections].map((other) => ({
    name: `${other.kind} ${other.metadata.name}`,
    hasRules: other.spec.resolvedClass?.allow !== undefined,
    isIndependent:
      other.kind === CLASS_RUNTIME.kind && (owner === undefined || ownerOf(other) !== owner),
  }));
}

/** The package of a runtime that a hub has written is in another cluster. */
function ownerOf({ metadata }: Live<object>): string | undefined {
  const owner = metadata.ownerReferences?.find(({ controller }) => controller);
  return owner?.uid ?? metadata.labels?.[LABELS.remotePackage];
}

/** The runtimes of the same package and namespace. */
export function runtimesOfPackage(
  changed: ClassRuntime | OdgmCollection,
  reader: Reader,
): readonly ObjectKey[] {
  const index = { name: PACKAGE_INDEX, value: packageKey(changed) };
  const hasRules = (one: ClassRuntime | OdgmCollection): boolean =>
    one.spec.resolvedClass?.allow !== undefined;
  const all = reader.list(RUNTIMES, { index });
  // A change of a runtime without rules wakes only the siblings that have rules or whose spec is
  // not accepted yet.
  const isRefused = ({ metadata, status }: ClassRuntime): boolean =>
    status?.acceptedGeneration !== metadata.generation;
  return keysOf(all.filter((one) => hasRules(changed) || hasRules(one) || isRefused(one)));
}

/** ConfigMaps to which the code of a runtime points. */
function sourceRefs({ spec }: ClassRuntime): readonly SourceSelector[] {
  return (spec.functions ?? []).flatMap(({ provision }) => provision?.code?.configMapKeyRef ?? []);
}

function observeSources(runtime: ClassRuntime, reader: Reader): ReadonlyMap<string, string> {
  const { namespace = "" } = runtime.metadata;
  const found = sourceRefs(runtime).flatMap((ref) => {
    const text = reader.get(KINDS.ConfigMap, { namespace, name: ref.name })?.data?.[ref.key];
    return text === undefined ? [] : [[sourceKey(ref), text] as const];
  });
  return new Map(found);
}

/** The runtimes whose code lies in this ConfigMap. */
export function runtimesOfSource(source: Live<ConfigMap>, reader: Reader): readonly ObjectKey[] {
  const { namespace, name } = source.metadata;
  const isOurs = (runtime: ClassRuntime): boolean =>
    runtime.metadata.namespace === namespace &&
    sourceRefs(runtime).some((ref) => ref.name === name);
  return keysOf(reader.list(RUNTIMES).filter(isOurs));
}

/** The runtimes whose bundle has this part. */
export function runtimesOfPart(
  { metadata }: Live<ConfigMap>,
  reader: Reader,
): readonly ObjectKey[] {
  const value = `${metadata.namespace ?? ""}/${metadata.name}`;
  return keysOf(reader.list(RUNTIMES, { index: { name: PART_INDEX, value } }));
}

/** The autoscalers, ours or the user's, that are pointed at this Deployment. */
function autoscalersOf(value: string, reader: Reader): readonly Live<HorizontalPodAutoscaler>[] {
  return reader.list(KINDS.HorizontalPodAutoscaler, { index: { name: SCALED_INDEX, value } });
}

function isForeign({ metadata }: Live<HorizontalPodAutoscaler>): boolean {
  return metadata.labels?.[LABELS.managedBy] !== MANAGED_BY.oaas;
}

/** A hub uses its own name for this cluster, which need not name a local Environment. */
function environmentNameOf({ metadata, spec }: ClassRuntime, reader: Reader): string {
  const name = spec.environment ?? DEFAULT_ENVIRONMENT;
  if (metadata.labels?.[LABELS.remotePackage] === undefined) return name;
  const found = reader.get(ENVIRONMENTS, { namespace: "", name });
  const isLocal = found !== undefined && found.spec.kubeconfigSecretRef === undefined;
  return isLocal ? name : DEFAULT_ENVIRONMENT;
}

function observeEnvironment(runtime: ClassRuntime, reader: Reader): ObservedEnvironment {
  const name = environmentNameOf(runtime, reader);
  const environment = reader.get(ENVIRONMENTS, { namespace: "", name });
  if (environment !== undefined) return { kind: "found", environment };
  return name === DEFAULT_ENVIRONMENT ? { kind: "implied" } : { kind: "missing" };
}

/** The runtime that a function's pod or ReplicaSet belongs to. */
export function runtimeOfPod(
  pod: Live<Pod> | Live<ReplicaSet>,
  reader: Reader,
): readonly ObjectKey[] {
  return podLabelKeys(pod).flatMap((value) =>
    keysOf(reader.list(RUNTIMES, { index: { name: RUNTIME_LABEL_INDEX, value } })),
  );
}

/** The runtime whose function an autoscaler scales, ours or the user's. */
export function runtimeOfAutoscaler(
  autoscaler: Live<HorizontalPodAutoscaler>,
  reader: Reader,
): readonly ObjectKey[] {
  const { namespace = "" } = autoscaler.metadata;
  const name = autoscaler.spec?.scaleTargetRef.name ?? "";
  const deployment = reader.get(KINDS.Deployment, { namespace, name });
  const value = deployment?.metadata.labels?.[LABELS.runtime];
  if (value === undefined) return [];
  const index = { name: RUNTIME_LABEL_INDEX, value: `${namespace}/${value}` };
  return keysOf(reader.list(RUNTIMES, { index }));
}

/** The runtimes that are placed in an environment. */
export function runtimesInEnvironment(
  environment: Live<Environment>,
  reader: Reader,
): readonly ObjectKey[] {
  const { name } = environment.metadata;
  const isThere = (runtime: ClassRuntime): boolean =>
    runtime.spec.environment === name || environmentNameOf(runtime, reader) === name;
  return keysOf(reader.list(RUNTIMES).filter(isThere));
}

/** The runtimes of the class that this address record describes. */
export function runtimesOfRecord(record: Live<ConfigMap>, reader: Reader): readonly ObjectKey[] {
  const value = parseClassAddress(record.data)?.cls ?? "";
  return keysOf(reader.list(RUNTIMES, { index: { name: CLASS_INDEX, value } }));
}

/** The runtimes that claim the same class in the same namespace and environment. */
export function rivals(changed: Live<ClassRuntime>, reader: Reader): readonly ObjectKey[] {
  const value = claimOf(changed);
  return keysOf(
    reader
      .list(RUNTIMES, { index: { name: CLAIM_INDEX, value } })
      .filter((other) => other.metadata.uid !== changed.metadata.uid),
  );
}

function keysOf(runtimes: readonly Live<ClassRuntime>[]): readonly ObjectKey[] {
  return runtimes.map(({ metadata }) => ({
    namespace: metadata.namespace ?? "",
    name: metadata.name,
  }));
}
