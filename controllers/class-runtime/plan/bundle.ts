// The bundles of a runtime (api/workload/oaas/classes/bundle.ts). The user's parts change with
// every deploy, so pods mount immutable copies instead. A bundle is rolled out only when its copies
// are complete; until then the previous version serves. A copy is deleted once neither the spec nor
// a Deployment, ReplicaSet or pod names it, so a restarted pod and a rollback find their own code.

import type { Deployment, ReplicaSet } from "kubernetes-types/apps/v1.js";
import type { PodSpec } from "kubernetes-types/core/v1.js";

import { LABELS, REASONS } from "#api/meta/index.ts";
import type { ClassRuntime, CodeBundle } from "#api/oaas/v1alpha1/index.ts";
import { counted, haltAt, type Halt } from "#controllers/objects/index.ts";

import { bundleCopyNames, nameOf, namespaceOf, runtimeLabels } from "../render/names.ts";
import type { FunctionPlan, ObservedBundles, ObservedRuntime } from "./observed.ts";
import { revisionOf } from "./replica-sets.ts";

/** Verifies the parts of a bundle and creates their copies. */
export interface CopyBundle {
  readonly kind: "copy";
  /** The ClassRuntime that owns the copies. */
  readonly owner: { readonly namespace: string; readonly name: string; readonly uid: string };
  readonly labels: Readonly<Record<string, string>>;
  readonly sha256: string;
  /** The parts in order, each with its observed resourceVersion and the name of its copy. */
  readonly parts: readonly {
    readonly name: string;
    readonly version: string;
    readonly copy: string;
  }[];
  /** See {@link bundleStateOf}. */
  readonly state: string;
}

/** Deletes a copy that nothing mounts. */
export interface DeleteCopy {
  readonly kind: "delete";
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** A call that the controller makes to its `BundlePort`. */
export type BundleCall = CopyBundle | DeleteCopy;

/** The next step for the bundles of a runtime. */
export interface BundlePlan {
  /** Why the code cannot be rolled out yet. */
  readonly wait: Halt | undefined;
  readonly calls: readonly BundleCall[];
}

const NOTHING_SEEN: ObservedBundles = { parts: new Map(), copies: [], rejections: new Map() };
const DIGITS_SHOWN = 12;

/** A text that changes whenever the digest or one of the parts does. */
export function bundleStateOf(bundle: CodeBundle, parts: ObservedBundles["parts"]): string {
  const seen = bundle.parts.map((name) => parts.get(name));
  return [bundle.sha256, ...seen.map((part) => `${part?.uid}@${part?.version}`)].join(" ");
}

/** Plans the copy of the first bundle that lacks one, or else the deletion of unused copies. */
export function planBundles(
  observed: ObservedRuntime,
  functions: readonly FunctionPlan[],
): BundlePlan {
  for (const [at, { spec, served }] of functions.entries()) {
    const bundle = spec.provision?.code?.bundle;
    if (bundle === undefined || !served || isCopied(observed, bundle)) continue;
    return planCopy(observed, bundle, `spec.functions[${at}].provision.code.bundle`);
  }
  return { wait: undefined, calls: planDeletions(observed) };
}

/** Whether pods of this spec run this bundle. */
export function mountsBundle(
  pod: PodSpec | undefined,
  runtime: ClassRuntime,
  bundle: CodeBundle,
): boolean {
  const mounted = projectedBy(pod);
  return bundleCopyNames(runtime, bundle).every((name) => mounted.includes(name));
}

/**
 * Whether all parts are copied. Parts from different compressions of one module cannot be joined,
 * so all copies must come from the same one.
 */
function isCopied(
  { runtime, bundles = NOTHING_SEEN }: ObservedRuntime,
  bundle: CodeBundle,
): boolean {
  const sources = bundleCopyNames(runtime, bundle).map(
    (name) => bundles.copies.find((copy) => copy.name === name)?.gzipSha256,
  );
  return sources.every((source) => source !== undefined && source === sources[0]);
}

function planCopy(observed: ObservedRuntime, bundle: CodeBundle, path: string): BundlePlan {
  const { runtime, bundles = NOTHING_SEEN } = observed;
  const [absent, ...others] = absentParts(bundle, bundles);
  if (absent !== undefined) {
    const more =
      others.length === 0 ? "" : `; also waiting for ${counted(others.length, "other part")}`;
    const where = `${path}.parts[${absent.index}]`;
    const problem = { reason: REASONS.NotFound, path: where, message: absent.message + more };
    return { wait: haltAt("held", problem), calls: [] };
  }
  const state = bundleStateOf(bundle, bundles.parts);
  const rejection = bundles.rejections.get(state);
  if (rejection !== undefined) {
    const message = `${rejection}; generate the manifests again with oaas deploy`;
    return { wait: haltAt("refused", { reason: REASONS.Invalid, path, message }), calls: [] };
  }
  const copies = bundleCopyNames(runtime, bundle);
  const uid = runtime.metadata.uid ?? "";
  const call: CopyBundle = {
    kind: "copy",
    owner: { namespace: namespaceOf(runtime), name: nameOf(runtime), uid },
    labels: { ...runtimeLabels(runtime), [LABELS.bundleCopyFor]: uid },
    sha256: bundle.sha256,
    parts: bundle.parts.map((name, index) => {
      return { name, version: bundles.parts.get(name)?.version ?? "", copy: copies[index] ?? "" };
    }),
    state,
  };
  const message = `copying bundle ${shortDigest(bundle.sha256)}`;
  return { wait: { kind: "held", reason: REASONS.Progressing, message }, calls: [call] };
}

/** The parts that do not exist or that belong to another version. */
function absentParts(
  { sha256, parts }: CodeBundle,
  seen: ObservedBundles,
): readonly { readonly index: number; readonly message: string }[] {
  return parts.flatMap((name, index) => {
    const part = seen.parts.get(name);
    if (part === undefined) {
      return { index, message: `there is no ConfigMap ${name} with the label ${LABELS.bundleOf}` };
    }
    if (part.sha256 === sha256) return [];
    const found = part.sha256 === undefined ? "no bundle" : `bundle ${shortDigest(part.sha256)}`;
    return {
      index,
      message: `ConfigMap ${name} is a part of ${found}, not of ${shortDigest(sha256)}`,
    };
  });
}

function planDeletions(observed: ObservedRuntime): readonly DeleteCopy[] {
  const { runtime, deployments, replicaSets = [], pods, bundles = NOTHING_SEEN } = observed;
  if (bundles.copies.length === 0) return [];
  // The caches may lag. They show every version once the spec is applied and the ReplicaSet of each
  // Deployment's current revision is there.
  const isApplied = runtime.status?.acceptedGeneration === runtime.metadata.generation;
  const workloads = [...deployments.values()];
  if (!isApplied || !workloads.every((one) => hasCurrentReplicaSet(one, replicaSets))) return [];
  const wanted = (runtime.spec.functions ?? []).flatMap((fn) => fn.provision?.code?.bundle ?? []);
  const used = new Set([
    ...wanted.flatMap((bundle) => bundleCopyNames(runtime, bundle)),
    ...[...workloads, ...replicaSets].flatMap(({ spec }) => projectedBy(spec?.template?.spec)),
    ...pods.flatMap(({ spec }) => projectedBy(spec)),
  ]);
  return bundles.copies
    .filter(({ name, isTerminating }) => !used.has(name) && !isTerminating)
    .map(({ name, uid }) => ({ kind: "delete", namespace: namespaceOf(runtime), name, uid }));
}

function hasCurrentReplicaSet(deployment: Deployment, replicaSets: readonly ReplicaSet[]): boolean {
  const { metadata, status } = deployment;
  if ((status?.observedGeneration ?? 0) < (metadata?.generation ?? 0)) return false;
  return replicaSets.some(
    (one) =>
      one.metadata?.labels?.[LABELS.function] === metadata?.labels?.[LABELS.function] &&
      revisionOf(one) === revisionOf(deployment),
  );
}

/** Names of the ConfigMaps in the projected volumes of a pod. */
function projectedBy(pod: PodSpec | undefined): readonly string[] {
  const sources = (pod?.volumes ?? []).flatMap(({ projected }) => projected?.sources ?? []);
  return sources.flatMap(({ configMap }) => configMap?.name ?? []);
}

function shortDigest(sha256: string): string {
  return sha256.slice(0, DIGITS_SHOWN);
}
