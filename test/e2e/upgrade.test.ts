// Installs a former release from its own commit, fills it and puts it under write load. Then
// upgrades to this release with the commands of the guide, rolls back, and upgrades again.
// Some classes take the former release's newest call format before the operator begins to defer
// new formats. So that format and format 1 go through the upgrade and the rollback, and both
// are the newest after the second upgrade. Workflows wait through all of it.
// Small packages under Delete are retained, erased and added again between these steps.
// OAAS_UPGRADE_FROM names another commit to start from.
import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import { afterAll, beforeAll, expect, it } from "@jest/globals";
import { parseAllDocuments } from "yaml";

import { CALL_FORMAT, FIRST_CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { waitForCrds } from "#hack/cluster/crds.ts";
import type { Cluster } from "#hack/cluster/index.ts";
import { deploymentsIn, substituteImages } from "#hack/scripts/deploy/deploy.ts";
import { archivesOf, type BuiltImage } from "#hack/images/index.ts";
import { REPOSITORY_HOST } from "#hack/images/model.ts";
import { kustomize } from "#hack/release/config.ts";
import { writeRelease } from "#hack/release/write.ts";
import { pathInRelease } from "#test/support/moved-files.ts";
import { releaseAt, UPGRADE_FROM, type ReleaseAt } from "#test/support/release-at.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { OstClient } from "#workloads/rawstor/index.ts";

import { Collection } from "./support/collection.ts";
import { onNode } from "./support/faults.ts";
import { GatewayClient } from "./support/gateway.ts";
import { buildDeclaredImages } from "./support/images.ts";
import { condition, eventually, Kube } from "./support/kube.ts";
import { openOwnCluster, orLogs } from "./support/own-cluster.ts";
import { PendingTransfers } from "./support/pending-transfers.ts";
import { RetryingClient } from "./support/retrying-client.ts";
import { openGuide } from "./support/runbook.ts";
import { SmallPackage } from "./support/small-package.ts";
import { addTargets } from "./support/targets.ts";
import { Traffic } from "./support/traffic.ts";
import { PLEDGING_SOURCE, WaitingWorkflows } from "./support/waiting-workflows.ts";
import { openWorld, type World } from "./support/world.ts";

const ROOT = join(import.meta.dirname, "..", "..");
const FORMER_VERSION = "1.2.3";
const VERSION = "1.2.4";
const MINUTES_8 = 480_000;
/**
 * Thirty pods restart on the cores that also run this test. With shorter pauses, its clients and
 * its listings of the cluster take the CPU time that a pod needs to start.
 */
const PAUSE_MS = { traffic: 300, listing: 3_000 };
const READERS = 8;
/** One class of each shard type. */
const CLASSES = { Basic: "quickstart.Counter", Raft: "kept.Agreed", Mst: "kept.Merged" } as const;
/** The classes that are deployed before the operator defers new formats, and those after. */
const EARLY = [CLASSES.Raft, CLASSES.Mst, "north.Account"];
const DEFERRED = [CLASSES.Basic, "south.Account", "east.Account"];
const DEFER = "--defer-new-formats";
const CONTAINER = ["spec", "template", "spec", "containers", 0];
const TARGET = { name: "one", nodeName: "node-1", path: "/var/lib/rawstor/disks/disk-1" };
const OST_OBJECT = "0190aaaa-bbbb-7ccc-8ddd-000000000001" as ObjectId;
const BYTES = Buffer.from(Array.from({ length: 100_000 }, (_, at) => (at * 31) % 251));

let cluster: Cluster;
let folder: string;
let former: ReleaseAt;
/** The newest call format of the former release. */
let formerFormat: number;
/** True if the former release has several call formats, and so the flag that defers them. */
let canDefer: boolean;
let world: World;
let gateway: GatewayClient;
let traffic: Traffic | undefined;
/** Undefined if the former release has no durable methods. */
let transfers: PendingTransfers | undefined;
/** Undefined if the former release has no workflows, which came with call format 2. */
let workflows: WaitingWorkflows | undefined;
/** A package under Delete that runs through the upgrade and the rollback. */
let running: SmallPackage;
/** Packages under Delete that this release erases: a halted one, and a grid if possible. */
let erased: readonly SmallPackage[];
const clients = new Map<string, RetryingClient>();

const say = (line: string): void => void process.stderr.write(`upgrade: ${line}\n`);

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "upgrade-"));
  const { root, images } = await releaseAt(UPGRADE_FROM);
  const current = await buildDeclaredImages();
  cluster = await openOwnCluster("upgrade", 3);
  await loadAsVersion(images, FORMER_VERSION);
  await loadAsVersion(current, VERSION);
  former = { root, images: images.map((image) => ({ ...image, tag: FORMER_VERSION })) };
  formerFormat = await callFormatIn(root);
  canDefer = formerFormat > FIRST_CALL_FORMAT;
}, 1_200_000);

async function callFormatIn(root: string): Promise<number> {
  const path = join(root, "api/workload/oaas/calls/call-format.ts");
  if (!existsSync(path)) return FIRST_CALL_FORMAT;
  const [, format] = /const CALL_FORMAT = (\d+)/.exec(await readFile(path, "utf8")) ?? [];
  if (format === undefined) throw new Error(`${path} does not state CALL_FORMAT`);
  return Number(format);
}

/** The images of a release share one tag: an operator derives the other images from its own. */
async function loadAsVersion(images: readonly BuiltImage[], version: string): Promise<void> {
  await cluster.loadImages(archivesOf(images));
  for (const node of cluster.nodes) {
    for (const { repository, tag } of images) {
      const names = [`${repository}:${tag}`, `${repository}:${version}`];
      await onNode({ cluster }, node, "ctr", "-n", "k8s.io", "images", "tag", ...names);
    }
  }
}

afterAll(async () => {
  await stopLoad();
  transfers?.close();
  await cluster?.down();
  await rm(folder, { recursive: true, force: true });
}, 300_000);

async function apply(input: string): Promise<void> {
  await cluster.kubectl(["apply", "--server-side", "-f", "-"], { input });
}

async function rolledOut(manifests: string): Promise<void> {
  for (const { namespace, name } of deploymentsIn(manifests)) {
    const kube = new Kube(cluster, namespace);
    await kube.run("rollout", "status", `deployment/${name}`, "--timeout=300s");
  }
}

/** The manifests with these further flags of the operator. */
function withFlags(manifests: string, flags: readonly string[]): string {
  const documents = parseAllDocuments(manifests);
  const operator = documents.find((one) =>
    String(one.getIn([...CONTAINER, "image"])).includes("/operator-oaas:"),
  );
  for (const flag of flags) operator?.addIn([...CONTAINER, "args"], flag);
  return documents.map((one) => one.toString({ directives: true })).join("");
}

/** Former releases request so little CPU for the operators that these starve on a busy node. */
function withOperatorCpu(manifests: string): string {
  const documents = parseAllDocuments(manifests);
  for (const one of documents) {
    if (String(one.getIn([...CONTAINER, "image"])).includes("/operator-"))
      one.setIn([...CONTAINER, "resources", "requests", "cpu"], "100m");
  }
  return documents.map((one) => one.toString({ directives: true })).join("");
}

async function installFormer(flags: readonly string[]): Promise<void> {
  await apply(await kustomize(former.root, "crds"));
  await waitForCrds(cluster);
  const rendered = await kustomize(former.root, "config/overlays/production");
  const manifests = withFlags(withOperatorCpu(substituteImages(rendered, former.images)), flags);
  await apply(manifests);
  await rolledOut(manifests);
}

/** Waits until all data pods and targets run these images, and every object of ours is Ready. */
async function settled(images: readonly Pick<BuiltImage, "name" | "tag">[]): Promise<void> {
  const wanted = images
    .filter(({ name }) => name === "odgm" || name === "ost")
    .map(({ name, tag }) => `${REPOSITORY_HOST}/${name}:${tag}`);
  const table = (): Promise<string> => world.kube.run("get", "oaas,rawstor,pods", "-A");
  const isSettled = async (): Promise<true> => {
    await delay(PAUSE_MS.listing);
    const list = await world.kube.run(
      "get",
      "pods",
      "-A",
      "-o",
      "jsonpath={..containers[*].image}",
    );
    const running = list.split(" ").filter((image) => /\/(odgm|ost):/.test(image));
    expect(new Set(running)).toEqual(new Set(wanted));
    for (const object of await world.kube.list("oaas,rawstor")) {
      expect(object.status?.["observedGeneration"]).toBe(object.metadata.generation);
      expect(condition(object, "Ready")).toMatchObject({ status: "True" });
      expect(condition(object, "Reconciling")).toBeUndefined();
    }
    return true;
  };
  await eventually("every pod replaced and every object Ready", MINUTES_8, isSettled, table);
}

/** Waits until the collections of these classes have this format of calls in `part`. */
async function hasCallFormat(
  classes: readonly string[],
  format: number,
  part: "spec" | "status" = "status",
): Promise<void> {
  const deployed = classes.filter((cls) => transfers !== undefined || !cls.endsWith(".Account"));
  await eventually(`format ${format} in the ${part} of ${deployed.join()}`, MINUTES_8, async () => {
    await delay(PAUSE_MS.listing);
    const collections = await world.kube.list("odgmcollections");
    const found = collections.map((one) => [one.spec?.["collection"], one[part]?.["callFormat"]]);
    expect(found).toEqual(expect.arrayContaining(deployed.map((cls) => [cls, format])));
    return true;
  });
}

/** Lets the former release give the early classes its newest format, and defer it for all others. */
async function deferFromNowOn(): Promise<void> {
  await hasCallFormat(EARLY, formerFormat);
  await installFormer([DEFER]);
  // This request for the first format shows that an operator with the flag leads. The data keeps
  // its format.
  await hasCallFormat(["north.Account"], FIRST_CALL_FORMAT, "spec");
}

/** Checks that every client makes progress, and that all failed calls succeeded on a retry. */
async function served(step: string): Promise<void> {
  await traffic?.everywhere();
  for (const [name, client] of clients) {
    const wanted = client.acknowledged + 20;
    const isOver = (): boolean => client.acknowledged >= wanted || client.failure !== undefined;
    await eventually(`calls of ${name}`, 180_000, () => Promise.resolve(isOver() || undefined));
    const { acknowledged, retries, longestMs } = client;
    say(`${step}: ${name}: ${acknowledged} calls, ${retries} retries, longest ${longestMs} ms`);
  }
  const failures = [...clients].flatMap(([name, { failure }]) => (failure ? [name, failure] : []));
  expect(failures).toEqual([]);
}

async function stopLoad(): Promise<void> {
  await Promise.all([traffic?.stop(), ...[...clients.values()].map((client) => client.stop())]);
}

async function withTarget<T>(use: (client: OstClient) => Promise<T>): Promise<T> {
  const { status } = (await world.kube.get("osttarget", TARGET.name)) ?? {};
  const [host = "", port] = String(status?.["address"]).split(":");
  const client = new OstClient({ address: { host, port: Number(port) } });
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

/** Checks every acknowledged object of the clients, and the bytes of the target. */
async function hasEverything(): Promise<void> {
  for (const [shardType, cls] of Object.entries(CLASSES)) {
    const count = clients.get(shardType)?.acknowledged ?? 0;
    expect(count).toBeGreaterThan(0);
    const readers = Array.from({ length: READERS }, async (_, first) => {
      for (let n = first; n < count; n += READERS) {
        // Mst replicas may lag for a moment, so a missing value is retried. A wrong value fails at
        // once.
        const entries = await eventually(`${cls}/n-${n}`, 30_000, () =>
          gateway.entries(cls, `n-${n}`),
        );
        expect(entries).toEqual({ n: String(n) });
      }
    });
    await Promise.all(readers);
  }
  await withTarget(async (client) => {
    const object = await client.open(OST_OBJECT);
    const found = await object?.read(4_000, BYTES.length);
    object?.close();
    expect(Buffer.from(found ?? []).equals(BYTES)).toBe(true);
  });
}

it("the former release is installed, filled and put under load", async () => {
  await orLogs(cluster, async () => {
    await installFormer([]);
    await apply(await readFile(join(ROOT, "config/overlays/local/gateway-node-port.yaml"), "utf8"));
    world = await openWorld("shop", cluster);
    gateway = new GatewayClient(world.gateway.url, undefined, 5_000);
    const common = { partitions: 2, storage: { size: "128Mi" } };
    await new Collection(world, "agreed").apply({
      ...common,
      collection: CLASSES.Raft,
      shardType: "Raft",
      replicas: 3,
      nodes: 3,
      resolvedClass: { consistency: "Strong" },
    });
    await new Collection(world, "merged").apply({
      ...common,
      collection: CLASSES.Mst,
      shardType: "Mst",
      replicas: 2,
      nodes: 2,
    });
    await addTargets(world.kube, [TARGET]);
    if (existsSync(pathInRelease(former.root, "api/workload/oaas/calls/durable.ts")))
      transfers = new PendingTransfers(world);
    if (canDefer) workflows = new WaitingWorkflows(world.gateway.url, "north.Account");
    await transfers?.deploy(["north"], canDefer ? PLEDGING_SOURCE : undefined);
    if (canDefer) await deferFromNowOn();
    const sample = await readFile(join(former.root, "config/samples/quickstart.yaml"), "utf8");
    await world.kube.apply(substituteImages(sample, former.images));
    await transfers?.deploy(["south", "east"]);
    await settled(former.images);
    await transfers?.begin();
    await workflows?.begin();

    await withTarget(async (client) => {
      await client.allocate(OST_OBJECT, 1 << 20);
      const object = await client.open(OST_OBJECT);
      await object?.write(4_000, BYTES, { sync: true });
      object?.close();
    });
    for (const [shardType, cls] of Object.entries(CLASSES)) {
      await eventually(`a route to ${cls}`, 60_000, async () =>
        (await gateway.put(cls, "first", { n: "0" })).status === 200 ? true : undefined,
      );
      clients.set(shardType, new RetryingClient((n) => gateway.put(cls, `n-${n}`, { n: `${n}` })));
    }
    const count = () => gateway.invokeOn(CLASSES.Basic, "visits", "counter", '{"amount":1}');
    clients.set("function", new RetryingClient(count));
    const addresses = [...world.gateways.values()];
    traffic = new Traffic({
      cls: CLASSES.Raft,
      partitions: common.partitions,
      addresses,
      pauseMs: PAUSE_MS.traffic,
    });
    await served("former release");
  });
});

it("the former release gives the data of packages under Delete to the garbage collector", async () => {
  await orLogs(cluster, async () => {
    const hasGrids = existsSync(pathInRelease(former.root, "api/workload/oaas/programs/grid.ts"));
    const halted = new SmallPackage(world, "halted");
    running = new SmallPackage(world, "running");
    erased = hasGrids ? [halted, new SmallPackage(world, "shared", "main")] : [halted];
    await forEach([running, ...erased], async (one) => {
      await one.deploy();
      await one.put("old");
      if (one === halted) await one.halt();
      expect(await one.isRecordOwned()).toBe(true);
    });
  });
});

async function forEach(
  packages: readonly SmallPackage[],
  act: (one: SmallPackage) => Promise<void>,
): Promise<void> {
  await Promise.all(packages.map(act));
}

/**
 * Installs this release by the commands of the guide, with these further flags of the operator.
 * `meanwhile` begins as soon as the manifests are applied.
 */
async function upgrade(flags: readonly string[], meanwhile?: () => Promise<void>): Promise<void> {
  const out = join(folder, "release");
  await rm(out, { recursive: true, force: true });
  await writeRelease(ROOT, { version: VERSION, registry: REPOSITORY_HOST, out });
  const path = join(out, "install.yaml");
  const manifests = withFlags(await readFile(path, "utf8"), flags);
  await writeFile(path, manifests);
  await (await openGuide("upgrade", cluster, folder)).run("kubectl apply");
  await Promise.all([rolledOut(manifests), meanwhile?.()]);
  await settled(["odgm", "ost"].map((name) => ({ name, tag: VERSION })));
}

it("this release goes over it by the commands of the guide, and defers new formats", async () => {
  await orLogs(cluster, async () => {
    await upgrade([DEFER], () =>
      forEach([running, ...erased], async (one) => {
        await one.retainAfterFirstPass();
        await one.deploy();
      }),
    );
    await served("upgraded");
    await transfers?.begin();
    await workflows?.begin();
    await hasCallFormat(EARLY, formerFormat);
    await hasCallFormat(DEFERRED, FIRST_CALL_FORMAT);
    await hasEverything();
    say(`\n${await world.kube.run("get", "oaas,rawstor", "-A")}`);
  });
});

it("Retain right after the first pass has kept the data, and Delete erases it", async () => {
  await orLogs(cluster, async () => {
    await forEach([running, ...erased], async (one) => {
      expect(await one.found(["old"])).toEqual(["old"]);
      expect(await one.hasFinalizer()).toBe(true);
    });
    await forEach(erased, (one) => one.erase());
  });
});

it("the former release comes back, and resumes the workflows of both releases", async () => {
  await orLogs(cluster, async () => {
    await installFormer(canDefer ? [DEFER] : []);
    await settled(former.images);
    await served("rolled back");
    await workflows?.finishHalf();
  });
});

it("the former release deletes a package under Delete, and serves erased classes anew", async () => {
  await orLogs(cluster, async () => {
    const addAgain = async (one: SmallPackage): Promise<void> => {
      await one.deploy();
      await one.put("new");
      expect(await one.found(["old", "new"])).toEqual(["new"]);
    };
    await Promise.all([running.erase(), forEach(erased, addAgain)]);
  });
});

it("a second upgrade takes the new formats, and the pending calls of both releases end once", async () => {
  await orLogs(cluster, async () => {
    await upgrade([]);
    // The other early classes are hand-written collections, which switch only on request.
    await hasCallFormat(["north.Account", ...DEFERRED], CALL_FORMAT);
    await served("new formats");
    await transfers?.begin();
    await workflows?.begin();
    await transfers?.finish();
    await workflows?.finish();
  });
});

it("nothing that was acknowledged is lost", async () => {
  await orLogs(cluster, async () => {
    await stopLoad();
    await hasEverything();
    await forEach(erased, async (one) => expect(await one.found(["old", "new"])).toEqual(["new"]));
    await traffic?.check();
    say(`one history: ${traffic?.summary()}`);
    // A retried call may have counted although its answer was lost.
    const { acknowledged = NaN, retries = NaN } = clients.get("function") ?? {};
    const count = Number((await gateway.entries(CLASSES.Basic, "visits"))?.["count"]);
    expect(count).toBeGreaterThanOrEqual(acknowledged);
    expect(count).toBeLessThanOrEqual(acknowledged + retries);
  });
});
