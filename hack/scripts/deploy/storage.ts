// Puts the CSI driver onto a cluster on which the system runs: its sidecars, which take a while to
// build the first time, and `config/csi`.
import { join } from "node:path";

import { parseAllDocuments } from "yaml";

import { sidecarImages } from "#hack/cluster/build/sidecars.ts";
import type { Cluster } from "#hack/cluster/index.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

import { applyManifest, type ImageTag, type Say } from "./deploy.ts";

const MANIFESTS = join(import.meta.dirname, "..", "..", "..", "config", "csi");

/** Installs the driver and waits until it serves on every node. */
export async function deployStorage(
  cluster: Cluster,
  images: readonly ImageTag[],
  say: Say,
): Promise<void> {
  await cluster.loadImages([await sidecarImages(hostRunner, say)]);
  const { stdout } = await cluster.kubectl(["kustomize", MANIFESTS]);
  await applyManifest(cluster, stdout, images);
  for (const name of workloadsIn(stdout)) {
    const where = "--namespace=rawstor-csi";
    await cluster.kubectl(["rollout", "status", name, where, "--timeout=180s"]);
    say(`rawstor-csi/${name} is up`);
  }
}

/**
 * Lists the workloads as `deployment/NAME` and `daemonset/NAME`. A workload that is updated by hand
 * is left out, because it has no rollout.
 */
function workloadsIn(text: string): readonly string[] {
  return parseAllDocuments(text).flatMap((document) => {
    const object = document.toJS() as {
      readonly kind: string;
      readonly metadata: { readonly name: string };
      readonly spec?: { readonly updateStrategy?: { readonly type?: string } };
    };
    if (!["Deployment", "DaemonSet"].includes(object.kind)) return [];
    if (object.spec?.updateStrategy?.type === "OnDelete") return [];
    return [`${object.kind.toLowerCase()}/${object.metadata.name}`];
  });
}
