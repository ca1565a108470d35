// A class is backed up to a real S3 server, its cluster is destroyed, and the backup is restored
// into a new cluster that has only the package and the bucket.
import { mkdir, mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import type { Cluster } from "#hack/cluster/index.ts";
import { deploySystem, shipImages } from "#hack/scripts/deploy/deploy.ts";
import { ensureCondaProgram } from "#test/support/conda.ts";
import { startDaemon } from "#test/support/daemon.ts";
import { freePort } from "#test/support/free-ports.ts";

import { Collection } from "./support/collection.ts";
import { thisSuite } from "./support/images.ts";
import { eventually, waitCondition } from "./support/kube.ts";
import { logsOf, openOwnCluster, orLogs } from "./support/own-cluster.ts";
import { hostAddress, openWorld, type World } from "./support/world.ts";

const SAMPLE = join(import.meta.dirname, "..", "..", "config", "samples", "cart.yaml");
const CLASS = "shop.Cart";
const BUCKET = "shop-backups";
const KEYS = { AWS_ACCESS_KEY_ID: "shop", AWS_SECRET_ACCESS_KEY: "only-for-this-test" };
const CARTS = Array.from({ length: 50 }, (_, n) => `cart-${n}`);
const SUCCEEDED = { type: "Ready", status: "True", reason: "Succeeded" };

/** A cluster with the sample package, and the bucket as its pods reach it. */
interface Site {
  readonly world: World;
  readonly collection: string;
  readonly s3: object;
}

let folder: string;
let cluster: Cluster | undefined;
let stopS3: (() => Promise<void>) | undefined;
let first: { readonly objects: readonly string[]; readonly identities: readonly string[] };

const say = (line: string): void => void process.stderr.write(`restore: ${line}\n`);

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "restore-"));
  await mkdir(join(folder, BUCKET));
});

afterAll(async () => {
  await destroy();
  await rm(folder, { recursive: true, force: true });
}, 300_000);

async function destroy(): Promise<void> {
  await stopS3?.();
  await cluster?.down();
  [stopS3, cluster] = [undefined, undefined];
}

async function inNewCluster(name: string, act: (site: Site) => Promise<void>): Promise<void> {
  await destroy();
  const own = (cluster = await openOwnCluster(name, 1));
  await orLogs(own, async () => {
    await deploySystem(own, await shipImages(own, () => undefined, thisSuite().images), say);
    const world = await openWorld("shop", own);
    await world.kube.apply(await readFile(SAMPLE, "utf8"));
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "s3" }, stringData: KEYS };
    await world.kube.apply(JSON.stringify(secret));
    const s3 = { bucket: BUCKET, endpoint: await serveBucket(world), secretRef: { name: "s3" } };
    const isReady = { type: "Ready", status: "True" };
    await waitCondition(world.kube, { kind: "opackage", name: "shop" }, isReady, 180_000);
    await eventually("the first call", 60_000, () => call(world, "probe", "list"));
    const [collection] = await world.kube.list("odgmcollections");
    await act({ world, s3, collection: String(collection?.metadata.name) });
  });
}

async function serveBucket(world: World): Promise<string> {
  const rclone = await ensureCondaProgram("rclone", "rclone=1.73.3");
  const [host, port] = [hostAddress(world), await freePort()];
  const key = `--auth-key=${Object.values(KEYS).join(",")}`;
  stopS3 = await startDaemon({
    host,
    port,
    logPath: join(logsOf(world.cluster), "s3.log"),
    argv: [rclone, "serve", "s3", folder, `--addr=${host}:${port}`, key],
  });
  return `http://${host}:${port}`;
}

async function call(world: World, id: string, method: string, input?: object): Promise<unknown> {
  const answer = await world.gateway.invokeOn(CLASS, id, method, JSON.stringify(input ?? null));
  if (answer.status !== 200) throw new Error(`${method}: ${answer.status} ${answer.text}`);
  return JSON.parse(answer.text);
}

/** Status, version and body of each cart. */
async function objects({ gateway }: World): Promise<readonly string[]> {
  const read = (id: string) => gateway.request("GET", `/api/class/${CLASS}/objects/${id}`);
  const answers = await Promise.all(CARTS.map(read));
  return answers.map(({ status, headers, text }) => `${status} ${headers.get("etag")} ${text}`);
}

/** Incarnations of the members, and the contents of their certificates and keys. */
async function identities({ world, collection }: Site): Promise<readonly string[]> {
  const incarnations = await new Collection(world, collection).incarnations();
  const secrets = await world.kube.list("secrets");
  const tls = secrets.filter(({ metadata }) => metadata.name.endsWith("-tls"));
  expect([incarnations.length, tls.length]).not.toContain(0);
  return [...incarnations, ...tls.flatMap(({ data }) => Object.values(data ?? {}))];
}

async function succeed({ kube }: World, kind: string, spec: object): Promise<void> {
  const name = "nightly";
  await kube.apply(
    JSON.stringify({ apiVersion: "oaas.io/v1alpha1", kind, metadata: { name }, spec }),
  );
  await waitCondition(kube, { kind, name }, SUCCEEDED, 180_000);
  say(`\n${await kube.run("get", kind, "-o", "wide")}`);
}

it("a class is backed up to a bucket", async () => {
  await inNewCluster("backed-up", async (site) => {
    const { world, collection, s3 } = site;
    for (const [n, id] of CARTS.entries())
      await call(world, id, "add", { sku: "tea", count: n + 1 });
    await call(world, "cart-0", "add", { sku: "ink" });
    first = { objects: await objects(world), identities: await identities(site) };
    expect(first.objects.filter((object) => !object.startsWith("200 "))).toEqual([]);
    await succeed(world, "OdgmBackup", { collections: [collection], target: { s3 } });
  });
});

it("the bucket holds objects, and no key or identity", async () => {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  let text = "";
  for (const { parentPath, name } of entries.filter((entry) => entry.isFile())) {
    const data = await readFile(join(parentPath, name));
    text += (name.endsWith(".gz") ? gunzipSync(data) : data).toString("latin1");
  }
  expect(text).toContain("cart-49");
  expect(["-----BEGIN", ...first.identities].filter((part) => text.includes(part))).toEqual([]);
});

it("a new cluster restores it, with new identities and certificates", async () => {
  await inNewCluster("restored", async (site) => {
    const { world, collection, s3 } = site;
    expect(await world.gateway.entries(CLASS, "cart-0")).toBeUndefined();
    const source = { s3: { ...s3, folder: "nightly" } };
    await succeed(world, "OdgmRestore", { collections: [collection], source });
    expect(await objects(world)).toEqual(first.objects);
    expect(await call(world, "cart-9", "add", { sku: "tea" })).toBe(11);
    expect((await identities(site)).filter((one) => first.identities.includes(one))).toEqual([]);
  });
});
