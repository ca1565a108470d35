// A store after the loss of its index, and of etcd with it.
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import type { Deployment } from "kubernetes-types/apps/v1.js";

import { ANNOTATIONS } from "#api/meta/index.ts";
import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import { journalVolumeNameOf } from "#api/workload/s3/s3-journal.ts";
import { segmentMarksOf } from "#api/workload/s3/s3-marks.ts";
import { KINDS } from "#controllers/runtime/index.ts";

import { INDEX_KINDS, MAPS, STORES, VOLUMES } from "./observe.ts";
import { TARGETS } from "./observe-disks.ts";
import { unknownData } from "./plan/disks.ts";
import { GATEWAYS, S3World } from "./testing/world.ts";

const STORE = { namespace: "", name: "main" };
const INDEX = { namespace: S3_NAMESPACE, name: "main-index" };
const MASTER = { namespace: S3_NAMESPACE, name: "main-master" };
const [OLD, NEW] = ["0000aaaa", "1111bbbb"];

let world: S3World;

beforeEach(() => {
  world = new S3World();
});

afterEach(async () => {
  expect(await world.end()).toEqual([]);
});

const callsOf = (wanted: string) => world.index.calls.filter(({ kind }) => kind === wanted);
const condition = (type?: string) => world.condition(STORES, STORE, type);

function volumeOf(journal: string): { namespace: string; name: string } {
  const name = journalVolumeNameOf({ store: "main", role: "changes", journal, term: 1, serial: 1 });
  return { namespace: S3_NAMESPACE, name };
}

async function applyStore(index: object = {}, annotations?: object): Promise<void> {
  world.put(STORES, STORE, { annotations, spec: { replicas: 2, index } });
  await world.settle();
}

/** Stores the map of a journal's only volume, as `mds reconstruct` does. */
async function reconstruct(journal: string, more: object = {}): Promise<void> {
  const features = ["immutable"];
  const marks = segmentMarksOf({ features, volume: volumeOf(journal) });
  const annotations = { ...marks?.annotations, [ANNOTATIONS.adoptableBy]: S3_NAMESPACE, ...more };
  const spec = { sizeBytes: 2 ** 20, features, copies: [{ target: "disk" }], policy: {} };
  world.put(MAPS, { namespace: "", name: journal }, { ...marks, annotations, spec });
  await world.settle();
}

async function allocate(journal: string): Promise<void> {
  world.report(VOLUMES, volumeOf(journal), { conditions: [{ type: "Allocated", status: "True" }] });
  await world.settle();
}

describe("a store that looks new", () => {
  it("creates nothing at any step of a rebuilt cluster", async () => {
    world.server.userDelete(TARGETS, { namespace: "", name: "disk" });
    await applyStore();
    expect(condition()?.message).toContain("no OstTarget is ready");
    for (const [reason, copies, told] of [
      ["WaitingForPods", 0, "disk is not ready"],
      ["WrongDisk", 0, "another target or cluster"],
      ["Available", 1, "1 volume without a RawstorMap"],
    ] as const) {
      world.putTarget("disk", reason, copies);
      world.putTarget("blank", "Available");
      await world.settle();
      expect(condition()?.message).toContain(told);
    }
    await reconstruct(OLD);
    expect(condition("Stalled")).toMatchObject({ reason: "IdentityLost" });
    world.put(KINDS.Secret, MASTER, {});
    await world.settle();
    expect(condition("Stalled")).toMatchObject({ reason: "IndexEmpty" });
    expect(world.server.read(INDEX_KINDS.collections, INDEX)).toBeUndefined();
    expect(world.index.calls).toEqual([]);
  });

  it("starts on blank disks, also with a master Secret from Git", async () => {
    world.put(KINDS.Secret, MASTER, {});
    world.putTarget("disk", "WaitingForPods");
    await applyStore();
    world.putTarget("disk", "Available");
    await world.settle();
    expect(condition()).toMatchObject({ status: "True" });
  });

  it.each([false, true])("waits for a broken target only with a restored master (%s)", (is) => {
    const target = { name: "t", createdMs: 0, isWrongDisk: false, storedCopies: 0 };
    const targets = [true, false].map((isReady) => ({ ...target, mappedCopies: 0, isReady }));
    const volumes = { journals: [], adopting: [], isIncomplete: false, isPaused: false };
    const head = { apiVersion: "rawstor.io/v1alpha1", kind: "S3Store" } as const;
    const disks = { ...volumes, targets, isMasterRestored: is };
    expect(unknownData({ ...head, metadata: {}, spec: {} }, disks, 3_600_000) !== undefined).toBe(
      is,
    );
  });

  it("starts when it is told to, and is Stalled once an earlier store appears", async () => {
    world.putTarget("disk", "Available", 1);
    world.index.journaling = { journal: { id: NEW, checkpointMs: 0 } };
    await applyStore({}, { [ANNOTATIONS.skipDiskCheck]: "true" });
    expect(condition()).toMatchObject({ status: "True" });
    await reconstruct(OLD);
    await applyStore({ restore: {} });
    expect(condition("Stalled")?.message).toContain(`its journal is ${OLD}`);
    expect(condition("Restored")).toMatchObject({ status: "False", reason: "NotEmpty" });
    expect(callsOf("recover")).toEqual([]);
  });
});

describe("a recovery", () => {
  beforeEach(async () => {
    world.put(KINDS.Secret, MASTER, {});
    await applyStore({ restore: {} });
  });

  it("begins only when the store has all its volumes, and reports the time reached", async () => {
    expect(condition("Stalled")?.message).toContain("no journal volumes");
    await reconstruct(OLD);
    expect(condition()?.message).toContain(volumeOf(OLD).name);
    await reconstruct(OLD, { [ANNOTATIONS.s3Incomplete]: "true" });
    await allocate(OLD);
    expect(condition()?.message).toContain("mds reconstruct");
    await reconstruct(OLD, { [ANNOTATIONS.paused]: "true" });
    world.putTarget("disk", "Available", 2);
    await world.settle();
    await reconstruct(OLD);
    expect(condition()?.message).toContain("without a RawstorMap");
    expect(world.index.calls).toEqual([]);

    world.putTarget("disk", "Available", 1);
    world.index.journaling = { recovery: { entries: 7, problem: "wrong passphrase" } };
    await world.settle();
    expect(callsOf("recover").length).toBeGreaterThan(1);
    expect(condition()?.message).toMatch(/so far: 7; .*wrong passphrase/);
    expect(world.server.read<Deployment>(KINDS.Deployment, GATEWAYS)?.spec?.replicas).toBe(2);

    const recovered = { reachedMs: 1_900, finishedMs: 5_000, warning: "a gap" };
    world.index.journaling = { journal: { id: OLD, recovered } };
    world.index.isInitialized = true;
    await world.settle();
    expect([condition()?.status, condition("Restored")?.status]).toEqual(["True", "True"]);
    expect(world.server.read(STORES, STORE)?.status?.recovered).toEqual({
      reachedAt: "1970-01-01T00:00:01Z",
      finishedAt: "1970-01-01T00:00:05Z",
      warning: "a gap",
    });
    await applyStore();
    expect([condition("Restored"), callsOf("initialize")]).toEqual([undefined, []]);
  });

  it("is the default even with backups, which are older and would replace the journal", async () => {
    for (const step of [reconstruct, allocate]) await step(OLD);
    await applyStore({ backup: { target: { claim: { name: "backups" } } }, restore: {} });
    expect(condition()?.message).toContain("recovering the index from its journal");
    expect(world.server.read(INDEX_KINDS.restores, INDEX)).toBeUndefined();
  });

  it("needs the id if there are two journals, and then ignores the backups", async () => {
    for (const step of [reconstruct, allocate]) for (const id of [OLD, NEW]) await step(id);
    expect(condition("Stalled")?.message).toContain(`${OLD}, ${NEW}`);
    const backup = { target: { claim: { name: "backups" } } };
    await applyStore({ backup, restore: { from: "Journal", journal: OLD } });
    expect(callsOf("recover")[0]).toMatchObject({ request: { journal: OLD } });
    expect(world.server.read(INDEX_KINDS.restores, INDEX)).toBeUndefined();
  });
});

it.each([
  [{}, "Unknown", "WaitingForData"],
  [{ journal: { id: NEW } }, "False", "Pending"],
  [{ journal: { id: NEW, checkpointMs: 0, problem: "no room" } }, "False", "Degraded"],
  [{ journal: { id: NEW, checkpointMs: 0 } }, "True", "Available"],
])("with the report %j, Recoverable is %s", async (journaling, status, reason) => {
  world.index.journaling = journaling;
  await applyStore();
  expect(condition("Recoverable")).toMatchObject({ status, reason });
  expect(condition()?.message).not.toContain("backup");
});
