// Tests an S3 store from three disks to a bucket, on its own cluster. Five clients work while a
// gateway is killed and a node is lost and replaced; a collection is restored from the bucket;
// deleted space returns; a recursive deletion is undone; and the store serves again from the backup
// of its index, where another deletion is undone. The commands are those of the runbooks.
import { mkdir, mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { DeleteObjectCommand, ListMultipartUploadsCommand } from "@aws-sdk/client-s3";
import { afterAll, beforeAll, expect, it } from "@jest/globals";
import { parseAllDocuments } from "yaml";

import { LABELS } from "#api/meta/index.ts";
import type { S3StoreStatus } from "#api/rawstor/v1alpha1/index.ts";
import { S3_COMPONENT, S3_NAMESPACE, s3KeyEntries, s3Ports } from "#api/workload/s3/s3.ts";
import { parseJournalVolumeName } from "#api/workload/s3/s3-journal.ts";
import type { Cluster } from "#hack/cluster/index.ts";
import { deploySystem } from "#hack/scripts/deploy/deploy.ts";
import { archivesOf } from "#hack/images/index.ts";
import { startDaemon } from "#test/support/daemon.ts";
import { freePort } from "#test/support/free-ports.ts";

import { Collection } from "./support/collection.ts";
import { emptyDisk, killProcess, placesOf } from "./support/faults.ts";
import { buildDeclaredImages } from "./support/images.ts";
import { condition, eventually, type AnyObject, type Kube } from "./support/kube.ts";
import { logsOf, openOwnCluster, orLogs } from "./support/own-cluster.ts";
import { openRunbook } from "./support/runbook.ts";
import type { Access, Client, Programs } from "./support/s3/clients.ts";
import { awsCli, ensurePrograms, openClients, sdkOf } from "./support/s3/clients.ts";
import { Rounds, type Stored } from "./support/s3/rounds.ts";
import { describeStores } from "./support/s3/state.ts";
import { AwsShell, type Mistake } from "./support/s3/undelete.ts";
import { addTargets } from "./support/targets.ts";
import { hostAddress, openWorld, type World } from "./support/world.ts";

const SAMPLE = join(import.meta.dirname, "..", "..", "config", "samples", "s3.yaml");
/** The names of the store, the bucket and the key in the sample. */
const [STORE, BUCKET, KEY] = ["main", "photos", "photos-writer"];
const INDEX = `${STORE}-index`;
const INDEX_PODS = `${LABELS.component}=odgm,app.kubernetes.io/instance=${INDEX}`;
const GATEWAYS = { [LABELS.component]: S3_COMPONENT };
/** Clients enter at the first node, and the spare one is cordoned until it replaces another. */
const [ENTRY_NODE, SPARE_NODE] = ["node-1", "node-4"];
const NODE_PORT = 30090;
/** Room for the segments of four gateways, and for the index before and after its loss. */
const DISKS = { raw: 1, rawMib: 8192, large: 2, volumes: 1 };
const OUTSIDE_KEYS = { AWS_ACCESS_KEY_ID: "outside", AWS_SECRET_ACCESS_KEY: "only-for-this-test" };
const CLASS = "shop.Cart";
const CARTS = {
  collection: CLASS,
  shardType: "Raft",
  partitions: 2,
  nodes: 1,
  replicas: 1,
  storage: { size: "128Mi" },
  deletionPolicy: "Delete",
};
const WAIT_MS = 300_000;
const TEST_MS = 600_000;

let folder: string;
let programs: Programs;
let cluster: Cluster | undefined;
let world: World;
/** The namespace of the store. */
let s3: Kube;
let stopOutside: (() => Promise<void>) | undefined;
/** The sample's S3Store with backups. */
let manifest: string;
let access: Access;
let clients: readonly Client[];
let rounds: Rounds;
const stored: Stored[] = [];
/** Deletions of uploads in `stored`, which are undone after the loss of the index. */
const mistakes: Mistake[] = [];
/** The time at which the last upload in `stored` or the last of the mistakes ended. */
let storedUntilMs: number;
/** Segments that hold only deleted objects. */
let garbage: readonly string[];

const startedMs = performance.now();
const say = (line: string): void =>
  void process.stderr.write(
    `s3: ${Math.round((performance.now() - startedMs) / 1000)} s: ${line}\n`,
  );

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "s3-"));
  rounds = new Rounds(folder);
  programs = await ensurePrograms();
  const images = await buildDeclaredImages();
  const own = (cluster = await openOwnCluster("s3", 4, DISKS));
  await orLogs(own, async () => {
    await own.kubectl(["cordon", SPARE_NODE]);
    await own.loadImages(archivesOf(images));
    await deploySystem(own, images, say, "local-s3");
    world = await openWorld("shop", own);
    s3 = world.kube.in(S3_NAMESPACE);
  });
}, 1_800_000);

afterAll(async () => {
  await stopOutside?.();
  await cluster?.down();
  await rm(folder, { recursive: true, force: true });
}, 300_000);

/** The first step that failed. Later steps build on it, so they would only wait in vain. */
let failedStep: string | undefined;

function step(name: string, act: () => Promise<void>): void {
  const run = async (): Promise<void> => {
    if (failedStep !== undefined) throw new Error(`this step needs "${failedStep}"`);
    failedStep = name;
    await orLogs(world.cluster, act).catch(async (cause: unknown) => {
      say(await describeStores(world.cluster));
      throw cause;
    });
    failedStep = undefined;
    say(`${name}\n${await s3.run("get", "s3stores")}`);
  };
  it(name, run, TEST_MS);
}

/** Waits with a kubectl watch, which costs far less than polling. Returns the object. */
async function watch(kind: string, name: string, until: string): Promise<AnyObject | undefined> {
  const wait = ["wait", `${kind}/${name}`, `--for=${until}`, `--timeout=${WAIT_MS}ms`];
  const args = ["-n", world.kube.namespace, ...wait];
  const { code, stderr } = await world.cluster.kubectl(args, { check: false, timeoutMs: TEST_MS });
  const object = await world.kube.get(kind, name);
  if (code === 0) return object;
  throw new Error(`${until}: ${stderr}${JSON.stringify(object?.status, null, 1)}`);
}

function storeIs(type: string, status: string): Promise<AnyObject | undefined> {
  return watch("s3store", STORE, `condition=${type}=${status}`);
}

async function storeHasReason(type: string, reason: string): Promise<void> {
  const path = `{.status.conditions[?(@.type=="${type}")].reason}`;
  await watch("s3store", STORE, `jsonpath=${path}=${reason}`);
}

/** A store that lacks a gateway is Ready too, but with another reason. */
async function storeIsWell(): Promise<AnyObject | undefined> {
  await storeHasReason("Ready", "Available");
  return await storeIs("Ready", "True");
}

async function isReady(kind: string, name: string): Promise<void> {
  await watch(kind, name, "condition=Ready");
}

async function storeStatus(): Promise<Partial<S3StoreStatus>> {
  return (await s3.get("s3store", STORE))?.status ?? {};
}

async function apply(kube: Kube, kind: string, name: string, content: object): Promise<void> {
  const apiVersion = kind.startsWith("Odgm") ? "oaas.io/v1alpha1" : "v1";
  await kube.apply(JSON.stringify({ apiVersion, kind, metadata: { name }, ...content }));
}

async function segments(): Promise<readonly string[]> {
  const names = (await s3.list("rawstorvolumes")).map(({ metadata }) => metadata.name);
  return names.filter((name) => parseJournalVolumeName(name) === undefined);
}

async function gateways(): Promise<readonly { pod: string; node: string }[]> {
  const pods = await s3.list("pods", `${LABELS.component}=${S3_COMPONENT}`);
  return pods.map(({ metadata, spec }) => ({
    pod: metadata.name,
    node: String(spec?.["nodeName"]),
  }));
}

/** The key's Secret, with a node port in place of the endpoint, whose name only pods resolve. */
async function readAccess(): Promise<Access> {
  const entries = Object.entries((await world.kube.get("secret", KEY))?.data ?? {});
  const secret = Object.fromEntries(entries.map(([name, value]) => [name, atob(value)]));
  expect(secret[s3KeyEntries.endpoint]).toBe((await storeStatus()).endpoint);
  const address = String(world.gateways.get(ENTRY_NODE)).replace(/\d+$/, String(NODE_PORT));
  secret[s3KeyEntries.endpoint] = `http://${address}`;
  return { bucket: BUCKET, secret, home: folder };
}

/** Starts an S3 server on this host, and returns a backup target in it. */
async function serveOutside(): Promise<object> {
  const root = join(folder, "outside");
  await mkdir(join(root, "backups"), { recursive: true });
  const [host, port] = [hostAddress(world), await freePort()];
  const key = `--auth-key=${Object.values(OUTSIDE_KEYS).join(",")}`;
  stopOutside = await startDaemon({
    host,
    port,
    logPath: join(logsOf(world.cluster), "outside.log"),
    argv: [...programs.rclone, "serve", "s3", root, `--addr=${host}:${port}`, key],
  });
  await apply(s3, "Secret", "outside", { stringData: OUTSIDE_KEYS });
  const endpoint = `http://${host}:${port}`;
  return { s3: { bucket: "backups", endpoint, secretRef: { name: "outside" } } };
}

/** Waits until a client is in the middle of a multipart upload. */
async function uploadInProgress(): Promise<void> {
  const sdk = sdkOf(access);
  await eventually("an upload", WAIT_MS, async () => {
    const { Uploads } = await sdk.send(new ListMultipartUploadsCommand({ Bucket: BUCKET }));
    return Uploads?.[0];
  }).finally(() => sdk.destroy());
}

step("one manifest gives a store, a bucket and a key", async () => {
  await world.kube.apply(await readFile(SAMPLE, "utf8"));
  const ports = [{ port: s3Ports.s3, nodePort: NODE_PORT }];
  await apply(s3, "Service", "entry", { spec: { type: "NodePort", selector: GATEWAYS, ports } });
  await storeIs("Ready", "False");
  await isReady("s3key", KEY);
  await isReady("s3bucket", BUCKET);
  const store = await storeIsWell();
  expect(condition(store, "BackedUp")).toMatchObject({ status: "False", reason: "NoBackup" });
  await storeIs("Recoverable", "True");
  access = await readAccess();
});

step("objects outlive the gateways that stored them", async () => {
  const first = await rounds.run(awsCli(programs.aws, access));
  const [before, old] = [await segments(), await gateways()];
  const documents = parseAllDocuments(await readFile(SAMPLE, "utf8"));
  const store = documents.find((document) => document.get("kind") === "S3Store");
  const backup = { target: await serveOutside(), schedule: "* * * * *" };
  store?.setIn(["spec", "index", "backup"], backup);
  store?.setIn(["spec", "reclaimDelaySeconds"], 60);
  manifest = JSON.stringify(store);
  await s3.apply(manifest);
  await s3.run("wait", "--for=delete", "--timeout=180s", ...old.map(({ pod }) => `pod/${pod}`));
  await storeIsWell();
  await rounds.verify(first);

  // A gateway that ends seals its used segments, and deletes its spares.
  const sealed = await s3.list("rawstorvolumes", `${LABELS.sealed}=true`);
  garbage = sealed.map(({ metadata }) => metadata.name).filter((name) => before.includes(name));
  expect(garbage).not.toEqual([]);
  const sdk = sdkOf(access);
  for (const name of Object.keys(first.digests)) {
    await sdk.send(new DeleteObjectCommand({ Bucket: BUCKET, Key: `${first.prefix}/${name}` }));
  }
  sdk.destroy();
});

step("five clients work while a gateway is killed", async () => {
  clients = await openClients(programs, access);
  const [gateway] = await gateways();
  if (gateway === undefined) throw new Error("there is no gateway");
  const kill = async (): Promise<void> => {
    await uploadInProgress();
    await killProcess({ ...world, kube: s3 }, gateway);
    const restarted = "--for=jsonpath={.status.containerStatuses[0].restartCount}=1";
    await s3.run("wait", `pod/${gateway.pod}`, restarted, "--timeout=120s");
  };
  stored.push(...(await rounds.during(clients, kill)));
  await storeIsWell();
  await storeIs("Redundant", "True");
});

step(
  "they work while a node with a gateway, a disk and a third of the index is replaced",
  async () => {
    const lost = (await gateways()).find(({ node }) => node !== ENTRY_NODE)?.node;
    if (lost === undefined) throw new Error(`all gateways run on ${ENTRY_NODE}`);
    const member = (await placesOf(s3, INDEX_PODS)).find(({ node }) => node === lost);
    if (member === undefined) throw new Error(`no member of the index runs on ${lost}`);
    const lose = async (): Promise<void> => {
      await uploadInProgress();
      await world.cluster.node(lost).stop();
      await watch("s3store", STORE, "jsonpath={.status.readyReplicas}=1");
      await storeHasReason("Redundant", "Degraded");
      await storeIs("DataReady", "True");
    };
    stored.push(...(await rounds.during(clients, lose)));
    say(`${lost} is lost\n${await s3.run("get", "s3stores", "-o", "wide")}`);

    const replace = async (): Promise<void> => {
      await s3.run("uncordon", SPARE_NODE);
      await s3.run(
        "taint",
        "node",
        lost,
        "node.kubernetes.io/out-of-service=nodeshutdown:NoExecute",
      );
      await s3.run("delete", "pvc", member.claim, "--wait=false");
      await s3.run("delete", "pod", member.pod, "--force", "--ignore-not-found");
      const NAME = lost.replace("node", "s3-disk");
      await (await openRunbook("wrong-disk", world.cluster)).run("disk=", { NAME });
      const path = "/var/lib/rawstor/disks/disk-1";
      await addTargets(s3, [{ name: "s3-disk-4", nodeName: SPARE_NODE, path }]);
      await new Collection({ ...world, kube: s3 }, INDEX).whole(WAIT_MS, 3);
    };
    stored.push(...(await rounds.during(clients, replace)));
    storedUntilMs = Date.now();
    await storeIsWell();
  },
);

step("a collection is backed up to the bucket and restored, with the key's Secret", async () => {
  const carts = new Collection(world, "carts");
  await carts.apply(CARTS);
  await carts.whole(WAIT_MS, 1);
  const ids = Array.from({ length: 20 }, (_, n) => `cart-${n}`);
  const read = () => Promise.all(ids.map((id) => world.gateway.entries(CLASS, id)));
  for (const id of ids) expect((await world.gateway.put(CLASS, id, { id })).status).toBe(200);
  const { endpoint } = await storeStatus();
  const target = { s3: { bucket: BUCKET, endpoint, secretRef: { name: KEY } } };
  await apply(world.kube, "OdgmBackup", "once", { spec: { collections: ["carts"], target } });
  await isReady("odgmbackup", "once");

  for (const id of ids) expect(await carts.remove(id)).toBe("204");
  expect(await read()).toEqual(ids.map(() => undefined));
  await apply(world.kube, "OdgmRestore", "back", { spec: { backup: "once" } });
  await isReady("odgmrestore", "back");
  expect(await read()).toEqual(ids.map((id) => ({ id })));
  await world.kube.run("delete", "odgmcollection", "carts", "--wait=false");
});

step("every segment gets its third copy again, and deleted space returns", async () => {
  await storeIs("Redundant", "True");
  say("all segments have three copies");
  const names = garbage.map((name) => `rawstorvolume/${name}`);
  const wait = ["wait", "-n", S3_NAMESPACE, "--for=delete", `--timeout=${WAIT_MS}ms`, ...names];
  await world.cluster.kubectl(wait, { timeoutMs: TEST_MS });
  const { usage, segments: counts } = await storeStatus();
  expect(usage?.objects).toBeGreaterThan(0);
  expect(counts).toMatchObject({ lost: 0, unknown: 0 });
});

step("a recursive deletion is undone while the store serves", async () => {
  const patch = JSON.stringify({ spec: { versioning: "Enabled" } });
  await world.kube.run("patch", "s3bucket", BUCKET, "--type=merge", "-p", patch);
  await watch("s3bucket", BUCKET, "jsonpath={.status.versioning}=Enabled");
  const earlier = stored.find(({ client }) => client.name === "aws-cli");
  if (earlier === undefined) throw new Error("aws-cli has stored nothing");
  // The objects of the first upload are null versions, and those of the second have ids.
  const uploads = [earlier, await rounds.run(earlier.client)];
  const shell = new AwsShell(programs.aws, access);
  const deleteAndUndo = async (): Promise<void> => {
    for (const upload of uploads) {
      const mistake = await shell.remove(`${upload.prefix}/`);
      expect(await shell.undo(mistake)).toBeGreaterThanOrEqual(Object.keys(upload.digests).length);
      await rounds.verify(upload);
    }
  };
  const others = clients.filter(({ name }) => name === "javascript");
  stored.push(...uploads.slice(1), ...(await rounds.during(others, deleteAndUndo)));
  for (const { prefix } of uploads) mistakes.push(await shell.remove(`${prefix}/`));
  storedUntilMs = Date.now();
  await storeIsWell();
  await storeIs("Recoverable", "True");
});

step("the store serves again from the backup of its index", async () => {
  await eventually("a backup that began after the last upload", WAIT_MS, async () => {
    const { lastBackupAt = "" } = await storeStatus();
    return Date.parse(lastBackupAt) > storedUntilMs ? true : undefined;
  });
  await storeIs("BackedUp", "True");
  const members = await placesOf(s3, INDEX_PODS);
  for (const member of members) await emptyDisk(world, member);
  await Promise.all(members.map((member) => killProcess({ ...world, kube: s3 }, member)));
  await storeIs("DataReady", "False");

  const runbook = await openRunbook("lost-s3-index", world.cluster);
  await runbook.run("kubectl delete s3store", { STORE });
  await runbook.run("kubectl delete pvc", { STORE });
  await s3.apply(manifest);
  await storeHasReason("Stalled", "IndexEmpty");
  const fromBackup = `--type=merge -p '{"spec":{"index":{"restore":{"from":"Backup"`;
  await runbook.run(`kubectl patch s3store STORE ${fromBackup}`, { STORE });
  await runbook.run("kubectl patch s3store STORE --type=json", { STORE });
  await storeIsWell();
  await isReady("s3key", KEY);
  expect(await readAccess()).toEqual(access);
  await storeIs("Recoverable", "True");
  say("the index is restored");
  const shell = new AwsShell(programs.aws, access);
  for (const mistake of mistakes) expect(await shell.undo(mistake)).toBeGreaterThan(0);

  await Promise.all(
    clients.map(async (client) => {
      for (const one of stored) if (one.client === client) await rounds.verify(one);
      await rounds.run(client);
    }),
  );
  say(`${stored.length} uploads are as they were`);
});
