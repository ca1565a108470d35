// Tests a claim from its creation to a pod that writes to its file system, while the driver is
// killed and replaced. The writer counts only synced data, and exits at the first error.
import { setTimeout as delay } from "node:timers/promises";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { BUSYBOX_IMAGE } from "#hack/cluster/engines/local/node-config.ts";
import { dataPosition } from "#workloads/ost/disk/layout.ts";
import { mayUseReservedResources } from "#workloads/platform/kernel/index.ts";

import { installDriver } from "./support/driver.ts";
import { killProcess, onNode } from "./support/faults.ts";
import { condition, eventually, waitCondition, type Kube } from "./support/kube.ts";
import { openGuide, type Runbook } from "./support/runbook.ts";
import { removeTargets, type TargetDisk } from "./support/targets.ts";
import { openWorld, type World } from "./support/world.ts";

/** The disks that the guide uses. */
const DISKS: readonly TargetDisk[] = ["node-1", "node-2"].map((nodeName) => {
  return { name: `${nodeName}-disk-1`, nodeName, path: "/var/lib/rawstor/disks/disk-1" };
});
const MINUTES_2 = 120_000;
const MIB = 1 << 20;
/** The text with which the guide's code blocks begin. */
const APPLY = "kubectl apply -f - <<EOF\n";
const SLEEP = "exec sleep 86400";
/** One line per acknowledged number; the first failure ends the pod. */
const WRITE = `
i=$(wc -l < /data/log 2>/dev/null || echo 0)
while :; do
  printf '%08d\\n' "$i" | dd of=/data/log oflag=append conv=notrunc,fsync 2>/tmp/error || {
    cat /tmp/error; exit 1; }
  echo "$i"
  i=$((i + 1))
  sleep 0.05
done`;

let world: World;
let csi: Kube;
let guide: Runbook;

beforeAll(async () => {
  world = await openWorld("e2e-claim");
  csi = world.kube.in("rawstor-csi");
  await installDriver(world.cluster, (line) => process.stderr.write(`${line}\n`));
  guide = await openGuide("volumes", world.cluster);
  await guide.run(`${APPLY}apiVersion: rawstor.io/v1alpha1`);
}, 1_800_000);

afterAll(async () => {
  await world.kube.run("delete", "pods,persistentvolumeclaims", "--all", "--timeout=120s");
  await world.kube.run("delete", "storageclass", "e2e-claim-xfs", "--ignore-not-found");
  await removeTargets(world, DISKS);
  await world.dispose();
}, 400_000);

async function applyObject(
  apiVersion: string,
  kind: string,
  name: string,
  rest: Readonly<Record<string, unknown>>,
): Promise<void> {
  await world.kube.apply(JSON.stringify({ apiVersion, kind, metadata: { name }, ...rest }));
}

async function claim(
  name: string,
  { storageClassName = "rawstor", size = "64Mi" } = {},
): Promise<void> {
  const resources = { requests: { storage: size } };
  await applyObject("v1", "PersistentVolumeClaim", name, {
    spec: { accessModes: ["ReadWriteOnce"], storageClassName, resources },
  });
}

async function pod(name: string, script: string, claimName = name): Promise<void> {
  await applyObject("v1", "Pod", name, {
    spec: {
      restartPolicy: "Never",
      terminationGracePeriodSeconds: 1,
      containers: [
        {
          name: "writer",
          image: BUSYBOX_IMAGE,
          command: ["sh", "-c", script],
          volumeMounts: [{ name: "data", mountPath: "/data" }],
        },
      ],
      volumes: [{ name: "data", persistentVolumeClaim: { claimName } }],
    },
  });
}

/** The last number that the writer had acknowledged; throws if it has ended. */
async function acknowledged(name: string): Promise<number> {
  const found = await world.kube.get("pod", name);
  const phase = String(found?.status?.["phase"]);
  const said = await world.kube.run("logs", name, "--tail=1");
  if (phase !== "Running") throw new Error(`${name} is ${phase}: ${said}`);
  return Number(said);
}

async function writesOn(name: string): Promise<number> {
  const before = await acknowledged(name);
  return await eventually(`${name} to write`, MINUTES_2, async () => {
    const now = await acknowledged(name);
    return now > before + 20 ? now : undefined;
  });
}

async function driverOf(name: string): Promise<{ readonly pod: string; readonly node: string }> {
  const node = String((await world.kube.get("pod", name))?.spec?.["nodeName"]);
  const drivers = await csi.list("pods", "app.kubernetes.io/name=csi-node");
  const found = drivers.find(({ spec }) => spec?.["nodeName"] === node);
  if (found === undefined) throw new Error(`no driver on ${node}`);
  return { pod: found.metadata.name, node };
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

describe("a pod with a claim", () => {
  it("writes to a mounted file system", async () => {
    await claim("writer");
    await pod("writer", WRITE);
    const isReady = { type: "Ready", status: "True" };
    await eventually("the pod to run", MINUTES_2, async () =>
      condition(await world.kube.get("pod", "writer"), isReady.type)?.status === isReady.status
        ? true
        : undefined,
    );
    expect(await writesOn("writer")).toBeGreaterThan(0);
  }, 400_000);

  it("goes on when the driver is killed", async () => {
    const { pod: driver, node } = await driverOf("writer");
    await killProcess({ ...world, kube: csi }, { pod: driver, node, folder: "", claim: "" });
    await delay(1_000);
    await writesOn("writer");
  }, 400_000);

  it("goes on when the driver's pod is replaced, and then the keeper's", async () => {
    const { pod: driver, node } = await driverOf("writer");
    await csi.run("delete", "pod", driver, "--timeout=60s");
    await writesOn("writer");
    const keepers = await csi.list("pods", "app.kubernetes.io/name=csi-keeper");
    const keeper = keepers.find(({ spec }) => spec?.["nodeName"] === node);
    await csi.run("delete", "pod", String(keeper?.metadata.name), "--timeout=60s");
    await writesOn("writer");
  }, 500_000);

  it("has a damaged copy mended that it never reads", async () => {
    const [disk] = DISKS as readonly [TargetDisk];
    await world.kube.patch("osttarget", disk.name, { spec: { scrub: { intervalSeconds: 2 } } });
    await eventually("a scrub", MINUTES_2, async () => {
      return (await world.kube.get("osttarget", disk.name))?.status?.["lastScrubTime"];
    });
    await untilRedundant();
    await rotsAndIsMended(disk);
    await writesOn("writer");
  }, 500_000);

  it("finds every acknowledged line on another node", async () => {
    const last = await acknowledged("writer");
    await world.kube.run("delete", "pod", "writer", "--timeout=60s");
    const check = `awk '$1 != sprintf("%08d", NR - 1) { exit 1 } END { print NR }' /data/log`;
    await pod("reader", check, "writer");
    await eventually("the reader to end", MINUTES_2, async () => {
      const phase = (await world.kube.get("pod", "reader"))?.status?.["phase"];
      return phase === "Succeeded" || phase === "Failed" ? true : undefined;
    });
    const lines = Number(await world.kube.run("logs", "reader"));
    expect(lines).toBeGreaterThan(last);
    await world.kube.run("delete", "pod", "reader", "--timeout=60s");
  }, 500_000);

  it("has a damaged copy mended while no pod uses it", async () => {
    await rotsAndIsMended(DISKS[0] as TargetDisk);
  }, 400_000);

  it("is a RawstorVolume beside its claim, and grows with it while no pod uses it", async () => {
    const claimed = await world.kube.get("pvc", "writer");
    const name = `pvc-${String(claimed?.metadata.uid)}`;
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

  it("grows while a pod uses it, with ext4 where the nodes let it, else for the next pod", async () => {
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

  it("grows while a pod uses it, with XFS", async () => {
    await applyObject("storage.k8s.io/v1", "StorageClass", "e2e-claim-xfs", {
      provisioner: "csi.rawstor.io",
      parameters: { copies: "1", "csi.storage.k8s.io/fstype": "xfs" },
      allowVolumeExpansion: true,
      volumeBindingMode: "WaitForFirstConsumer",
    });
    await claim("large", { storageClassName: "e2e-claim-xfs", size: "320Mi" });
    await pod("large", SLEEP);
    await hasGrown("large", 320);
    await enlarge("large", "400Mi");
    await hasGrown("large", 400);
  }, 500_000);

  it("waits for room before it is made, and says so", async () => {
    await claim("huge", { storageClassName: "e2e-claim-xfs", size: "100Gi" });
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
  const name = `pvc-${String((await world.kube.get("pvc", "writer"))?.metadata.uid)}`;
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
