// Installs or upgrades the system in one real cluster.
import { join } from "node:path";

import { waitForCrds } from "#hack/cluster/crds.ts";
import type { Cluster } from "#hack/cluster/index.ts";
import { applyManifest, deploymentsIn } from "#hack/scripts/deploy/deploy.ts";
import { archivesOf } from "#hack/images/index.ts";
import { releaseAt, type ReleaseAt } from "#test/support/release-at.ts";

import { buildDeclaredImages } from "../../images.ts";
import { Kube } from "../../kube.ts";
import { policy } from "../../locked-down/policy.ts";
import { NAMESPACE } from "../bed.ts";
import { ODGM, until } from "../package.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..", "..", "..");
const TESTDATA = "test/e2e/support/sites/testdata";

/** A release, with the manifests that a cluster of this test runs. */
export interface System extends ReleaseAt {
  /** The path of the kustomization below `root`. */
  readonly kustomization: string;
  /** If true, it runs in namespaces that deny all traffic by default. */
  readonly hasEgressRules: boolean;
}

/** Builds the images of this checkout. */
export async function currentSystem(): Promise<System> {
  const images = await buildDeclaredImages();
  return { root: ROOT, images, kustomization: `${TESTDATA}/locked-down`, hasEgressRules: true };
}

/** Builds the images of the first release with sites. */
export async function formerSystem(): Promise<System> {
  const { root, images } = await releaseAt("28b0dd5a");
  return { root, images, kustomization: TESTDATA, hasEgressRules: false };
}

/** Returns when the programs of the system and all data pods have the images of `system`. */
export async function install(cluster: Cluster, system: System): Promise<void> {
  const { root, images } = system;
  const apply = async (folder: string): Promise<string> => {
    const { stdout } = await cluster.kubectl(["kustomize", join(root, folder)]);
    await applyManifest(cluster, stdout, images);
    return stdout;
  };
  await cluster.loadImages(archivesOf(images));
  await apply("crds");
  await waitForCrds(cluster);
  for (const { namespace, name } of deploymentsIn(await apply(system.kustomization))) {
    const args = ["-n", namespace, "rollout", "status", `deployment/${name}`, "--timeout=300s"];
    await cluster.kubectl(args, { timeoutMs: 310_000 });
  }
  const kube = new Kube(cluster, NAMESPACE);
  const metadata = { name: NAMESPACE };
  await kube.apply(JSON.stringify({ apiVersion: "v1", kind: "Namespace", metadata }));
  const wanted = images.map(({ repository, tag }) => `${repository}:${tag}`);
  await until(`the new image in the data pods of ${cluster.name}`, async () => {
    const path = "jsonpath={.items[*].spec.containers[*].image}";
    const running = (await kube.run("get", "pods", "-l", ODGM, "-o", path)).match(/\S+/g) ?? [];
    return running.every((image) => wanted.includes(image));
  });
  if (!system.hasEgressRules) return;
  for (const one of [kube, kube.in("oaas-system")]) await one.apply(policy("deny-all", {}, {}));
}
