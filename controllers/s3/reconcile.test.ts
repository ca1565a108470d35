// Stores, buckets and keys as a user applies and deletes them.
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { Secret } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { S3_ENV } from "#api/workload/oaas/programs/backup.ts";
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import { segmentMarksOf } from "#api/workload/s3/s3-marks.ts";
import { KINDS } from "#controllers/runtime/index.ts";

import { BUCKETS, INDEX_KINDS, KEYS, MAPS, STORES, VOLUMES } from "./observe.ts";
import { CLAIM, GATEWAYS, S3World } from "./testing/world.ts";

const STORE = { namespace: "", name: "main" };
const INDEX = { namespace: S3_NAMESPACE, name: "main-index" };
const MASTER = { namespace: S3_NAMESPACE, name: "main-master" };
const BUCKET = { namespace: "shop", name: "photos" };
const KEY = { namespace: "shop", name: "writer" };
const WRITER = { store: "main", buckets: [{ name: "photos", access: "ReadWrite" }] };
const BACKUP = { target: { claim: { name: "backups" } } };
const CLAIM_LABELS = { [LABELS.component]: "odgm", [LABELS.instance]: INDEX.name };

let world: S3World;

beforeEach(() => {
  world = new S3World();
});

afterEach(async () => {
  expect(await world.end()).toEqual([]);
});

async function applyAll(bucket: object = {}, store: object = {}): Promise<void> {
  world.put(STORES, STORE, { spec: store });
  world.put(BUCKETS, BUCKET, { spec: { store: "main", ...bucket } });
  world.put(KEYS, KEY, { spec: WRITER });
  await world.settle();
}

const grants = (): unknown => [...world.index.keys.values()].map((key) => key.grants);
const initializations = (): number =>
  world.index.calls.filter(({ kind }) => kind === "initialize").length;
const gateways = (): number | undefined =>
  world.server.read<Deployment>(KINDS.Deployment, GATEWAYS)?.spec?.replicas;

it("one manifest gives a store, a bucket and a Secret for OdgmBackup, and then rests", async () => {
  await applyAll({ quota: "1Gi" });
  expect(world.condition(STORES, STORE)).toMatchObject({ status: "True" });
  expect(world.condition(STORES, STORE, "BackedUp")).toMatchObject({ reason: "NoBackup" });
  expect(world.condition(BUCKETS, BUCKET)).toMatchObject({ status: "True" });
  expect(world.condition(KEYS, KEY)).toMatchObject({ status: "True" });
  expect(world.index.buckets.get("photos")?.settings.quotaBytes).toBe(2 ** 30);
  const { data = {} } = world.server.read<Secret>(KINDS.Secret, KEY) ?? {};
  const id = atob(data[S3_ENV.accessKeyId] ?? "");
  expect(world.index.keys.has(id)).toBe(true);
  expect(atob(data[S3_ENV.secretAccessKey] ?? "")).toBe(`secret-of-${id}`);

  const before = [world.index.calls.length, world.server.storage.version];
  await world.settle();
  expect([world.index.calls.length, world.server.storage.version]).toEqual(before);
});

describe("a store", () => {
  it("keeps its master and its record when it is deleted, and is not new again", async () => {
    await applyAll();
    const master = world.server.read(KINDS.Secret, MASTER)?.metadata;
    expect(world.server.read(INDEX_KINDS.collections, INDEX)?.spec.deletionPolicy).toBe("Retain");
    world.server.userDelete(STORES, STORE);
    await world.settle();
    world.index.isInitialized = false;
    world.put(STORES, STORE, { spec: {} });
    await world.settle();
    expect(master?.ownerReferences).toBeUndefined();
    expect(world.server.read(KINDS.Secret, MASTER)?.metadata.uid).toBe(master?.uid ?? "none");
    expect(world.condition(STORES, STORE, "Stalled")).toMatchObject({ reason: "IndexEmpty" });
    expect(initializations()).toBe(1);
  });

  it("follows a corrected encryption until its index is initialized", async () => {
    const endpoint = () => world.server.read(STORES, STORE)?.status?.endpoint;
    const podSpec = () => world.server.read<Deployment>(KINDS.Deployment, GATEWAYS)?.spec?.template;
    const encryptWith = async (name: string, key: string): Promise<void> => {
      world.put(STORES, STORE, { spec: { policy: { encryption: { secretRef: { name, key } } } } });
      await world.settle();
    };
    world.put(KINDS.Secret, { namespace: S3_NAMESPACE, name: "keys" }, {});
    world.index.isDown = true;
    await encryptWith("kyes", "old");
    await encryptWith("keys", "old");
    const old = { namespace: S3_NAMESPACE, name: "old" };
    world.put(KINDS.Pod, old, { labels: podSpec()?.metadata?.labels, spec: podSpec()?.spec });
    await encryptWith("keys", "new");
    world.index.isDown = false;
    await world.settle();
    expect([endpoint(), initializations()]).toEqual([undefined, 0]);

    world.put(KINDS.Pod, old, { labels: podSpec()?.metadata?.labels, spec: podSpec()?.spec });
    await world.settle();
    world.index.isDown = true;
    await world.settle();
    expect([endpoint(), initializations()]).toEqual([expect.any(String), 1]);
  });

  it("with segments is not initialized", async () => {
    const segment = { labels: { [LABELS.s3Store]: "main" }, spec: { size: "256Mi" } };
    world.put(VOLUMES, { namespace: S3_NAMESPACE, name: "main-1" }, segment);
    world.put(KINDS.Secret, MASTER, {});
    world.put(KINDS.PersistentVolumeClaim, CLAIM, { labels: CLAIM_LABELS });
    await applyAll();
    expect(world.condition(STORES, STORE)?.message).toContain("has 1 segment");
    expect(initializations()).toBe(0);
  });

  it("tells the index when its last good backup began", async () => {
    await applyAll({}, { index: { backup: BACKUP } });
    expect(world.index.backups).toEqual({ required: true });
    expect(world.server.read(INDEX_KINDS.backups, INDEX)?.spec.suspend).toBeUndefined();
    const lastBackup = { name: "20300101T000000Z", startedAt: "2030-01-01T00:00:00Z" };
    world.report(INDEX_KINDS.backups, INDEX, { lastBackup });
    await world.settle();
    expect(world.index.backups).toEqual({ required: true, lastGoodStartMs: Date.UTC(2030, 0) });
    expect(world.condition(STORES, STORE, "BackedUp")).toMatchObject({ status: "True" });
  });

  it("does not deny its backups after it has lost their OdgmBackup and its index", async () => {
    await applyAll({}, { index: { backup: BACKUP } });
    const startedAt = "2030-01-01T00:00:00Z";
    world.report(INDEX_KINDS.backups, INDEX, { lastBackup: { name: "first", startedAt } });
    await world.settle();
    world.index.isInitialized = false;
    world.server.userDelete(INDEX_KINDS.backups, INDEX);
    await world.settle();
    expect(world.server.read(STORES, STORE)?.status?.lastBackupAt).toBe(startedAt);
    expect(world.condition(STORES, STORE, "BackedUp")).toMatchObject({
      status: "Unknown",
      message: expect.stringContaining(startedAt),
    });
  });

  it("restores a lost index while its gateways are stopped, and puts its keys back", async () => {
    await applyAll({}, { index: { backup: BACKUP } });
    world.index.isInitialized = false;
    world.index.keys.clear();
    world.put(STORES, STORE, { spec: { index: { backup: BACKUP, restore: {} } } });
    await world.settle();
    await world.settle();
    expect(gateways()).toBe(0);
    expect(world.server.read(INDEX_KINDS.backups, INDEX)?.spec.suspend).toBe(true);
    expect(world.server.read(INDEX_KINDS.restores, INDEX)?.spec.source).toEqual({
      claim: { name: "backups", folder: "main-index" },
    });

    world.index.isInitialized = true;
    world.index.keys.set("DELETED-SINCE", { owner: "shop", grants: [] });
    world.report(INDEX_KINDS.restores, INDEX, { conditions: [{ type: "Ready", status: "True" }] });
    await world.settle();
    expect(world.condition(STORES, STORE)).toMatchObject({ status: "True" });
    expect(world.server.read(INDEX_KINDS.backups, INDEX)?.spec.suspend).toBeUndefined();
    expect(grants()).toEqual([[expect.objectContaining({ bucket: "photos" })]]);
    expect(initializations()).toBe(1);
  });

  it("with an index is not stopped for a restore", async () => {
    await applyAll();
    world.put(STORES, STORE, { spec: { index: { backup: BACKUP, restore: {} } } });
    await world.settle();
    expect([gateways(), world.server.read(INDEX_KINDS.restores, INDEX)]).toEqual([2, undefined]);
  });

  it("waits for a person after its namespace was deleted, and gets its segments back", async () => {
    await applyAll();
    const segment = { namespace: S3_NAMESPACE, name: "main-0a1b" };
    const map: RawstorMapSpec = {
      sizeBytes: 2 ** 28,
      epoch: 3,
      copies: [],
      policy: { copies: 3, minCopies: 2, failureDomain: "Host" },
      features: ["immutable", "zstd", "sealed"],
    };
    const marks = segmentMarksOf({ ...map, volume: { ...segment, uid: "id" } });
    const annotations = { ...marks?.annotations, [ANNOTATIONS.adoptableBy]: S3_NAMESPACE };
    world.put(MAPS, { namespace: "", name: "id" }, { ...marks, annotations, spec: map });
    world.server.userDelete(KINDS.Secret, MASTER);
    world.server.userDelete(KINDS.PersistentVolumeClaim, CLAIM);
    world.server.userDelete(INDEX_KINDS.collections, INDEX);
    await world.settle();
    expect(world.condition(STORES, STORE, "Stalled")).toMatchObject({ reason: "IdentityLost" });
    expect(world.server.read(KINDS.Secret, MASTER)).toBeUndefined();
    expect(world.server.read(VOLUMES, segment)).toMatchObject({
      metadata: { labels: { [LABELS.s3Store]: "main" } },
      spec: { volumeId: "id", size: "256Mi", mode: "Immutable", policy: { compression: "Zstd" } },
    });

    world.put(KINDS.Secret, MASTER, {});
    await world.settle();
    expect(world.condition(STORES, STORE, "Stalled")).toMatchObject({ reason: "IndexEmpty" });
    expect(world.server.read(INDEX_KINDS.collections, INDEX)).toBeUndefined();

    world.put(KINDS.PersistentVolumeClaim, CLAIM, { labels: CLAIM_LABELS });
    await world.settle();
    expect(world.condition(STORES, STORE)).toMatchObject({ status: "True" });
  });

  it("is not Ready while objects refer to missing segments", async () => {
    const counts = { objects: 1, bytes: 1, segments: 1, segmentBytes: 1, unknownSegments: 0 };
    world.index.scan = { ...counts, finishedMs: 0, missingSegments: 1 };
    await applyAll();
    expect(world.condition(STORES, STORE)).toMatchObject({ status: "False", reason: "Lost" });
  });

  it("says so if the CRDs of the oaas operator are missing", async () => {
    await world.end();
    world = new S3World([]);
    await applyAll();
    expect(world.condition(STORES, STORE, "Stalled")).toMatchObject({ reason: "OperatorMissing" });
  });

  it("serves only allowed namespaces, and keeps the buckets of one that is taken out", async () => {
    await applyAll({}, { allowedNamespaces: ["other"] });
    expect(world.condition(BUCKETS, BUCKET, "Stalled")).toMatchObject({ reason: "Forbidden" });
    expect([world.index.buckets.size, world.index.keys.size]).toEqual([0, 0]);
    await applyAll({}, { allowedNamespaces: ["shop"] });
    expect(world.condition(KEYS, KEY)).toMatchObject({ status: "True" });
    await applyAll({}, { allowedNamespaces: [] });
    expect(world.condition(KEYS, KEY, "Stalled")).toMatchObject({ reason: "Forbidden" });
    expect([world.index.buckets.size, world.index.keys.size]).toEqual([1, 0]);
  });

  it("refuses a tiny index", async () => {
    await applyAll({}, { index: { size: "1Mi" } });
    expect(world.condition(STORES, STORE, "Stalled")?.message).toContain("spec.index.size");
  });

  it("reports the size of its open segments", async () => {
    await applyAll();
    for (const [size, sealed] of [
      ["1Mi", undefined],
      ["2Mi", "true"],
    ] as const) {
      const labels = { [LABELS.s3Store]: "main", [LABELS.sealed]: sealed };
      const key = { namespace: S3_NAMESPACE, name: size.toLowerCase() };
      world.put(VOLUMES, key, { labels, spec: { size } });
    }
    await world.settle();
    const { segments } = world.server.read(STORES, STORE)?.status ?? {};
    expect(segments).toMatchObject({ bytes: 3 * 2 ** 20, openBytes: 2 ** 20 });
  });

  it("refuses to back up into itself", async () => {
    const s3 = { bucket: "b", endpoint: "http://main.rawstor-s3.svc:8080" };
    await applyAll({}, { index: { backup: { target: { s3 } } } });
    expect(world.condition(STORES, STORE, "Stalled")?.message).toContain("target.s3.endpoint");
  });
});

describe("a bucket", () => {
  const corsFor = (origin: string): object => {
    const allowedOrigins = ["*", "*.a.test", "https://*.a.test", "http://[::1]:80", "null", origin];
    return { cors: [{ allowedOrigins, allowedMethods: ["GET"] }] };
  };

  it.each([
    ["spec.quota", { quota: "100m" }],
    ["spec.quota", { quota: -1 }],
    ["spec.cors[0].allowedOrigins[5]", corsFor("https://a.test/")],
    ["spec.cors[0].allowedOrigins[5]", corsFor("a.test")],
  ])("refuses a useless %s, and stays as it is", async (path, spec) => {
    await applyAll();
    const recorded = world.index.buckets.get("photos");
    await applyAll(spec);
    expect(world.condition(BUCKETS, BUCKET, "Stalled")?.message).toContain(path);
    expect(world.index.buckets.get("photos")).toEqual(recorded);
    expect(world.server.read(BUCKETS, BUCKET)?.status?.id).toBe(recorded?.id);
  });

  describe("with public prefixes", () => {
    const publicPrefixes = ["img/", "css/"];
    const allowed = { allowPublicReads: true };
    const recorded = () => world.index.buckets.get("photos")?.settings;
    const putStore = (spec: object) => world.put(STORES, STORE, { spec });
    const putBucket = (spec: object) =>
      world.put(BUCKETS, BUCKET, { spec: { store: "main", expiryDays: 3, ...spec } });

    beforeEach(async () => {
      await applyAll();
      putStore(allowed);
      putBucket({ publicPrefixes });
      await world.settle();
      expect(recorded()?.publicPrefixes).toEqual(publicPrefixes);
    });

    it.each([
      [
        "the store forbids them",
        () => putStore({ allowPublicReads: false }),
        "spec.allowPublicReads",
      ],
      [
        "its namespace is taken out",
        () => putStore({ ...allowed, allowedNamespaces: [] }),
        "may not",
      ],
      ["it is deleted but retained", () => world.server.userDelete(BUCKETS, BUCKET), undefined],
      ["it has none", () => putBucket({ publicPrefixes: [] }), undefined],
    ])("is private once %s", async (_name, change, stalled) => {
      change();
      await world.settle();
      expect(recorded()).toEqual({ owner: "shop", cors: [], expiryDays: 3 });
      const message = world.condition(BUCKETS, BUCKET, "Stalled")?.message;
      expect(message).toEqual(stalled && expect.stringContaining(stalled));
      expect(world.server.read(BUCKETS, BUCKET)?.metadata.deletionTimestamp).toBeUndefined();
    });

    it("takes its other settings while the store forbids them", async () => {
      putStore({ allowPublicReads: false });
      putBucket({ publicPrefixes, expiryDays: 90 });
      await world.settle();
      expect(recorded()).toEqual({ owner: "shop", cors: [], expiryDays: 90 });
      expect(world.condition(BUCKETS, BUCKET, "Stalled")?.message).toContain("allowPublicReads");
    });

    it("is private again if a restored index has it although its S3Bucket is gone", async () => {
      const backup = new Map(world.index.buckets);
      world.server.userDelete(BUCKETS, BUCKET);
      await world.settle();
      world.put(BUCKETS, { ...BUCKET, namespace: "other" }, { spec: { store: "main" } });
      for (const [name, bucket] of backup) world.index.buckets.set(name, bucket);
      await world.settle();
      expect(recorded()).toEqual({ owner: "shop", cors: [], expiryDays: 3 });
    });

    it("is private once its store returns, if it was deleted without a store", async () => {
      world.server.userDelete(STORES, STORE);
      await world.settle();
      world.server.userDelete(BUCKETS, BUCKET);
      await world.settle();
      expect(world.server.read(BUCKETS, BUCKET)).toBeUndefined();
      putStore(allowed);
      await world.settle();
      expect(recorded()).toEqual({ owner: "shop", cors: [], expiryDays: 3 });
    });

    it.each(["/js/", "js/*"])("loses a removed prefix although %s is refused", async (prefix) => {
      putBucket({ publicPrefixes: ["img/", prefix], expiryDays: 9 });
      await world.settle();
      expect(recorded()).toMatchObject({ publicPrefixes: ["img/"], expiryDays: 3 });
      expect(world.condition(BUCKETS, BUCKET, "Stalled")?.message).toContain("publicPrefixes[1]");
    });
  });

  it("records its versioning, and shows the state that the store applies", async () => {
    const settle = async (spec: object) => {
      world.put(BUCKETS, BUCKET, { spec: { store: "main", ...spec } });
      await world.settle();
      return world.server.read(BUCKETS, BUCKET)?.status?.versioning;
    };
    await applyAll();
    expect(await settle({ noncurrentExpiryDays: 7 })).toBeUndefined();
    expect(world.condition(BUCKETS, BUCKET, "Stalled")?.message).toContain("spec.versioning");
    expect(await settle({ versioning: "Enabled", noncurrentExpiryDays: 7 })).toBe("Enabled");
    expect(world.index.buckets.get("photos")?.settings.noncurrentExpiryDays).toBe(7);
    expect(await settle({})).toBe("Enabled");
    world.index.isDown = true;
    expect(await settle({ quota: "1Gi" })).toBe("Enabled");
  });

  it("says when its usage was counted", async () => {
    const counted = { usage: { objects: 0, bytes: 0 }, scannedMs: 1_500 };
    const settings = { owner: "shop", cors: [] };
    world.index.buckets.set("photos", { id: "id", settings, ...counted });
    await applyAll();
    expect(world.server.read(BUCKETS, BUCKET)?.status?.lastScanAt).toBe("1970-01-01T00:00:01Z");
  });

  it("under Retain stays with its namespace, out of the reach of any key", async () => {
    await applyAll();
    const recorded = world.index.buckets.get("photos");
    world.server.userDelete(BUCKETS, BUCKET);
    const other = { ...BUCKET, namespace: "other" };
    world.put(BUCKETS, other, { spec: { store: "main", deletionPolicy: "Delete" } });
    world.put(KEYS, { ...KEY, namespace: "other" }, { spec: WRITER });
    await world.settle();
    expect(world.condition(BUCKETS, other, "Stalled")).toMatchObject({ reason: "NameConflict" });
    expect(grants()).toEqual([[], []]);

    world.server.userDelete(BUCKETS, other);
    world.put(BUCKETS, BUCKET, { spec: { store: "main" } });
    await world.settle();
    expect(world.server.read(BUCKETS, other)).toBeUndefined();
    expect(world.index.buckets.get("photos")).toEqual(recorded);
    expect(world.condition(KEYS, KEY)).toMatchObject({ status: "True" });
  });

  it("under Delete is deleted with its S3Bucket", async () => {
    await applyAll({ deletionPolicy: "Delete" });
    world.server.userDelete(BUCKETS, BUCKET);
    await world.settle();
    expect([world.server.read(BUCKETS, BUCKET), world.index.buckets.size]).toEqual([undefined, 0]);
  });

  it.each(["down", "gone"])("under Delete is deleted later if its store is %s", async (state) => {
    await applyAll({ deletionPolicy: "Delete" });
    const id = world.index.buckets.get("photos")?.id;
    world.index.isDown = true;
    if (state === "gone") world.server.userDelete(STORES, STORE);
    await world.settle();
    world.server.userDelete(BUCKETS, BUCKET);
    await world.settle();
    expect([world.server.read(BUCKETS, BUCKET), world.index.buckets.size]).toEqual([undefined, 1]);

    world.index.isDown = false;
    world.put(STORES, STORE, { spec: {} });
    await world.settle();
    await applyAll();
    await world.settle();
    expect(world.index.buckets.get("photos")?.id).not.toBe(id);
    expect(world.condition(KEYS, KEY)).toMatchObject({ status: "True" });
    const records = world.server.readAll(KINDS.ConfigMap).map(({ metadata }) => metadata.name);
    expect(records).toEqual(["main-s3-store"]);
  });

  it.each([
    { deletionPolicy: "Retain", isDeletedAgain: false, isKept: true },
    { deletionPolicy: "Delete", isDeletedAgain: false, isKept: true },
    { deletionPolicy: "Retain", isDeletedAgain: true, isKept: true },
    { deletionPolicy: "Delete", isDeletedAgain: true, isKept: false },
  ])("that is back before its store cancels its deletion: %j", async (row) => {
    await applyAll({ deletionPolicy: "Delete" });
    const id = world.index.buckets.get("photos")?.id;
    world.server.userDelete(STORES, STORE);
    await world.settle();
    world.server.userDelete(BUCKETS, BUCKET);
    await world.settle();
    world.put(BUCKETS, BUCKET, { spec: { store: "main", deletionPolicy: row.deletionPolicy } });
    await world.settle();
    expect(world.server.readAll(KINDS.Event).map(({ reason }) => reason)).toContain("DataRetained");
    if (row.isDeletedAgain) world.server.userDelete(BUCKETS, BUCKET);
    await world.settle();
    world.put(STORES, STORE, { spec: {} });
    await world.settle();
    expect(world.index.buckets.get("photos")?.id).toBe(row.isKept ? id : undefined);
  });

  it("is not deleted by the record of an earlier bucket of its name", async () => {
    await applyAll({ deletionPolicy: "Delete" });
    world.index.isDown = true;
    world.server.userDelete(BUCKETS, BUCKET);
    await world.settle();
    world.index.buckets.set("photos", { id: "later", settings: { owner: "shop", cors: [] } });
    world.index.isDown = false;
    await world.settle();
    expect(world.index.buckets.get("photos")?.id).toBe("later");
  });
});

describe("a key", () => {
  it.each(["isCutOff", "isDown"] as const)("stays until it is revoked (%s)", async (fault) => {
    await applyAll();
    world.index[fault] = true;
    world.server.userDelete(KEYS, KEY);
    await world.settle();
    await world.settle();
    expect(world.condition(KEYS, KEY)?.message).toContain("may still be valid");
    world.index[fault] = false;
    await world.settle();
    expect([world.server.read(KEYS, KEY), world.index.keys.size]).toEqual([undefined, 0]);
  });

  it.each([true, false])(
    "records protectVersions only if it is true (%s)",
    async (protectVersions) => {
      await applyAll();
      world.put(KEYS, KEY, { spec: { ...WRITER, protectVersions } });
      await world.settle();
      expect(JSON.stringify([...world.index.keys]).includes("protectVersions")).toBe(
        protectVersions,
      );
    },
  );

  it("repairs its edited Secret", async () => {
    await applyAll();
    const data = world.server.read<Secret>(KINDS.Secret, KEY)?.data;
    world.server.userPatch(KINDS.Secret, KEY, { data: { [S3_ENV.secretAccessKey]: "eA==" } });
    await applyAll({}, { replicas: 1 });
    expect(world.server.read<Secret>(KINDS.Secret, KEY)?.data).toEqual(data);
  });

  it.each(["store deleted", "abandoned"])("goes, and is revoked later (%s)", async (how) => {
    await applyAll();
    world.index.isDown = true;
    world.server.userDelete(KEYS, KEY);
    await world.settle();
    const annotations = { [ANNOTATIONS.abandonRawstor]: "true" };
    if (how === "store deleted") world.server.userDelete(STORES, STORE);
    else world.server.userPatch(KEYS, KEY, { metadata: { annotations } });
    await world.settle();
    expect([world.server.read(KEYS, KEY), world.index.keys.size]).toEqual([undefined, 1]);
    world.index.isDown = false;
    world.put(STORES, STORE, { spec: {} });
    await world.settle();
    expect(world.index.keys.size).toBe(0);
  });

  it("leaves a user's Secret of its name as it is", async () => {
    world.put(KINDS.Secret, KEY, { data: { mine: "eA==" } });
    await applyAll();
    expect(world.condition(KEYS, KEY, "Stalled")).toMatchObject({ reason: "NameConflict" });
    expect(world.server.read<Secret>(KINDS.Secret, KEY)?.data).toEqual({ mine: "eA==" });
  });
});
