// PostgreSQL and `fio --verify` on claims of two copies, an unused volume and a retained one, while
// targets, drivers, nodes and disks fail. No acknowledged commit or block is missing or wrong at
// any step, the status reports each loss, and every volume regains all copies afterwards.
// A line writer joins them for the faults of the driver, and a striped claim for one lost node.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { Commits } from "#test/support/commits.ts";

import { apply, claim, pinnedTo, volumeOf } from "./support/claims.ts";
import { DATABASE_POD, startDatabase } from "./support/database.ts";
import { installDriver } from "./support/driver.ts";
import { killProcess, onNode, renameImage } from "./support/faults.ts";
import { eventually, waitCondition, type Kube } from "./support/kube.ts";
import { keepsWriting, podOnClaim } from "./support/line-writer.ts";
import { openRunbook } from "./support/runbook.ts";
import {
  addStripeTargets,
  expectStripesSurvive,
  removeStripeTargets,
} from "./support/striped-claim.ts";
import { addTargets, removeTargets, wholeVolume, type TargetDisk } from "./support/targets.ts";
import { nextVerifiedPass, startVerifier, VERIFIER_POD } from "./support/verifier.ts";
import { openWorld, type World } from "./support/world.ts";

const MINUTES_3 = 180_000;
const IS_READY = { type: "Ready", status: "True" } as const;
const OUT_OF_SERVICE = "node.kubernetes.io/out-of-service=nodeshutdown:NoExecute";
const DRIVER_IMAGE = "oaas-operator.local/csi-driver";
const PODS = [DATABASE_POD, VERIFIER_POD];
const UNUSED = "unused";
const DISKS: readonly TargetDisk[] = ["node-1", "node-2", "node-3"].map((nodeName) => {
  return { name: `database-${nodeName}`, nodeName, path: "/var/lib/rawstor/disks/disk-2" };
});

let world: World;
let csi: Kube;
let rawstor: Kube;
let commits: Commits;
let volumes: readonly string[];
let retained: string | undefined;
let passes = 0;

const say = (line: string): void => void process.stderr.write(`database: ${line}\n`);

beforeAll(async () => {
  world = await openWorld("e2e-database");
  csi = world.kube.in("rawstor-csi");
  rawstor = world.kube.in("rawstor-system");
  await installDriver(world.cluster, say);
  await addTargets(world.kube, DISKS);
  const type = "rawstor.io/v1alpha1/RawstorVolume";
  await apply(world.kube, type, UNUSED, { size: "16Mi", deletionPolicy: "Delete" });
  await apply(world.kube, type, "retained", { size: "16Mi" });
  retained = (await wholeVolume(world.kube, "retained", MINUTES_3)).metadata.uid;
  await world.kube.run("delete", "rawstorvolume", "retained");
  await startVerifier(world);
  commits = new Commits(await startDatabase(world));
  await commits.start();
  passes = await nextVerifiedPass(world.kube, MINUTES_3);
  volumes = [
    UNUSED,
    ...(await Promise.all(PODS.map((pod) => volumeOf(world.kube, `data-${pod}`)))),
  ];
}, 1_800_000);

afterAll(async () => {
  await commits?.stop();
  await world.kube.run("delete", "statefulsets,pods", "--all", "--timeout=60s");
  await world.kube.run("delete", "persistentvolumeclaims", "--all", "--timeout=120s");
  await world.kube.run("delete", "rawstorvolume", UNUSED, "--ignore-not-found", "--timeout=120s");
  if (retained !== undefined) await world.kube.run("delete", "rmap", retained, "--timeout=120s");
  await removeTargets(world, DISKS);
  await world.dispose();
}, 400_000);

/**
 * Injects a failure under load, and checks that the database and fio continue without data loss.
 */
async function lose(what: string, breakIt: () => Promise<void>): Promise<void> {
  await commits.more();
  commits.takeSilence();
  await breakIt();
  await commits.more();
  const { ms, errors } = commits.takeSilence();
  say(`${what}: no commit for ${ms} ms; ${errors.join("; ").slice(0, 300) || "no error"}`);
  expect(await commits.differences()).toEqual([]);
  const pass = await nextVerifiedPass(world.kube, MINUTES_3);
  expect(pass).toBeGreaterThan(passes);
  passes = pass;
}

/** Waits until every target serves, every volume has all copies, and the status says so. */
async function whole(): Promise<void> {
  for (const { name } of DISKS) {
    await waitCondition(world.kube, { kind: "osttarget", name }, IS_READY, MINUTES_3);
  }
  for (const volume of volumes) await wholeVolume(world.kube, volume, MINUTES_3);
}

/** Targets with a copy of the volume. */
async function places(volume: string): Promise<readonly string[]> {
  const copies = (await world.kube.get("rawstorvolume", volume))?.status?.["copies"];
  return (copies as readonly { readonly target: string }[]).map(({ target }) => target);
}

async function killPod(kube: Kube, selector: string, node?: string): Promise<void> {
  const pods = await kube.list("pods", selector);
  const pod = pods.find(({ spec }) => node === undefined || spec?.["nodeName"] === node);
  if (pod === undefined) throw new Error(`no pod ${selector} on ${String(node)}`);
  const place = { pod: pod.metadata.name, node: String(pod.spec?.["nodeName"]) };
  await killProcess({ ...world, kube }, { ...place, folder: "", claim: "" });
}

async function nodeOf(pod: string): Promise<string> {
  return String((await world.kube.get("pod", pod))?.spec?.["nodeName"]);
}

/** Waits until the target, and every volume with a copy on it, report it as unavailable. */
async function isMissed(name: string): Promise<void> {
  const isDown = { type: "Ready", status: "False" };
  await waitCondition(world.kube, { kind: "osttarget", name }, isDown, MINUTES_3);
  for (const volume of volumes) {
    if (!(await places(volume)).includes(name)) continue;
    const isShort = { type: "Redundant", status: "False" };
    await waitCondition(world.kube, { kind: "rawstorvolume", name: volume }, isShort, MINUTES_3);
  }
}

/** Loses a node, declares it lost as the guide says, runs `meanwhile`, and takes the node back. */
async function loseNode(
  name: string,
  how: "stop" | "cut",
  meanwhile?: () => Promise<void>,
): Promise<void> {
  const node = world.cluster.node(name);
  let isTainted = false;
  try {
    await lose(`${how} ${name}`, async () => {
      await node[how]();
      await world.kube.run("taint", "node", name, OUT_OF_SERVICE);
      isTainted = true;
    });
    await isMissed(`database-${name}`);
    for (const pod of PODS) {
      const volume = await world.kube.get(
        "rawstorvolume",
        await volumeOf(world.kube, `data-${pod}`),
      );
      expect(volume?.status?.["node"]).toBe(await nodeOf(pod));
    }
    await meanwhile?.();
  } finally {
    await (how === "stop" ? node.start() : node.heal());
    if (isTainted) await world.kube.run("taint", "node", name, `${OUT_OF_SERVICE}-`);
  }
  await whole();
  await hasNoMounts(name);
}

/** The node that stays down until its target is drained. It has a copy of the unused volume. */
async function lastNode(): Promise<string> {
  return (await places(UNUSED)).includes("database-node-2") ? "node-2" : "node-1";
}

/** A dry run of the request that `kubectl drain` makes for the pod of a target. */
async function tryEviction(target: string): Promise<unknown> {
  const [pod] = await rawstor.list("pods", `rawstor.io/target=${target}`);
  const name = String(pod?.metadata.name);
  const path = `/api/v1/namespaces/rawstor-system/pods/${name}/eviction?dryRun=All`;
  const input = JSON.stringify({ apiVersion: "policy/v1", kind: "Eviction", metadata: { name } });
  return await world.cluster.kubectl(["create", "--raw", path, "-f", "-"], { input });
}

async function hasNoMounts(node: string): Promise<void> {
  await eventually(`the mounts of ${node} to go`, MINUTES_3, async () => {
    const mounts = await onNode(world, node, "cat", "/proc/mounts");
    expect(mounts.split("\n").filter((line) => /kubernetes\.io[~/]csi/.test(line))).toEqual([]);
    return true;
  });
}

describe("a database and fio on claims of two copies", () => {
  it("have a copy on each of two nodes", async () => {
    await whole();
    for (const volume of volumes) expect(await places(volume)).toHaveLength(2);
    expect(await commits.differences()).toEqual([]);
  });

  it("go on when the process of each target dies", async () => {
    for (const { name } of DISKS) {
      await lose(`${name} killed`, () => killPod(rawstor, `rawstor.io/target=${name}`));
      await whole();
    }
  });

  it("go on without an error when the driver dies or is upgraded, and with a new keeper", async () => {
    const home = await nodeOf(DATABASE_POD);
    const nodes = new Set(await Promise.all(PODS.map(nodeOf)));
    const startLines = (name: string, node: string) =>
      apply(world.kube, "v1/Pod", name, { ...podOnClaim("lines"), ...pinnedTo(node) });
    await claim(world.kube, "lines", "32Mi");
    await startLines("writer", home);
    await keepsWriting(world.kube, "writer");
    for (const node of nodes) {
      await lose("driver killed", () => killPod(csi, "app.kubernetes.io/name=csi-node", node));
      await keepsWriting(world.kube, "writer");
    }
    await lose("driver upgraded", async () => {
      await renameImage(world, `${DRIVER_IMAGE}:dev`, `${DRIVER_IMAGE}:next`);
      await csi.run("set", "image", "daemonset/csi-node", `driver=${DRIVER_IMAGE}:next`);
      await csi.run("rollout", "status", "daemonset/csi-node", "--timeout=240s");
    });
    await keepsWriting(world.kube, "writer");
    await lose("keeper replaced", async () => {
      const keepers = await csi.list("pods", "app.kubernetes.io/name=csi-keeper");
      const keeper = keepers.find(({ spec }) => spec?.["nodeName"] === home);
      await csi.run("delete", "pod", String(keeper?.metadata.name), "--timeout=60s");
    });
    const { last } = await keepsWriting(world.kube, "writer");
    await world.kube.run("delete", "pod", "writer", "--timeout=60s");
    await startLines("successor", home === "node-1" ? "node-2" : "node-1");
    expect((await keepsWriting(world.kube, "successor")).found).toBeGreaterThan(last);
    await world.kube.run("delete", "pod/successor", "pvc/lines", "--timeout=90s");
    await whole();
    // PostgreSQL ends at the first failed sync.
    const database = await world.kube.get("pod", DATABASE_POD);
    expect(database?.status?.["containerStatuses"]).toMatchObject([{ restartCount: 0 }]);
  });

  it("go on elsewhere when the database's node is cut off and keeps running", async () => {
    await loseNode(await nodeOf(DATABASE_POD), "cut");
  });

  // The next three tests stop each node once, so every pod loses its node and every volume a copy.
  describe("beside a striped claim of three times the largest of its disks", () => {
    let striped: World;

    beforeAll(async () => {
      striped = await openWorld("e2e-database-stripes");
      await addStripeTargets(striped);
    });

    // The small targets would hold up the evictions below.
    afterAll(async () => {
      await removeStripeTargets(striped);
      await striped.dispose();
    });

    it("all go on when node-3 stops and returns", async () => {
      await expectStripesSurvive(striped, "node-3", (meanwhile) =>
        loseNode("node-3", "stop", meanwhile),
      );
    }, 1_200_000);
  });

  it("go on when a second node stops and returns", async () => {
    await loseNode((await lastNode()) === "node-2" ? "node-1" : "node-2", "stop");
  });

  it("hold up evictions only until their copies have left the third node, which is dead", async () => {
    const nodeName = await lastNode();
    const name = `database-${nodeName}`;
    const [other = ""] = (await places(UNUSED)).filter((target) => target !== name);
    await loseNode(nodeName, "stop", async () => {
      await expect(tryEviction(other)).rejects.toThrow("disruption budget");
      // Without a drain, the copies would move only after five minutes.
      await world.kube.patch("osttarget", name, { spec: { maintenance: "Drain" } });
      const isVacated = { type: "Vacated", status: "True" };
      await waitCondition(world.kube, { kind: "osttarget", name }, isVacated, 3 * MINUTES_3);
      await eventually("an eviction to be allowed", MINUTES_3, () => tryEviction(other));
      await world.kube.patch("osttarget", name, { spec: { maintenance: null } });
    });
  }, 900_000);

  it("leave a target that is drained", async () => {
    const [name = ""] = await places(await volumeOf(world.kube, `data-${DATABASE_POD}`));
    await lose(`${name} drained`, async () => {
      await world.kube.patch("osttarget", name, { spec: { maintenance: "Drain" } });
      const isEmpty = { type: "Drained", status: "True" };
      await waitCondition(world.kube, { kind: "osttarget", name }, isEmpty, 2 * MINUTES_3);
    });
    await whole();
    for (const volume of volumes) expect(await places(volume)).not.toContain(name);
  });

  it("fill an empty disk that replaces a dead one, by the runbook", async () => {
    // The third target is still drained, so the new disk is the only place.
    const [name = "", last = ""] = await places(UNUSED);
    const disk = DISKS.find((one) => one.name === name) as TargetDisk;
    await lose(`disk of ${name} emptied`, async () => {
      await onNode(world, disk.nodeName, "find", disk.path, "-mindepth", "1", "-delete");
      await rawstor.run("delete", "pod", "-l", `rawstor.io/target=${name}`);
      await isMissed(name);
    });
    const isLast = { type: "LastCopy", status: "True" };
    await waitCondition(world.kube, { kind: "osttarget", name: last }, isLast, MINUTES_3);
    await (await openRunbook("wrong-disk", world.cluster)).run("disk=", { NAME: name });
    await expect(tryEviction(last)).rejects.toThrow("disruption budget");
    await addTargets(world.kube, [disk]);
    await whole();
    await eventually("an eviction to be allowed", MINUTES_3, () => tryEviction(last));
    await eventually("every volume on the new disk, the retained one too", MINUTES_3, async () => {
      const objects = (await world.kube.get("osttarget", name))?.status?.["objects"];
      return objects === volumes.length + 1 ? true : undefined;
    });
  });

  it("have everything on the new disk alone, and leave no mount behind", async () => {
    const [, other = ""] = await places(UNUSED);
    // New pods read from the targets, not from a page cache, and their volumes are staged at once.
    await world.kube.run("delete", "pod", ...PODS);
    await loseNode(DISKS.find(({ name }) => name === other)?.nodeName ?? "", "stop");
    say(`${commits.count} commits, ${passes} passes of fio`);
    say(`\n${await world.kube.run("get", "rawstor", "-A")}`);
    await commits.stop();
    await world.kube.run("delete", "statefulsets", "--all");
    for (const node of world.cluster.nodes) await hasNoMounts(node);
  });
});
