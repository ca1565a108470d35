// Claims on healthy nodes: the guide, csi-sanity, and a pod whose claim is mended and grows. That
// mostly waits, so encryption, NBD, reverts and schedules run beside it, on other disks.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { deploySnapshots, removeSnapshots } from "#hack/scripts/deploy/snapshots.ts";
import { dataPosition } from "#workloads/ost/disk/layout.ts";
import { mayUseReservedResources } from "#workloads/platform/kernel/index.ts";

import { alongside } from "./support/alongside.ts";
import { expectRevertAndUndo } from "./support/claim-revert.ts";
import { apply, applyClass, claim, onlyMapsAreLeft, runOnce, volumeOf } from "./support/claims.ts";
import { expectSanityPasses } from "./support/csi-sanity.ts";
import { installDriver } from "./support/driver.ts";
import { checkEncryptedClaim } from "./support/encrypted-claim.ts";
import { onNode } from "./support/faults.ts";
import { condition, eventually, waitCondition } from "./support/kube.ts";
import { keepsWriting, podOnClaim } from "./support/line-writer.ts";
import { copyOverNbd } from "./support/nbd-copy.ts";
import { openGuide, type Runbook } from "./support/runbook.ts";
import { expectScheduledSnapshots } from "./support/snapshot-schedule.ts";
import { waitBound } from "./support/snapshots.ts";
import { addTargets, removeTargets, type TargetDisk } from "./support/targets.ts";
import { openWorld, type World } from "./support/world.ts";

/** The disks that the guide uses. */
const DISKS: readonly TargetDisk[] = ["node-1", "node-2"].map((nodeName) => {
  return { name: `${nodeName}-disk-1`, nodeName, path: "/var/lib/rawstor/disks/disk-1" };
});
/** The disks of the scenarios that run beside the writer. */
const OTHER_DISKS: readonly TargetDisk[] = ["node-1", "node-2", "node-3"].map((nodeName) => {
  return { name: `claim-${nodeName}`, nodeName, path: "/var/lib/rawstor/disks/disk-2" };
});
const MINUTES_2 = 120_000;
const MIB = 1 << 20;
/** The text with which the guide's code blocks begin. */
const APPLY = "kubectl apply -f - <<EOF\n";
const XFS = "e2e-claim-xfs";
const SLEEP = "exec sleep 86400";

let world: World;
let guide: Runbook;

const say = (line: string): void => void process.stderr.write(`claim: ${line}\n`);

beforeAll(async () => {
  world = await openWorld("e2e-claim");
  await installDriver(world.cluster, say);
  guide = await openGuide("volumes", world.cluster);
  await guide.run(`${APPLY}apiVersion: rawstor.io/v1alpha1`);
}, 1_800_000);

afterAll(async () => {
  await world.kube.run("delete", "pods,persistentvolumeclaims", "--all", "--timeout=120s");
  await world.kube.run("delete", "storageclass", XFS, "--ignore-not-found");
  await removeTargets(world, DISKS);
  await world.dispose();
}, 400_000);

/** Starts a pod on the claim of the same name. Without a script, it writes lines. */
async function pod(name: string, script?: string): Promise<void> {
  await apply(world.kube, "v1/Pod", name, { ...podOnClaim(name, script), restartPolicy: "Never" });
}

async function setWeight(weight: number | null): Promise<void> {
  for (const { name } of DISKS) await world.kube.patch("osttarget", name, { spec: { weight } });
}

it("docs/guides/volumes.md leads to a pod with a claim, as it is written", async () => {
  expect(await guide.run(`${APPLY}apiVersion: v1`)).toMatch(/\/dev\/loop\d+ .* \/data/);
  const all = await guide.run("kubectl get rawstor -A");
  for (const { name } of DISKS) expect(all).toMatch(new RegExp(`/${name} .* True +Available`));
  expect(all).toMatch(/rawstorvolume\S*\/pvc-\S+ +64Mi +True +Available +True +node-\d/);
  await guide.run("kubectl patch pvc data");
  const everywhere = world.kube.in("default");
  await eventually("the volume of the guide to grow", MINUTES_2, async () => {
    const volumes = await everywhere.list("rawstorvolumes");
    return volumes.some(({ status }) => status?.["sizeBytes"] === 128 * MIB) ? true : undefined;
  });
  await everywhere.run("delete", "pod/app", "pvc/data", "--timeout=60s");
}, 600_000);

it("the driver passes csi-sanity with snapshots and clones", async () => {
  await onlyMapsAreLeft(world.kube);
  await expectSanityPasses(world, say);
}, 1_400_000);

describe("side by side:", () => {
  let features: World;
  let schedule: World;

  beforeAll(async () => {
    features = await openWorld("e2e-claim-features");
    schedule = await openWorld("e2e-claim-schedule");
    await claim(world.kube, "writer", "64Mi");
    await waitBound(world.kube, "writer");
    // The writer keeps the guide's disks to itself, with their room and their scrubs.
    await setWeight(0);
    await Promise.all([addTargets(world.kube, OTHER_DISKS), deploySnapshots(world.cluster, say)]);
  }, 1_800_000);

  it("a pod writes to a mounted file system", async () => {
    await pod("writer");
    await world.kube.run("wait", "pod/writer", "--for=condition=Ready", "--timeout=120s");
    expect((await keepsWriting(world.kube, "writer")).last).toBeGreaterThan(0);
  }, 400_000);

  it("a damaged copy is mended, although the pod never reads it", async () => {
    const [disk] = DISKS as readonly [TargetDisk];
    await world.kube.patch("osttarget", disk.name, { spec: { scrub: { intervalSeconds: 2 } } });
    await eventually("a scrub", MINUTES_2, async () => {
      return (await world.kube.get("osttarget", disk.name))?.status?.["lastScrubTime"];
    });
    await untilRedundant();
    await rotsAndIsMended(disk);
    await keepsWriting(world.kube, "writer");
  }, 500_000);

  it("the next pod finds every acknowledged line on another node", async () => {
    const { last } = await keepsWriting(world.kube, "writer");
    await world.kube.run("delete", "pod", "writer", "--timeout=60s");
    const check = `awk '$1 != sprintf("%08d", NR - 1) { exit 1 } END { print NR }' /data/log`;
    const lines = Number(await runOnce(world.kube, "reader", podOnClaim("writer", check)));
    expect(lines).toBeGreaterThan(last);
    await world.kube.run("delete", "pod", "reader", "--timeout=60s");
  }, 500_000);

  it("a damaged copy is mended while no pod uses it", async () => {
    await rotsAndIsMended(DISKS[0] as TargetDisk);
  }, 400_000);

  it("a claim has a RawstorVolume, which grows with it while no pod uses it", async () => {
    const name = await volumeOf(world.kube, "writer");
    await enlarge("writer", "128Mi");
    const volume = await eventually("the volume to grow", MINUTES_2, async () => {
      const found = await world.kube.get("rawstorvolume", name);
      return found?.status?.["sizeBytes"] === 128 * MIB ? found : undefined;
    });
    expect(volume.spec?.["size"]).toBe("128Mi");
    expect(condition(volume, "Allocated")?.status).toBe("True");
    await pod("writer", SLEEP);
    await hasGrown("writer", 128);
  }, 500_000);

  it("ext4 grows under its pod where the nodes let it, else for the next pod", async () => {
    await enlarge("writer", "192Mi");
    if (!mayUseReservedResources()) {
      await eventually("the reason that it waits", MINUTES_2, async () => {
        const told = condition(await world.kube.get("pvc", "writer"), "NodeResizeError");
        return told?.message.includes("CAP_SYS_RESOURCE") === true ? true : undefined;
      });
      expect((await world.kube.get("pod", "writer"))?.status?.["phase"]).toBe("Running");
      await world.kube.run("delete", "pod", "writer", "--timeout=60s");
      await pod("writer", SLEEP);
    }
    await hasGrown("writer", 192);
    await world.kube.run("delete", "pod,pvc", "writer", "--timeout=60s");
  }, 500_000);

  alongside({
    "the targets hold no plaintext of an encrypted claim": () =>
      checkEncryptedClaim(features, OTHER_DISKS),
    "qemu-img copies and compares a volume over NBD": () => copyOverNbd(features),
    "a claim is reverted to a snapshot from before its growth, and that is undone": () =>
      expectRevertAndUndo(features.kube, say),
  });

  alongside({
    "a schedule takes and prunes snapshots, which outlive their claim": () =>
      expectScheduledSnapshots(schedule.kube),
  });

  afterAll(async () => {
    await setWeight(null);
    for (const one of [features, schedule]) {
      await one.kube.run("delete", "statefulsets,pvc,volumesnapshots", "--all", "--timeout=120s");
      await one.dispose();
    }
    await removeTargets(world, OTHER_DISKS);
    await removeSnapshots(world.cluster);
  });
});

describe("a claim of XFS", () => {
  it("grows while a pod uses it", async () => {
    await applyClass(world.kube, XFS, { copies: "1", "csi.storage.k8s.io/fstype": "xfs" });
    await claim(world.kube, "large", "320Mi", { storageClassName: XFS });
    await pod("large", SLEEP);
    await hasGrown("large", 320);
    await enlarge("large", "400Mi");
    await hasGrown("large", 400);
  }, 500_000);

  it("waits for room before it is made, and says so", async () => {
    await claim(world.kube, "huge", "100Gi", { storageClassName: XFS });
    await pod("huge", SLEEP);
    await eventually("the reason", MINUTES_2, async () => {
      const message = condition(await world.kube.get("pod", "huge"), "PodScheduled")?.message;
      return message?.includes("did not have enough free storage") === true ? true : undefined;
    });
    expect((await world.kube.get("pvc", "huge"))?.spec?.["volumeName"]).toBeUndefined();
  }, 300_000);
});

/** The volume of the claim `writer`, once it is redundant. */
async function untilRedundant() {
  const name = await volumeOf(world.kube, "writer");
  const want = { type: "Redundant", status: "True" };
  return await waitCondition(world.kube, { kind: "rawstorvolume", name }, want, 180_000);
}

/** Corrupts the last bytes of a copy, which the file system does not use, and expects a repair. */
async function rotsAndIsMended({ name, nodeName, path }: TargetDisk): Promise<void> {
  const id = String((await untilRedundant()).status?.["volumeId"]);
  const run = (script: string) => onNode(world, nodeName, "sh", "-ec", script);
  const [file, at] = [`${path}/objects/${id}`, dataPosition(64 * MIB - 3)];
  const bytes = () => run(`dd if=${file} bs=1 skip=${at} count=3 status=none | od -An -tx1`);
  const before = await bytes();
  const since = new Date(Date.now() - 1_000).toISOString();
  await run(`printf rot | dd of=${file} bs=1 seek=${at} conv=notrunc,fsync`);
  await eventually("the bytes to be back", 180_000, async () =>
    (await bytes()) === before ? true : undefined,
  );
  await eventually("the target to report the damage as mended", MINUTES_2, async () => {
    const { status = {} } = (await world.kube.get("osttarget", name)) ?? {};
    const [last] = (status["lastErrors"] ?? []) as readonly { time: string; message: string }[];
    const isTold = last !== undefined && last.time >= since && last.message.includes(id);
    return isTold && status["damage"] === undefined ? true : undefined;
  });
  await untilRedundant();
}

async function enlarge(name: string, storage: string): Promise<void> {
  await world.kube.patch("pvc", name, { spec: { resources: { requests: { storage } } } });
}

/** The pod and the claim show the size; a file system takes some of it for itself. */
async function hasGrown(name: string, mib: number): Promise<void> {
  await eventually(`${name} to have ${mib} MiB`, MINUTES_2, async () => {
    const table = await world.kube.run("exec", name, "--", "df", "-m", "/data");
    const seen = Number(table.trim().split("\n").at(-1)?.trim().split(/\s+/)[1]);
    const capacity = (await world.kube.get("pvc", name))?.status?.["capacity"];
    const { storage } = (capacity ?? {}) as { readonly storage?: string };
    if (seen > mib * 0.75 && storage === `${mib}Mi`) return true;
    throw new Error(`df: ${seen}, claim: ${String(storage)}`);
  });
}
