// Volumes that are spread over small disks: a claim of three times the largest disk stays correct
// under `fio --verify` while the node of its pod, and with it a third of its copies, is lost.
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";

import { blockVerifier } from "./support/block-verifier.ts";
import { installDriver } from "./support/driver.ts";
import { checkEncryptedClaim } from "./support/encrypted-claim.ts";
import { eventually, waitCondition, type Kube } from "./support/kube.ts";
import { copyOverNbd } from "./support/nbd-copy.ts";
import { addTargets, removeTargets, wholeVolume, type TargetDisk } from "./support/targets.ts";
import { nextVerifiedPass, VERIFIER_POD } from "./support/verifier.ts";
import { openWorld, type World } from "./support/world.ts";

const MINUTES_3 = 180_000;
const CLASS = "rawstor-striped";
const DISK_MIB = 32;
const VOLUME_MIB = 3 * DISK_MIB;
const LOST_NODE = "node-3";
const OUT_OF_SERVICE = "node.kubernetes.io/out-of-service";
/** Two copies of the volume fill these disks completely. */
const DISKS: readonly TargetDisk[] = ["node-1", "node-2", "node-3"].flatMap((nodeName) =>
  ["disk-1", "disk-2"].map((disk) => ({
    name: `stripes-${nodeName}-${disk}`,
    nodeName,
    path: `/var/lib/rawstor/disks/${disk}`,
    capacity: `${DISK_MIB}Mi`,
  })),
);

let world: World;
let kube: Kube;

const say = (line: string): void => void process.stderr.write(`stripes: ${line}\n`);

beforeAll(async () => {
  world = await openWorld("e2e-stripes");
  kube = world.kube;
  await installDriver(world.cluster, say);
  await addTargets(kube, DISKS);
  await kube.apply(
    JSON.stringify({
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name: CLASS },
      provisioner: CSI_DRIVER_NAME,
      volumeBindingMode: "WaitForFirstConsumer",
      parameters: { copies: "2", chunkSize: "1Mi" },
    }),
  );
}, 1_800_000);

afterAll(async () => {
  await kube.run("delete", "statefulsets,pods", "--all", "--timeout=60s");
  await kube.run("delete", "persistentvolumeclaims", "--all", "--timeout=120s");
  await kube.run("delete", "storageclass", CLASS, "--ignore-not-found");
  await removeTargets(world, DISKS);
  await world.dispose();
}, 500_000);

async function maps(): Promise<readonly RawstorMap[]> {
  const text = await kube.run("get", "rawstormaps", "-o", "json");
  return (JSON.parse(text) as { readonly items: readonly RawstorMap[] }).items;
}

async function nodeOfPod(): Promise<unknown> {
  return (await kube.get("pod", VERIFIER_POD))?.spec?.["nodeName"];
}

it("the targets hold no plaintext of an encrypted claim", async () => {
  await checkEncryptedClaim(world, DISKS);
}, 600_000);

it("qemu-img copies and compares a volume over NBD", async () => {
  await copyOverNbd(world);
}, 600_000);

it("a claim of three times the largest disk verifies through the loss of a node", async () => {
  const wanted = { storageClassName: CLASS, mib: VOLUME_MIB, preferredNode: LOST_NODE };
  await kube.apply(JSON.stringify(await blockVerifier(world, wanted)));
  await nextVerifiedPass(kube, MINUTES_3);
  const before = await nextVerifiedPass(kube, MINUTES_3);
  expect(await nodeOfPod()).toBe(LOST_NODE);
  const claim = await kube.get("pvc", `data-${VERIFIER_POD}`);
  const name = String(claim?.spec?.["volumeName"]);
  expect((await wholeVolume(kube, name, MINUTES_3)).status).toMatchObject({
    size: `${VOLUME_MIB}Mi`,
    stripes: DISKS.length,
    targets: DISKS.length,
    redundancy: { whole: VOLUME_MIB, degraded: 0, lost: 0 },
  });

  const node = world.cluster.node(LOST_NODE);
  await node.stop();
  try {
    await kube.run("wait", `node/${LOST_NODE}`, "--for=condition=Ready=Unknown", "--timeout=120s");
    await kube.run("taint", "node", LOST_NODE, `${OUT_OF_SERVICE}=nodeshutdown:NoExecute`);
    await eventually("the pod on another node", MINUTES_3, async () => {
      const place = await nodeOfPod();
      return place === LOST_NODE ? undefined : place;
    });
    // The successor first verifies the last pass that was finished on the lost node.
    expect(await nextVerifiedPass(kube, MINUTES_3)).toBeGreaterThan(before);
    const isShort = { type: "Redundant", status: "False" };
    const seen = await waitCondition(kube, { kind: "rawstorvolume", name }, isShort, MINUTES_3);
    // The lost node has four of the twelve copies, each of another stripe.
    expect(seen.status?.["redundancy"]).toEqual({ whole: 32, degraded: 64, lost: 0 });
    await eventually("every stripe to be fenced", MINUTES_3, async () =>
      (await maps()).every(({ spec }) => spec.revocation?.fenced === true) ? true : undefined,
    );
    say(`\n${await kube.run("get", "rawstorvolumes,rawstormaps", "-o", "wide")}`);
  } finally {
    await kube.run("patch", "node", LOST_NODE, "-p", '{"spec":{"taints":null}}');
    await node.start();
  }
  await wholeVolume(kube, name, MINUTES_3);
  say(`fio verified pass ${await nextVerifiedPass(kube, MINUTES_3)} on the rebuilt copies`);

  await kube.run("delete", "statefulsets,persistentvolumeclaims", "--all", "--timeout=90s");
  await eventually("all stripes to go", MINUTES_3, async () =>
    (await maps()).length === 0 ? true : undefined,
  );
}, 900_000);
