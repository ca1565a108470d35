// Gives a cluster what Kubernetes distributions provide for VolumeSnapshots: the CRDs and the
// controller of external-snapshotter, both from its published Go modules. Then adds our class.
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { parseDocument } from "yaml";

import { EXTERNAL_SNAPSHOTTER, SNAPSHOT_CONTROLLER } from "#hack/cluster/build/published.ts";
import { downloadModule, sidecarImage, sidecarImages } from "#hack/cluster/build/sidecars.ts";
import { waitForCrds } from "#hack/cluster/crds.ts";
import type { Cluster } from "#hack/cluster/index.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

import { applyManifest, type Say } from "./deploy.ts";

const CLASS = join(import.meta.dirname, "..", "..", "..", "config", "optional", "snapshots");
const GROUP = "snapshot.storage.k8s.io";
const PLURALS = ["volumesnapshotclasses", "volumesnapshotcontents", "volumesnapshots"];
const SNAPSHOT_CRDS = PLURALS.map((plural) => `${plural}.${GROUP}`);

/** Installs the CRDs, the snapshot controller and the VolumeSnapshotClass, and waits for them. */
export async function deploySnapshots(cluster: Cluster, say: Say): Promise<void> {
  const { module, version } = EXTERNAL_SNAPSHOTTER;
  await cluster.loadImages([await sidecarImages(hostRunner, say, [SNAPSHOT_CONTROLLER])]);
  await deploySnapshotCrds(cluster);
  const published = await downloadModule(hostRunner, module, version);
  const read = (name: string): Promise<string> =>
    readFile(join(published, "deploy", "kubernetes", "snapshot-controller", name), "utf8");
  await applyManifest(cluster, await read("rbac-snapshot-controller.yaml"), []);
  await applyManifest(cluster, withLocalImage(await read("setup-snapshot-controller.yaml")), []);
  await applyManifest(cluster, (await cluster.kubectl(["kustomize", CLASS])).stdout, []);
  const deployment = ["deployment/snapshot-controller", "--namespace=kube-system"];
  await cluster.kubectl(["rollout", "status", ...deployment, "--timeout=180s"]);
  say("kube-system/deployment/snapshot-controller is up");
}

/** Installs only the CRDs, and waits for them. */
export async function deploySnapshotCrds(cluster: Cluster): Promise<void> {
  const { nestedModule, version } = EXTERNAL_SNAPSHOTTER;
  const crds = join(await downloadModule(hostRunner, nestedModule, version), "config", "crd");
  for (const plural of PLURALS) {
    await applyManifest(cluster, await readFile(join(crds, `${GROUP}_${plural}.yaml`), "utf8"), []);
  }
  await waitForCrds(cluster, SNAPSHOT_CRDS);
}

/** Removes the CRDs with their objects, and the controller; fine if they are not installed. */
export async function removeSnapshots(cluster: Cluster): Promise<void> {
  const remove = ["delete", "--ignore-not-found", "--timeout=120s", "--namespace=kube-system"];
  await cluster.kubectl([...remove, "crd", ...SNAPSHOT_CRDS]);
  await cluster.kubectl([...remove, "deployment", "snapshot-controller"]);
}

/**
 * The published Deployment names the image of the previous release. It also waits 35 seconds for
 * CRDs, which are already established here.
 */
function withLocalImage(text: string): string {
  const deployment = parseDocument(text);
  const container = ["spec", "template", "spec", "containers", 0];
  deployment.setIn([...container, "image"], sidecarImage(SNAPSHOT_CONTROLLER));
  deployment.setIn(["spec", "minReadySeconds"], 0);
  return deployment.toString();
}
