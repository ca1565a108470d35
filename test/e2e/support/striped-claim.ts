// Volumes that are spread over small disks: a claim of three times the largest disk stays correct
// under `fio --verify` while the node of its pod, and with it a third of its copies, is lost.
import { expect } from "@jest/globals";

import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";

import { blockVerifier } from "./block-verifier.ts";
import { applyClass } from "./claims.ts";
import { onNode } from "./faults.ts";
import { eventually, waitCondition, type Kube } from "./kube.ts";
import { addTargets, removeTargets, wholeVolume, type TargetDisk } from "./targets.ts";
import { nextVerifiedPass, VERIFIER_POD } from "./verifier.ts";
import type { World } from "./world.ts";

const MINUTES_3 = 180_000;
/** The StorageClass, and the label by which it selects its targets. */
const CLASS = "rawstor-striped";
const DISK_MIB = 32;
const VOLUME_MIB = 3 * DISK_MIB;
/** Two copies of the volume fill these completely. Each node has two, as folders of one disk. */
const DISKS: readonly TargetDisk[] = ["node-1", "node-2", "node-3"].flatMap((nodeName) =>
  ["a", "b"].map((folder) => ({
    name: `stripes-${nodeName}-${folder}`,
    nodeName,
    path: `/var/lib/rawstor/disks/disk-1/${folder}`,
    capacity: `${DISK_MIB}Mi`,
  })),
);

/** Adds the small targets and their StorageClass. */
export async function addStripeTargets(world: World): Promise<void> {
  const { kube } = world;
  for (const { nodeName, path } of DISKS) await onNode(world, nodeName, "mkdir", "-p", path);
  await addTargets(kube, DISKS);
  await kube.run("label", "osttarget", ...DISKS.map(({ name }) => name), `${CLASS}=yes`);
  await applyClass(kube, CLASS, { copies: "2", chunkSize: "1Mi", selector: `${CLASS}=yes` });
}

/** Undoes {@link addStripeTargets}, and deletes the claims of the namespace first. */
export async function removeStripeTargets(world: World): Promise<void> {
  await world.kube.run("delete", "statefulsets,pvc", "--all", "--timeout=120s");
  await world.kube.run("delete", "storageclass", CLASS, "--ignore-not-found");
  await removeTargets(world, DISKS);
  for (const { nodeName, path } of DISKS) await onNode(world, nodeName, "rmdir", path);
}

/** Runs fio on `lostNode`, which `loseNode` stops and takes back. Deletes the claim. */
export async function expectStripesSurvive(
  world: World,
  lostNode: string,
  loseNode: (meanwhile: () => Promise<void>) => Promise<void>,
): Promise<void> {
  const { kube } = world;
  const nodeOfPod = async () => (await kube.get("pod", VERIFIER_POD))?.spec?.["nodeName"];
  const wanted = { storageClassName: CLASS, mib: VOLUME_MIB, preferredNode: lostNode };
  await kube.apply(JSON.stringify(await blockVerifier(world, wanted)));
  await nextVerifiedPass(kube, MINUTES_3);
  const before = await nextVerifiedPass(kube, MINUTES_3);
  expect(await nodeOfPod()).toBe(lostNode);
  const claim = await kube.get("pvc", `data-${VERIFIER_POD}`);
  const name = String(claim?.spec?.["volumeName"]);
  expect((await wholeVolume(kube, name, MINUTES_3)).status).toMatchObject({
    size: `${VOLUME_MIB}Mi`,
    stripes: DISKS.length,
    targets: DISKS.length,
    redundancy: { whole: VOLUME_MIB, degraded: 0, lost: 0 },
  });

  await loseNode(async () => {
    await eventually("the pod on another node", MINUTES_3, async () => {
      const place = await nodeOfPod();
      return place === lostNode ? undefined : place;
    });
    // The successor first verifies the last pass that was finished on the lost node.
    expect(await nextVerifiedPass(kube, MINUTES_3)).toBeGreaterThan(before);
    const isShort = { type: "Redundant", status: "False" };
    const seen = await waitCondition(kube, { kind: "rawstorvolume", name }, isShort, MINUTES_3);
    // The lost node has four of the twelve copies, each of another stripe.
    expect(seen.status?.["redundancy"]).toEqual({ whole: 32, degraded: 64, lost: 0 });
    await eventually("every stripe to be fenced", MINUTES_3, async () => {
      const fenced = (await stripes(kube)).filter(({ revocation }) => revocation?.fenced === true);
      return fenced.length === DISKS.length ? true : undefined;
    });
  });
  await wholeVolume(kube, name, MINUTES_3);
  await nextVerifiedPass(kube, MINUTES_3);

  await kube.run("delete", "statefulsets,persistentvolumeclaims", "--all", "--timeout=90s");
  await eventually("all stripes to go", MINUTES_3, async () =>
    (await stripes(kube)).length === 0 ? true : undefined,
  );
}

/** The maps of the cluster that are stripes. */
async function stripes(kube: Kube): Promise<readonly RawstorMapSpec[]> {
  return (await kube.list("rawstormaps"))
    .map(({ spec }) => spec as unknown as RawstorMapSpec)
    .filter(({ stripe }) => stripe !== undefined);
}
