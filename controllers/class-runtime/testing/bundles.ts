// Bundles for tests on the fake API server, and the part of Kubernetes that mounts them.

import { createHash } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";

import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { PodTemplateSpec } from "kubernetes-types/core/v1.js";

import { errorMessage } from "#api/base/index.ts";
import type { CodeBundle } from "#api/oaas/v1alpha1/index.ts";
import { BUNDLE_PART_KEY, renderBundlePart } from "#api/workload/oaas/classes/bundle.ts";
import { keyOf, KINDS, type KubeObject, type Live } from "#controllers/runtime/index.ts";
import type { FakeApiServer } from "#controllers/runtime/testing/index.ts";

import type { ModuleDigest } from "../bundle-digest.ts";
import { byRevision, revisionOf } from "../plan/replica-sets.ts";

const REVISION = "deployment.kubernetes.io/revision";

/** A bundle and its parts, as `oaas deploy --print` would write them for a module. */
export interface TestBundle {
  readonly bundle: CodeBundle;
  readonly parts: readonly KubeObject[];
}

/** Cuts a module into `count` small parts in the namespace `default`. `level` is that of gzip. */
export function testBundle(module: string, count = 1, level = 6): TestBundle {
  const sha256 = digestOf(module);
  const compressed = gzipSync(module, { level });
  const size = Math.ceil(compressed.length / count);
  const parts = Array.from({ length: count }, (_, index) => {
    const base64 = compressed.subarray(index * size, (index + 1) * size).toString("base64");
    const part = renderBundlePart({ package: "shop", class: "Cart" }, sha256, index, base64);
    return { ...part, metadata: { ...part.metadata, namespace: "default" } };
  });
  return { bundle: { sha256, parts: parts.map(({ metadata }) => metadata.name) }, parts };
}

/** Like `computeModuleDigest`, but without another thread, which a simulated clock cannot await. */
export function digestAtOnce(compressed: Uint8Array): Promise<ModuleDigest> {
  try {
    return Promise.resolve({ kind: "ok", sha256: digestOf(gunzipSync(compressed)) });
  } catch (cause: unknown) {
    return Promise.resolve({ kind: "invalid", message: errorMessage(cause) });
  }
}

/** The module that a pod of this template would load now; undefined if its `check` would fail. */
export function mountedModule(
  server: FakeApiServer,
  template: PodTemplateSpec | undefined,
): string | undefined {
  const { volumes = [], initContainers = [] } = template?.spec ?? {};
  const files = volumes
    .flatMap(({ projected }) => projected?.sources ?? [])
    .map(({ configMap }) => {
      const copy = server.read(KINDS.ConfigMap, {
        namespace: "default",
        name: configMap?.name ?? "",
      });
      return Buffer.from(copy?.binaryData?.[BUNDLE_PART_KEY] ?? "", "base64");
    });
  try {
    const module = gunzipSync(Buffer.concat(files)).toString();
    return initContainers[0]?.args?.includes(digestOf(module)) === true ? module : undefined;
  } catch {
    // A part is missing, or comes from a different compression of the module.
    return undefined;
  }
}

/** Acts as the Deployment controller: a ReplicaSet per template, `history` old ones, ready pods. */
export function rollOut(server: FakeApiServer, history = 1): void {
  for (const deployment of server.readAll(KINDS.Deployment)) {
    const { metadata, spec, status } = deployment;
    if (status?.observedGeneration === metadata.generation) continue;
    const revision = String(revisionOf(deployment) + 1);
    server.userApply(KINDS.ReplicaSet, replicaSetOf(deployment, revision), "kcm");
    for (const old of byRevision(server.readAll(KINDS.ReplicaSet)).slice(1 + history)) {
      server.userDelete(KINDS.ReplicaSet, { namespace: "default", name: old.metadata?.name ?? "" });
    }
    const key = keyOf(deployment);
    const annotations = { [REVISION]: revision };
    server.userPatch(KINDS.Deployment, key, { metadata: { annotations } }, "", "kcm");
    const count = spec?.replicas ?? 1;
    const rolledOut = {
      observedGeneration: server.read(KINDS.Deployment, key)?.metadata.generation,
      replicas: count,
      readyReplicas: count,
      availableReplicas: count,
      updatedReplicas: count,
    };
    server.userPatch(KINDS.Deployment, key, { status: rolledOut }, "status", "kcm");
  }
}

function replicaSetOf({ metadata, spec }: Live<Deployment>, revision: string): KubeObject {
  const { name, uid } = metadata;
  return {
    apiVersion: "apps/v1",
    kind: "ReplicaSet",
    metadata: {
      name: `${name}-${digestOf(JSON.stringify(spec?.template)).slice(0, 8)}`,
      namespace: "default",
      labels: spec?.template.metadata?.labels ?? {},
      annotations: { [REVISION]: revision },
      ownerReferences: [{ apiVersion: "apps/v1", kind: "Deployment", name, uid }],
    },
    spec: { selector: spec?.selector, template: spec?.template },
  } as KubeObject;
}

/** A ClassRuntime without data pods whose code is this bundle. */
export function bundledRuntime(bundle: CodeBundle, more: object = {}): KubeObject {
  const functions = [{ name: "Cart.code", provision: { code: { bundle } } }];
  return {
    apiVersion: "oaas.io/v1alpha1",
    kind: "ClassRuntime",
    metadata: { namespace: "default", name: "cart" },
    spec: { class: "shop.Cart", addons: [], functions, ...more },
  } as KubeObject;
}

function digestOf(data: string | Uint8Array): string {
  return createHash("sha256").update(data).digest("hex");
}
