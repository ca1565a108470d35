// Claims of two copies in everyday use and under faults: pods move between nodes, a node dies or is
// cut off, a disk fills up, a namespace is deleted. No byte is wrong, no file system turns
// read-only while a copy lives, and status is true at each step.
import { setTimeout as delay } from "node:timers/promises";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import {
  apply,
  claim,
  onlyMapsAreLeft,
  outputOf,
  pinnedTo,
  runOnce,
  volumeOf,
} from "./support/claims.ts";
import { installDriver } from "./support/driver.ts";
import { fillDisk, freeDisk, onNode } from "./support/faults.ts";
import { condition, eventually, waitCondition, type AnyObject, type Kube } from "./support/kube.ts";
import { keepsWriting, podOnClaim } from "./support/line-writer.ts";
import { addTargets, removeTargets, wholeVolume, type TargetDisk } from "./support/targets.ts";
import { openWorld, type World } from "./support/world.ts";

const MINUTES_3 = 180_000;
const KEPT_NAMESPACE = "e2e-handover-kept";
/** node-3 has no disk, so a pod there reaches both copies through the network. */
const DISKS: readonly TargetDisk[] = ["node-1", "node-2"].map((nodeName) => {
  return { name: `handover-${nodeName}`, nodeName, path: "/var/lib/rawstor/disks/disk-2" };
});

let world: World;
let kube: Kube;

const say = (line: string): void => void process.stderr.write(`handover: ${line}\n`);

beforeAll(async () => {
  world = await openWorld("e2e-handover");
  kube = world.kube;
  await installDriver(world.cluster, say);
  await addTargets(kube, DISKS);
}, 1_800_000);

afterAll(async () => {
  await kube.run("delete", "deployments,statefulsets,jobs,pods", "--all", "--timeout=60s");
  await kube.run("delete", "persistentvolumeclaims", "--all", "--timeout=120s");
  await kube.run("delete", "namespace", KEPT_NAMESPACE, "--ignore-not-found", "--timeout=120s");
  await removeTargets(world, DISKS);
  await world.dispose();
}, 500_000);

function workload(app: string, pod: object): object {
  const template = { metadata: { labels: { app } }, spec: pod };
  return { replicas: 1, selector: { matchLabels: { app } }, template };
}

async function podOn(app: string, node: string): Promise<string> {
  return await eventually(`a pod of ${app} on ${node}`, MINUTES_3, async () => {
    const pods = await kube.list("pods", `app=${app}`);
    const isLive = ({ metadata }: AnyObject) => !("deletionTimestamp" in metadata);
    return pods.find((pod) => isLive(pod) && pod.spec?.["nodeName"] === node)?.metadata.name;
  });
}

async function isAttachedTo(volume: string, node: string): Promise<void> {
  await eventually(`status to name ${node}`, MINUTES_3, async () => {
    const { status } = await wholeVolume(kube, volume, MINUTES_3);
    return status?.["node"] === node ? true : undefined;
  });
}

async function hasEvent(where: Kube, about: string, text: RegExp): Promise<void> {
  const events = () => where.run("get", "events", `--field-selector=involvedObject.name=${about}`);
  const isThere = async () => (text.test(await events()) ? true : undefined);
  await eventually(`an Event of ${about} with ${text.source}`, MINUTES_3, isThere, events);
}

it("each Job of a chain reads what its predecessor on another node wrote without a sync", async () => {
  await claim(kube, "chain", "128Mi");
  let previous = "";
  for (const [index, node] of ["node-3", "node-1", "node-3", "node-2"].entries()) {
    const script = `set -e; cd /data; [ ! -e blob ] || md5sum blob
      rm -f blob; head -c 40m /dev/urandom | tee blob | md5sum`;
    const spec = { ...podOnClaim("chain", script), ...pinnedTo(node), restartPolicy: "Never" };
    const template = { metadata: { labels: { app: `link-${index}` } }, spec };
    await apply(kube, "batch/v1/Job", `link-${index}`, { backoffLimit: 0, template });
    const output = await outputOf(kube, await podOn(`link-${index}`, node));
    const sums = output.match(/[0-9a-f]{32}/g) ?? [];
    expect(sums.slice(0, -1)).toEqual(index === 0 ? [] : [previous]);
    previous = String(sums.at(-1));
  }
  await kube.run("delete", "jobs", "--all", "--cascade=foreground", "--timeout=60s");
  await kube.run("delete", "pvc", "chain", "--timeout=60s");
});

it("an upgrade of the driver waits for a write-back of over a minute", async () => {
  await claim(kube, "slow", "64Mi");
  const script = `set -e; cd /data; until [ -e go ]; do sleep 1; done
    for name in a b c; do head -c 8m /dev/urandom >$name; done; md5sum a b c`;
  const writer = { ...podOnClaim("slow", script), ...pinnedTo("node-3"), restartPolicy: "Never" };
  await apply(kube, "v1/Pod", "slow-write", writer);
  await kube.run("wait", "pod/slow-write", "--for=condition=Ready", "--timeout=180s");
  const driver = kube.in("rawstor-csi");
  const pods = await driver.list("pods", "app.kubernetes.io/name=csi-node");
  const old = pods.find(({ spec }) => spec?.["nodeName"] === "node-3")?.metadata.name ?? "";
  const tc = (words: string) => onNode(world, "node-3", "tc", ...words.split(" "));
  // At this rate 24 MiB take 100 seconds for each copy.
  await tc("qdisc add dev eth0 root tbf rate 2mbit burst 64kb latency 200ms");
  try {
    await kube.run("exec", "slow-write", "--", "touch", "/data/go");
    const written = await outputOf(kube, "slow-write");
    await eventually("the write-back to begin", MINUTES_3, async () => {
      const sentBytes = Number(/Sent (\d+) bytes/.exec(await tc("-s qdisc show dev eth0"))?.[1]);
      return sentBytes > 2 * 2 ** 20 ? true : undefined;
    });
    // A DaemonSet upgrades a node by deleting its pod.
    const startedAtMs = performance.now();
    await driver.run("delete", "pod", old, "--wait=false");
    await eventually("the old driver to end", 3 * MINUTES_3, async () =>
      (await driver.get("pod", old)) === undefined ? true : undefined,
    );
    expect(performance.now() - startedAtMs).toBeGreaterThan(60_000);
    const reader = { ...podOnClaim("slow", "cd /data; md5sum a b c"), ...pinnedTo("node-1") };
    expect(await runOnce(kube, "slow-read", reader)).toBe(written);
  } finally {
    await tc("qdisc del dev eth0 root");
  }
  await driver.run("rollout", "status", "daemonset/csi-node", "--timeout=120s");
  await kube.run("delete", "pod/slow-write", "pod/slow-read", "pvc/slow", "--timeout=90s");
}, 900_000);

it("eight claims are mounted at once, and unmounted at once for another node", async () => {
  const names = Array.from({ length: 8 }, (_, index) => `many-${index}`);
  for (const name of names) await claim(kube, name, "16Mi");
  const pod = (script: string, node: string): object => {
    const plain = podOnClaim("", script);
    const [container] = plain["containers"] as readonly [object];
    const volumeMounts = names.map((name) => ({ name, mountPath: `/data/${name}` }));
    const volumes = names.map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
    return { ...plain, ...pinnedTo(node), containers: [{ ...container, volumeMounts }], volumes };
  };
  const write = "for d in /data/*; do head -c 2m /dev/urandom >$d/f & done; wait; md5sum /data/*/f";
  const written = await runOnce(kube, "many-write", pod(write, "node-1"));
  expect(written.trim().split("\n")).toHaveLength(names.length);
  expect(await runOnce(kube, "many-read", pod("md5sum /data/*/f", "node-3"))).toBe(written);
  await kube.run("delete", "pods,persistentvolumeclaims", "--all", "--timeout=120s");
  await onlyMapsAreLeft(kube);
});

// The cut ends by its timer. Three tests that need only the nodes with disks use the time. The full
// disk comes first, so that it has room again when the node's I/O resumes.
describe("while node-3 is cut off for three minutes,", () => {
  let lastBeforeCut: number;
  let cutVolume: string;
  let cutId: unknown;
  let healed: Promise<void> | undefined;

  beforeAll(async () => {
    await claim(kube, "cut", "32Mi");
    await apply(kube, "v1/Pod", "cut", { ...podOnClaim("cut"), ...pinnedTo("node-3") });
    lastBeforeCut = (await keepsWriting(kube, "cut")).last;
    cutVolume = await volumeOf(kube, "cut");
    cutId = (await wholeVolume(kube, cutVolume, MINUTES_3)).status?.["volumeId"];
    const node = world.cluster.node("node-3");
    await node.cut();
    healed = delay(MINUTES_3).then(() => node.heal());
    // The last test reports a failure.
    healed.catch(() => undefined);
  });

  afterAll(() => healed);

  it("the status of its volume names the node", async () => {
    const isDown = { type: "Ready", status: "False" };
    const volume = { kind: "rawstorvolume", name: cutVolume };
    const seen = await waitCondition(kube, volume, isDown, MINUTES_3);
    expect(condition(seen, "Ready")?.message).toContain("node-3");
    // From now on the scheduler avoids the node.
    await kube.run("wait", "node/node-3", "--for=condition=Ready=Unknown", "--timeout=120s");
  });

  it("a full disk shows in status, and the file system goes on with the other copy", async () => {
    const [{ name, nodeName, path }] = DISKS as readonly [TargetDisk];
    const disk = { node: nodeName, folder: path, pod: "", claim: "" };
    await claim(kube, "full", "64Mi");
    await apply(kube, "v1/Pod", "full", podOnClaim("full"));
    await keepsWriting(kube, "full");
    const volume = await volumeOf(kube, "full");
    const inPod = (script: string) => kube.run("exec", "full", "--", "sh", "-ec", script);
    await fillDisk(world, disk, 100);
    try {
      const write = "head -c 24m /dev/urandom | tee /data/blob | md5sum; sync /data/blob";
      const sum = await inPod(write);
      const isFull = { type: "DiskFull", status: "True" };
      await waitCondition(kube, { kind: "osttarget", name }, isFull, MINUTES_3);
      await waitCondition(kube, { kind: "rawstorvolume", name: volume }, isFull, MINUTES_3);
      await hasEvent(kube.in("default"), name, /Warning +StorageFull/);
      say(`\n${await kube.run("get", "osttargets,rawstorvolumes", "-o", "wide")}`);
      await keepsWriting(kube, "full");
      expect(await inPod("dd if=/data/blob iflag=direct bs=1M 2>/dev/null | md5sum")).toBe(sum);
    } finally {
      await freeDisk(world, disk);
    }
    await wholeVolume(kube, volume, MINUTES_3);
    await keepsWriting(kube, "full");
    await kube.run("delete", "pod/full", "pvc/full", "--timeout=90s");
  });

  it("a rolling update onto another node waits, and the old pod keeps serving", async () => {
    await claim(kube, "web", "32Mi");
    const on = (node: string) => workload("web", { ...podOnClaim("web"), ...pinnedTo(node) });
    await apply(kube, "apps/v1/Deployment", "web", on("node-1"));
    const old = await podOn("web", "node-1");
    await keepsWriting(kube, old);
    const volume = await volumeOf(kube, "web");

    await apply(kube, "apps/v1/Deployment", "web", on("node-2"));
    await hasEvent(kube, await podOn("web", "node-2"), /node-1.*strategy: Recreate/);
    await keepsWriting(kube, old);
    await isAttachedTo(volume, "node-1");
    await kube.run("rollout", "undo", "deployment/web");
    await kube.run("rollout", "status", "deployment/web", "--timeout=120s");
    const { last } = await keepsWriting(kube, old);

    const strategy = { type: "Recreate", rollingUpdate: null };
    await kube.patch("deployment", "web", { spec: { strategy, ...on("node-2") } });
    const { found } = await keepsWriting(kube, await podOn("web", "node-2"));
    expect(found).toBeGreaterThan(last);
    await isAttachedTo(volume, "node-2");
    await kube.run("delete", "deployment/web", "pvc/web", "--timeout=90s");
  });

  it("the data of a claim outlives its RawstorVolume and, with Retain, its namespace", async () => {
    const kept = kube.in(KEPT_NAMESPACE);
    await kube.run("create", "namespace", KEPT_NAMESPACE);
    await claim(kept, "retained", "16Mi");
    await claim(kept, "deleted", "16Mi");
    await runOnce(kept, "write", podOnClaim("retained", "echo precious >/data/note"));
    const volume = await volumeOf(kept, "retained");
    const volumeId = (await wholeVolume(kept, volume, MINUTES_3)).status?.["volumeId"];
    await wholeVolume(kept, await volumeOf(kept, "deleted"), MINUTES_3);

    await kept.run("delete", "rawstorvolume", volume, "--wait=false");
    const note = await runOnce(kept, "read", podOnClaim("retained", "cat /data/note"));
    expect(note).toBe("precious\n");

    await kube.patch("pv", volume, { spec: { persistentVolumeReclaimPolicy: "Retain" } });
    await kube.run("delete", "namespace", KEPT_NAMESPACE, "--timeout=180s");
    await onlyMapsAreLeft(kube, volumeId, cutId);

    // An administrator frees the Released PersistentVolume for a new claim.
    await kube.patch("pv", volume, { spec: { claimRef: null } });
    await claim(kube, "again", "16Mi", { volumeName: volume });
    expect(await runOnce(kube, "again", podOnClaim("again", "cat /data/note"))).toBe("precious\n");
    await kube.patch("pv", volume, { spec: { persistentVolumeReclaimPolicy: "Delete" } });
    await kube.run("delete", "pod/again", "pvc/again", "--timeout=90s");
    await onlyMapsAreLeft(kube, cutId);
  });

  it("its I/O waits, and goes on afterwards without an error", async () => {
    await healed;
    expect((await keepsWriting(kube, "cut")).last).toBeGreaterThan(lastBeforeCut);
    const mounts = await kube.run("exec", "cut", "--", "cat", "/proc/mounts");
    expect(mounts).toMatch(/ \/data ext4 rw,/);
    await isAttachedTo(cutVolume, "node-3");
    await kube.run("delete", "pod/cut", "pvc/cut", "--timeout=90s");
  });
});

it("a StatefulSet's pod leaves a dead node without an administrator", async () => {
  await claim(kube, "db", "32Mi");
  // Kubernetes evicts after five minutes by default.
  const key = "node.kubernetes.io/unreachable";
  const tolerations = [{ key, operator: "Exists", effect: "NoExecute", tolerationSeconds: 5 }];
  const preference = {
    matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["node-2"] }],
  };
  const preferred = [{ weight: 100, preference }];
  const affinity = { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: preferred } };
  const set = workload("db", { ...podOnClaim("db"), tolerations, affinity });
  await apply(kube, "apps/v1/StatefulSet", "db", { serviceName: "db", ...set });
  const { last } = await keepsWriting(kube, await podOn("db", "node-2"));
  const volume = await volumeOf(kube, "db");
  const node = world.cluster.node("node-2");
  await node.stop();
  try {
    const successor = await eventually("the pod on another node", 2 * MINUTES_3, async () => {
      const place = (await kube.get("pod", "db-0"))?.spec?.["nodeName"];
      return place === "node-2" ? undefined : place;
    });
    expect((await keepsWriting(kube, "db-0")).found).toBeGreaterThan(last);
    const isShort = { type: "Redundant", status: "False" };
    await waitCondition(kube, { kind: "rawstorvolume", name: volume }, isShort, MINUTES_3);
    expect((await kube.get("rawstorvolume", volume))?.status?.["node"]).toBe(successor);
    await hasEvent(kube, volume, /AttachmentRevoked.*node-2/);
  } finally {
    await node.start();
  }
  await wholeVolume(kube, volume, MINUTES_3);
  await keepsWriting(kube, "db-0");
  await kube.run("delete", "statefulset/db", "pvc/db", "--timeout=90s");
  await onlyMapsAreLeft(kube);
  for (const name of world.cluster.nodes) {
    expect(await onNode(world, name, "cat", "/proc/mounts")).not.toMatch(/kubernetes\.io[~/]csi/);
  }
});
