// An encrypted store with TLS loses its whole cluster under load, except for its disks. The
// commands of the runbooks bring it back in a new cluster, and again after the loss of its index.
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { Agent } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { PutObjectCommand, type S3Client } from "@aws-sdk/client-s3";
import { afterAll, beforeAll, expect, it } from "@jest/globals";
import { parseAllDocuments } from "yaml";

import { LABELS } from "#api/meta/index.ts";
import type { S3RecoveredStatus } from "#api/rawstor/v1alpha1/index.ts";
import { S3_COMPONENT, S3_NAMESPACE, s3KeyEntries, s3Ports } from "#api/workload/s3/s3.ts";
import { archivesOf, type BuiltImage } from "#hack/images/index.ts";
import { deploySystem } from "#hack/scripts/deploy/deploy.ts";
import type { ServerCertificate } from "#test/conformance/gateway/support/server-certificate.ts";
import { serverCertificate } from "#test/conformance/gateway/support/server-certificate.ts";
import type { Superblock } from "#workloads/ost/disk/superblock.ts";

import { onNode } from "./support/faults.ts";
import { buildDeclaredImages } from "./support/images.ts";
import { condition, eventually, Kube } from "./support/kube.ts";
import { MOVED_DISK, putDisksIn, takeDisksOut } from "./support/moved-disks.ts";
import { logsOf, openOwnCluster, orLogs } from "./support/own-cluster.ts";
import { openGuide, openRunbook } from "./support/runbook.ts";
import { Churn, readContents } from "./support/s3/churn.ts";
import { sdkOf } from "./support/s3/clients.ts";
import { describeStores } from "./support/s3/state.ts";

const SAMPLE = join(import.meta.dirname, "..", "..", "config", "samples", "s3.yaml");
/** The names of the store, the bucket and the key in the sample. */
const [STORE, BUCKET, KEY] = ["main", "photos", "photos-writer"];
const [FIRST, SECOND] = ["the first passphrase of this test", "the second passphrase of this test"];
const DISKS = { raw: 1, rawMib: 4096, large: 2, volumes: 1 };
const NODE_PORT = 30443;
/** Changes that were acknowledged this long before a disaster must survive it. */
const LOSS_MAX_MS = 5_000;
const WAIT_MS = 240_000;
const TEST_MS = 900_000;

const churn = new Churn(BUCKET);
let folder: string;
let images: readonly BuiltImage[];
let certificate: ServerCertificate;
/** The namespace of the bucket and the key, in the current cluster. */
let kube: Kube;
let sdk: S3Client;
let disasterMs: number;
/** The first step that failed. Later steps build on it, so they would only wait in vain. */
let failedStep: string | undefined;

const startedMs = performance.now();
function say(line: string): void {
  const seconds = Math.round((performance.now() - startedMs) / 1000);
  process.stderr.write(`s3-recovery: ${seconds} s: ${line}\n`);
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "s3-recovery-"));
  certificate = await serverCertificate();
  images = await buildDeclaredImages();
  kube = new Kube(await openOwnCluster("s3-lost", 3, DISKS), "default");
}, 1_800_000);

afterAll(async () => {
  sdk?.destroy();
  await kube?.cluster.down();
  await rm(folder, { recursive: true, force: true });
}, 300_000);

function step(name: string, act: () => Promise<void>): void {
  const run = async (): Promise<void> => {
    if (failedStep !== undefined) throw new Error(`this step needs "${failedStep}"`);
    const { cluster } = kube;
    await orLogs(cluster, act).catch(async (cause: unknown) => {
      failedStep = name;
      say(`${String(cause)}\n${await describeStores(cluster)}\nall logs: ${logsOf(cluster)}`);
      throw cause;
    });
    say(name);
  };
  it(name, run, TEST_MS);
}

async function waitFor(object: string, until: string): Promise<void> {
  await kube.run("wait", object, `--for=${until}`, `--timeout=${WAIT_MS}ms`);
}

const reason = (is: string) => `jsonpath={.status.conditions[?(@.type=="Ready")].reason}=${is}`;

async function apply(kind: string, name: string, content: object): Promise<void> {
  const object = { apiVersion: "v1", kind, metadata: { name }, ...content };
  await kube.in(S3_NAMESPACE).apply(JSON.stringify(object));
}

/** Installs the system, and applies what a repository would hold. */
async function install(passphrase: string): Promise<void> {
  await kube.cluster.loadImages(archivesOf(images));
  await deploySystem(kube.cluster, images, say, "local-s3");
  const stringData = { "tls.crt": certificate.cert, "tls.key": certificate.key };
  await apply("Secret", "server", { stringData });
  await apply("Secret", "passphrase", { data: { key: btoa(passphrase) } });
  const selector = { [LABELS.component]: S3_COMPONENT };
  const ports = [{ port: s3Ports.tls, nodePort: NODE_PORT }];
  await apply("Service", "entry", { spec: { type: "NodePort", selector, ports } });
  await applySample();
}

async function applySample(): Promise<void> {
  const documents = parseAllDocuments(await readFile(SAMPLE, "utf8"));
  const store = documents.find((document) => document.get("kind") === "S3Store");
  store?.setIn(["spec", "tls"], { secretRef: { name: "server" }, only: true });
  store?.setIn(["spec", "policy"], { encryption: { secretRef: { name: "passphrase" } } });
  await kube.apply(JSON.stringify({ apiVersion: "v1", kind: "List", items: documents }));
}

/** Connects with the key's Secret, but at a node port, because only pods resolve its endpoint. */
async function connect(): Promise<void> {
  await waitFor(`s3store/${STORE}`, reason("Available"));
  await waitFor(`s3store/${STORE}`, "condition=Recoverable");
  await waitFor(`s3key/${KEY}`, "condition=Ready");
  const entries = Object.entries((await kube.get("secret", KEY))?.data ?? {});
  const secret = Object.fromEntries(entries.map(([name, value]) => [name, atob(value)]));
  expect(secret[s3KeyEntries.endpoint]).toMatch(/^https:/);
  const address = '-o=jsonpath={.status.addresses[?(@.type=="InternalIP")].address}';
  const host = await kube.run("get", "node", "node-1", address);
  secret[s3KeyEntries.endpoint] = `https://${host}:${NODE_PORT}`;
  const agent = new Agent({ ca: certificate.cert, servername: "localhost", keepAlive: true });
  sdk?.destroy();
  sdk = sdkOf({ bucket: BUCKET, secret, home: folder }, agent);
}

/** Runs the runbook's section "Recover", and returns the time that the recovery has reached. */
async function recover(): Promise<number> {
  await waitFor(`s3store/${STORE}`, reason("IndexEmpty"));
  const runbook = await openRunbook("lost-s3-index", kube.cluster);
  const patch = "kubectl patch s3store STORE --type=";
  say(await runbook.run(`${patch}merge -p '{"spec":{"index":{"restore":{"from":"J`, { STORE }));
  await runbook.run(`${patch}json`, { STORE });
  await connect();
  const recovered = (await kube.get("s3store", STORE))?.status?.["recovered"] as S3RecoveredStatus;
  expect(recovered.warning).toBeUndefined();
  return Date.parse(recovered.reachedAt);
}

/** Adds many changes that must survive, then runs `act` under load. Returns the clients' errors. */
async function underLoad(act?: () => Promise<void>): Promise<readonly string[]> {
  const stop = new AbortController();
  const count = (): number => churn.promised(Date.now() - LOSS_MAX_MS).deleted.length;
  const wanted = count() + 100;
  const running = churn.run(sdk, stop.signal);
  try {
    await eventually("100 deletions", 120_000, () =>
      Promise.resolve(count() >= wanted || undefined),
    );
    await act?.();
  } finally {
    stop.abort();
    for (const error of new Set(await running)) say(`a client has failed: ${error}`);
  }
  return await running;
}

step("an encrypted store with TLS takes objects, and changes its passphrase", async () => {
  await install(FIRST);
  await connect();
  const guide = await openGuide("s3", kube.cluster, folder);
  await guide.run("kubectl get secret -n rawstor-s3 STORE-master", { STORE });
  expect(await underLoad()).toEqual([]);
  await apply("Secret", "passphrase", { data: { key: btoa(SECOND), "key.previous": btoa(FIRST) } });
  await kube.patch("s3store", STORE, { spec: { passphraseChange: "second" } });
  await waitFor(`s3store/${STORE}`, "condition=PassphraseChanged");
  await connect();
});

step("all nodes lose power under load, and only the targets' disks are saved", async () => {
  const { cluster } = kube;
  await underLoad(async () => {
    disasterMs = Date.now();
    await Promise.all(cluster.nodes.map((node) => cluster.node(node).stop()));
  });
  // If a later step finds a loss, its cause is in these logs.
  await cluster.logs(logsOf(cluster));
  await takeDisksOut(cluster, folder);
  await cluster.down();
  kube = new Kube(await openOwnCluster("s3-rebuilt", 3, DISKS), "default");
});

step("in a new cluster, the store from Git waits while its disks and maps return", async () => {
  await putDisksIn(kube.cluster, folder);
  await install(SECOND);
  await waitFor("osttarget/s3-disk-1", reason("WrongDisk"));
  const runbook = await openRunbook("lost-maps", kube.cluster);
  const superblockOf = async (node: string): Promise<Superblock> => {
    const text = await onNode(kube, node, "cat", `${MOVED_DISK}/superblock`);
    return (JSON.parse(text) as { readonly rawstorOst: Superblock }).rawstorOst;
  };
  await runbook.run("kubectl patch deployment", {
    CLUSTER: (await superblockOf("node-1")).cluster,
  });
  for (const node of kube.cluster.nodes) {
    const { target: TARGET, incarnation: INCARNATION } = await superblockOf(node);
    await runbook.run("kubectl wait", {
      NAME: node.replace("node", "s3-disk"),
      TARGET,
      INCARNATION,
    });
  }
  await eventually("the store to name the unknown volumes", 60_000, async () => {
    const ready = condition(await kube.get("s3store", STORE), "Ready");
    expect(ready?.message).toContain("without a RawstorMap");
    return true;
  });
  const mds = "kubectl exec -n rawstor-system deploy/rawstor-mds -- /node /app/main.mjs";
  say(`\n${await runbook.run(`${mds} reconstruct --write`)}`);
  const guide = await openGuide("s3", kube.cluster, folder);
  await guide.run("kubectl create secret generic -n rawstor-s3 STORE-master", { STORE });
});

step("the recovery has every change up to five seconds before the disaster", async () => {
  const reachedMs = await recover();
  const found = await readContents(sdk, BUCKET);
  const untilMs = Math.max(reachedMs, disasterMs - LOSS_MAX_MS);
  const { stored, deleted } = churn.promised(untilMs);
  const { lost, revived } = churn.faults(found, Date.now());
  say(`reached ${new Date(reachedMs).toISOString()}, ${disasterMs - reachedMs} ms before the loss`);
  say(`${stored.length} objects and ${deleted.length} deletions had to survive`);
  say(`of all acknowledged changes, ${lost.length + revived.length} are lost`);
  expect(churn.faults(found, untilMs)).toEqual({ lost: [], revived: [], changed: [] });
  // The status rounds the time down to a second.
  expect(reachedMs).toBeGreaterThan(disasterMs - LOSS_MAX_MS - 1_000);
});

step("the recovered store takes uploads, and survives the loss of its index alone", async () => {
  await sdk.send(
    new PutObjectCommand({ Bucket: BUCKET, Key: "later", Body: "in the new cluster" }),
  );
  const safeAtMs = Date.now() + LOSS_MAX_MS;
  const before = await readContents(sdk, BUCKET);
  await eventually("the journal", WAIT_MS, () =>
    Promise.resolve(Date.now() > safeAtMs || undefined),
  );
  const runbook = await openRunbook("lost-s3-index", kube.cluster);
  await runbook.run("kubectl delete s3store", { STORE });
  await runbook.run("kubectl delete pvc", { STORE });
  await applySample();
  await recover();
  expect(await readContents(sdk, BUCKET)).toEqual(before);
});
