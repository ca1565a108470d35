// Plans the writes to a package's objects in other clusters: ClassRuntimes, and copies of the
// ConfigMaps that hold their code. Secrets are never copied. A cluster that cannot be read gets no
// write, and a runtime is deleted only if its deployment is gone or its group has removed it.

import { ANNOTATIONS, LABELS, labelValue, MANAGED_BY, type RemoteWrite } from "#api/meta/index.ts";
import type {
  ClassRuntime,
  ClassRuntimeSpec,
  DeletionPolicy,
  FunctionSpec,
} from "#api/oaas/v1alpha1/index.ts";
import { metadataOf, present } from "#controllers/objects/index.ts";

import { renderRuntime, type RenderedRuntime } from "../render/runtime.ts";
import type { DeploymentPlan } from "./deployments.ts";
import { hashOf } from "./digest.ts";
import { copyName, packageKeyOf } from "./names.ts";
import type { ObservedPackage, ObservedRemote, SourceCopy } from "./observed.ts";
import { packageName } from "./observed.ts";
import { isAbandoned } from "./remote-record.ts";
import { awaitsPolicy, finalPolicyOf } from "./retention.ts";

interface Write extends RemoteWrite {
  /** The ConfigMap whose content is read when the write is made; set only for a copy. */
  readonly source?: { readonly name: string; readonly resourceVersion: string };
  /** The write leads to the erasure of data, so the package must not have changed meanwhile. */
  readonly erases?: boolean;
}

/** A write to another cluster. */
export interface RemoteCall extends Write {
  /** The package on whose behalf the write is made. */
  readonly owner: { readonly namespace: string; readonly name: string };
}

/** Another cluster that the hub may write to. */
interface Destination {
  readonly observed: ObservedPackage;
  readonly environment: string;
  readonly remote: ObservedRemote;
}

/**
 * The writes for these deployments, in the order in which each cluster must get them. With no
 * deployments, everything is deleted.
 */
export function planRemote(
  observed: ObservedPackage,
  deployments: readonly DeploymentPlan[],
): readonly RemoteCall[] {
  return forEachCluster(observed, (to) => {
    const { environment, remote } = to;
    const leaving = remote.runtimes.filter((one) => isDoomed(one, environment, deployments));
    const held = leaving.filter((one) => awaitsPolicy(observed, environment, one));
    const doomed = leaving.filter((one) => !held.includes(one));
    const wanted = wantedRuntimes(to, deployments);
    const isWanted = ({ metadata }: ClassRuntime): boolean =>
      wanted.some((one) => one.metadata.name === metadata.name);
    const unrendered = remote.runtimes.filter((one) => !leaving.includes(one) && !isWanted(one));
    return [
      ...held.flatMap((one) => policyWrite(to, one, finalPolicyOf(observed, one))),
      ...unrendered.flatMap((one) => policyWrite(to, one, "Retain")),
      ...writesTo(to, wanted, doomed),
    ];
  });
}

/** The writes of a halted package: they take back the Delete that an older hub has copied. */
export function planRemoteUpkeep(observed: ObservedPackage): readonly RemoteCall[] {
  return forEachCluster(observed, (to) =>
    to.remote.runtimes
      .filter((one) => finalPolicyOf(observed, one) === "Retain")
      .flatMap((one) => policyWrite(to, one, "Retain")),
  );
}

function forEachCluster(
  observed: ObservedPackage,
  writesOf: (to: Destination) => readonly Write[],
): readonly RemoteCall[] {
  const owner = { namespace: packageKeyOf(observed).namespace, name: packageName(observed) };
  return [...(observed.remotes ?? [])].flatMap(([environment, remote]) => {
    if (remote.problem !== undefined || isAbandoned(observed, environment)) return [];
    return writesOf({ observed, environment, remote }).map((one) => ({ ...one, owner }));
  });
}

/** Names of the ConfigMaps that hold the code of these functions. */
export function sourcesOf(functions: readonly FunctionSpec[] = []): readonly string[] {
  return functions.flatMap(({ provision }) => {
    const { configMapKeyRef, bundle } = provision?.code ?? {};
    return configMapKeyRef === undefined ? (bundle?.parts ?? []) : [configMapKeyRef.name];
  });
}

function wantedRuntimes(
  { observed, environment }: Destination,
  deployments: readonly DeploymentPlan[],
): readonly RenderedRuntime[] {
  return deployments.flatMap((plan) =>
    plan.runtimes
      .filter(({ place }) => place.name === environment && place.problem === undefined)
      .filter(({ orders }) => plan.group === undefined || orders !== undefined)
      .flatMap((target) => renderRuntime(observed.package, plan, target) ?? []),
  );
}

function isDoomed(
  { metadata }: ClassRuntime,
  environment: string,
  deployments: readonly DeploymentPlan[],
): boolean {
  const name = metadata.labels?.[LABELS.instance];
  const plan = deployments.find(({ deployment }) => labelValue(deployment.name) === name);
  return (
    plan?.sites.some(({ place, isRemoved }) => place.name === environment && isRemoved) ?? true
  );
}

/** Orders the writes so that code is copied before a runtime names it, and stays while one does. */
function writesTo(
  to: Destination,
  wanted: readonly RenderedRuntime[],
  doomed: readonly ClassRuntime[],
): readonly Write[] {
  const { observed, environment: cluster, remote } = to;
  const key = packageKeyOf(observed);
  const sources = [...new Set(wanted.flatMap(({ spec }) => sourcesOf(spec.functions)))];
  const staying = remote.runtimes.filter((runtime) => !doomed.includes(runtime));
  const used = new Set([
    ...sources.map((name) => copyName(key, name, cluster)),
    ...staying.flatMap(({ spec }) => sourcesOf(spec.functions)),
  ]);
  const deleteCopy = ({ name, uid }: SourceCopy): Write => {
    const metadata = { name, namespace: key.namespace };
    return {
      op: "Delete",
      cluster,
      uid,
      object: { apiVersion: "v1", kind: "ConfigMap", metadata },
    };
  };
  const deleteRuntime = ({ apiVersion, kind, metadata, spec }: ClassRuntime): Write => {
    const { name = "", uid, resourceVersion } = metadata;
    const object = { apiVersion, kind, metadata: { name, namespace: key.namespace } };
    const erases = spec.deletionPolicy === "Delete";
    // The policy decides at the site, so it must still be the one that the cache shows.
    return { op: "Delete", cluster, uid, resourceVersion, object, erases };
  };
  return [
    ...sources.flatMap((name) => copyWrite(to, name) ?? []),
    ...wanted.flatMap((runtime) => runtimeWrite(to, runtime) ?? []),
    ...remote.copies.filter(({ name }) => !used.has(name)).map(deleteCopy),
    ...doomed.filter(({ metadata }) => metadata.deletionTimestamp === undefined).map(deleteRuntime),
  ];
}

/** The write that updates one copy. If the source is missing, the last copy is left unchanged. */
function copyWrite(to: Destination, source: string): Write | undefined {
  const { observed, environment, remote } = to;
  const version = observed.sources?.get(source);
  const key = packageKeyOf(observed);
  const name = copyName(key, source, environment);
  const there = remote.copies.find((copy) => copy.name === name);
  if (version === undefined || there?.digest === hashOf(version)) return undefined;
  const metadata = metadataOf({
    name,
    namespace: key.namespace,
    labels: {
      [LABELS.managedBy]: MANAGED_BY.oaas,
      [LABELS.environment]: labelValue(environment),
      [LABELS.remotePackage]: labelValue(key.package),
    },
    annotations: { [ANNOTATIONS.remoteDigest]: hashOf(version) },
  });
  return {
    op: "Apply",
    cluster: environment,
    uid: there?.uid,
    object: { apiVersion: "v1", kind: "ConfigMap", metadata },
    source: { name: source, resourceVersion: version.resourceVersion },
  };
}

function runtimeWrite(to: Destination, local: RenderedRuntime): Write | undefined {
  const { observed, environment, remote } = to;
  const spec = withCopies(to, local.spec);
  const { labels, annotations } = local.metadata;
  // The digest reveals a field that is no longer set, which `covers` cannot see.
  const metadata = {
    ...local.metadata,
    labels: { ...labels, [LABELS.remotePackage]: labelValue(packageName(observed)) },
    annotations: { ...annotations, [ANNOTATIONS.remoteDigest]: hashOf({ annotations, spec }) },
  };
  const object = { ...local, metadata, spec };
  const there = remote.runtimes.find((one) => one.metadata.name === metadata.name);
  if (there?.metadata.deletionTimestamp !== undefined || covers(there, object)) return undefined;
  return { op: "Apply", cluster: environment, uid: there?.metadata.uid, object };
}

/** Changes only the policy, because the package may no longer describe this runtime. */
function policyWrite(
  { environment }: Destination,
  runtime: ClassRuntime,
  deletionPolicy: DeletionPolicy,
): readonly Write[] {
  const { apiVersion, kind, spec } = runtime;
  const isDone = (spec.deletionPolicy ?? "Retain") === deletionPolicy;
  if (isDone || runtime.metadata.deletionTimestamp !== undefined) return [];
  const { name = "", namespace, labels = {}, annotations = {}, uid } = runtime.metadata;
  const metadata = metadataOf({ name, namespace, labels, annotations });
  const object = { apiVersion, kind, metadata, spec: { ...spec, deletionPolicy } };
  return [{ op: "Apply", cluster: environment, uid, object, erases: deletionPolicy === "Delete" }];
}

/** The spec with the names that its ConfigMaps have in the other cluster. */
function withCopies(
  { observed, environment }: Destination,
  spec: ClassRuntimeSpec,
): ClassRuntimeSpec {
  const copyOf = (name: string): string => copyName(packageKeyOf(observed), name, environment);
  const functions = spec.functions?.map((fn): FunctionSpec => {
    const code = fn.provision?.code;
    if (code === undefined) return fn;
    const { configMapKeyRef: ref, bundle } = code;
    const copied = present({
      ...code,
      configMapKeyRef: ref && { ...ref, name: copyOf(ref.name) },
      bundle: bundle && { ...bundle, parts: bundle.parts.map(copyOf) },
    });
    return { ...fn, provision: { ...fn.provision, code: copied } };
  });
  return present({ ...spec, functions });
}

/** True if `live` has every wanted value. Fields that others add, such as `suspend`, stay. */
function covers(live: unknown, wanted: unknown): boolean {
  if (typeof wanted !== "object" || wanted === null) return wanted === undefined || live === wanted;
  if (typeof live !== "object" || live === null) return false;
  if (Array.isArray(wanted) && (!Array.isArray(live) || live.length < wanted.length)) return false;
  const fields = new Map<string, unknown>(Object.entries(live));
  return Object.entries(wanted).every(([name, value]) => covers(fields.get(name), value));
}
