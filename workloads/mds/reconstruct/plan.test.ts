// Tests which maps are rebuilt from the records on the targets.
import { expect, it } from "@jest/globals";

import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { stripeIdOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import type { LayerInfo, ObjectId, VolumeRecord } from "#workloads/core/rawstor/ost/index.ts";

import { inStoringOrder, planMaps, type TargetRecords } from "./plan.ts";
import { volumeTable } from "./table.ts";

const ID = "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8" as ObjectId;
const policy = { copies: 2, minCopies: 1, failureDomain: "Rack" } as const;
const states = (text: string) =>
  text.split(" ").map((one) => {
    const [target = "", state = ""] = one.split("=");
    return { target, state };
  });

/** A target that knows this epoch with these copies. */
function target(name: string, epoch: number, copies: string): TargetRecords {
  const volume = { namespace: "shop", name: "db", uid: "u" };
  const map = copies === "" ? {} : { sizeBytes: 8192, policy, copies: states(copies), volume };
  const record: VolumeRecord = { volume: ID, epoch, map, objects: [{ id: ID, sizeBytes: 8192 }] };
  return { target: name, address: `${name}:7777`, volumes: [record] };
}

function mapAt(epoch: number): RawstorMap {
  const spec = { sizeBytes: 8192, policy, epoch, copies: [] };
  return { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorMap", metadata: { name: ID }, spec };
}

const old = target("a", 4, "a=Current b=Current");
const newest = target("b", 7, "a=Out b=Current");

it("the newest epoch wins, and a copy that was left out stays out", () => {
  const [volume] = planMaps([old, newest], [], new Set());
  expect(volume?.owner).toBe("shop/db");
  expect(volume?.step).toEqual({
    kind: "create",
    spec: {
      sizeBytes: 8192,
      policy,
      epoch: 8,
      copies: [
        { target: "a", address: "a:7777", state: "Out" },
        { target: "b", address: "b:7777", state: "Current" },
      ],
    },
  });
});

it.each([
  ["an older map follows the targets", mapAt(6), "correct"],
  [
    "an older map that is deleted would release the data",
    { ...mapAt(6), metadata: { name: ID, deletionTimestamp: "2030-01-01T00:00:00Z" } },
    "refuse: its map is deleted",
  ],
  ["a map of the same epoch stays", mapAt(7), "keep: its map has epoch 7"],
  ["a newer map stays", mapAt(9), "keep: its map has epoch 9"],
])("%s", (_name, map, step) => {
  expect(volumeTable(planMaps([old, newest], [map], new Set()))).toContain(step);
});

it("does not count copies on targets that are missing, unless they are given up", () => {
  const both = target("a", 7, "a=Current b=Current");
  const [refused] = planMaps([both], [], new Set());
  expect(refused?.step).toEqual({
    kind: "refuse",
    why: "no OstTarget b: make it again, or give --without",
  });
  const [without] = planMaps([both], [], new Set(["b"]));
  expect(without?.step).toMatchObject({ spec: { copies: [{ target: "a", state: "Current" }] } });
  const [lost] = planMaps([old], [], new Set(["a", "b"]));
  expect(lost?.step).toEqual({ kind: "refuse", why: "no current copy is left" });
});

it("takes a volume that no client has had from its objects", () => {
  const [volume] = planMaps([target("a", 1, ""), target("b", 1, "")], [], new Set());
  expect(volume?.step).toMatchObject({
    spec: { sizeBytes: 8192, epoch: 2, policy: { copies: 2 }, copies: [{ target: "a" }, {}] },
  });
});

it("keeps the volume on the node that the newest epoch names", () => {
  const attachment = { node: "node-1", number: 5 };
  const volumes = newest.volumes.map((one) => ({ ...one, map: { ...one.map, attachment } }));
  const found = [old, { ...newest, volumes }];
  expect(planMaps(found, [], new Set())[0]?.step).toMatchObject({ spec: { attachment } });
  expect(planMaps(found, [mapAt(6)], new Set())[0]?.step).toMatchObject({ newer: { attachment } });
});

/** Target `a` with one volume at epoch 7, whose document has these further fields. */
function alone(id: string, fields: object, layers: readonly LayerInfo[] = []): VolumeRecord {
  const map = { sizeBytes: 8192, policy, copies: states("a=Current"), ...fields };
  const volume = id as ObjectId;
  return { volume, epoch: 7, map, objects: [{ id: volume, sizeBytes: 8192, layers }] };
}

function planOf(...volumes: readonly VolumeRecord[]): ReturnType<typeof planMaps> {
  return planMaps([{ target: "a", address: "a:7777", volumes }], [], new Set());
}

it("a snapshot is Ready only if a current copy has its layer", () => {
  const snapshots = ["kept", "going", "gone"].map((id) => ({
    id,
    name: id,
    layer: id,
    state: "Ready",
  }));
  const layer = { sequence: 1, sizeBytes: 8192, storedBytes: 0, damagedBlocks: 0 };
  const layers = [
    { ...layer, name: "kept", state: "complete" },
    { ...layer, name: "going", state: "deleting" },
  ] as const;
  const found = planOf(alone(ID, { features: ["snapshots"], snapshots }, layers));
  const wanted = [{ state: "Ready" }, { state: "Deleting" }, { state: "Lost" }];
  expect(found[0]?.step).toMatchObject({ spec: { features: ["snapshots"], snapshots: wanted } });
  expect(volumeTable(found)).toContain("snapshots=1,deleting=1,lost=1");
});

it("names a stripe that no target has, and stores stripe 0 after the others and after clones", () => {
  const stripeAt = (index: number) =>
    alone(stripeIdOf(ID, index), { stripe: { volumeId: ID, index, count: 3, chunkBytes: 4096 } });
  const source = { volumeId: ID, snapshotId: "s" };
  const clone = alone("clone", { source: { ...source, filledBytes: 4096 } });
  const found = planOf(clone, stripeAt(2), stripeAt(0));
  expect(found.map(({ step }) => step.kind)).toEqual(["create", "refuse", "create", "create"]);
  expect(found[3]?.newer.source).toEqual(source);
  const order = [stripeIdOf(ID, 1), stripeIdOf(ID, 2), "clone", ID];
  expect(inStoringOrder(found).map(({ id }) => id)).toEqual(order);
});

it("an outdated stripe 0 gets an epoch with which the later stripes can be attached", () => {
  const stripe = { volumeId: ID, index: 0, count: 2, chunkBytes: 4096 };
  const attachment = { node: "node-1", number: 200 };
  const later = alone(stripeIdOf(ID, 1), { stripe: { ...stripe, index: 1 }, attachment });
  const steps = planOf(alone(ID, { stripe }), later).map(({ step }) => step);
  expect(steps).toMatchObject([{ spec: { epoch: 200 } }, { spec: { epoch: 8 } }]);
});

const withoutData = (record: VolumeRecord): VolumeRecord => ({ ...record, objects: [] });

it("skips a volume of which targets have only a record, and asks for none of its stripes", () => {
  const stripe = { volumeId: ID, index: 1, count: 3, chunkBytes: 4096 };
  const records = [alone("whole", {}), alone(stripeIdOf(ID, 1), { stripe })];
  const found = planOf(...records.map(withoutData));
  expect(found.map(({ step }) => step.kind)).toEqual(["skip", "skip"]);
});

it("does not skip a volume whose data another stripe, copy or missing target may have", () => {
  const stripeAt = (index: number) =>
    alone(stripeIdOf(ID, index), { stripe: { volumeId: ID, index, count: 2, chunkBytes: 4096 } });
  const kindsOf = (found: ReturnType<typeof planMaps>) => found.map(({ step }) => step.kind);
  expect(kindsOf(planOf(withoutData(stripeAt(0)), stripeAt(1)))).toEqual(["create", "create"]);
  const empty = { ...newest, volumes: newest.volumes.map(withoutData) };
  expect(kindsOf(planMaps([old, empty], [], new Set()))).toEqual(["create"]);
  const joining = withoutData(alone(ID, { copies: states("a=Syncing b=Current") }));
  expect(kindsOf(planOf(joining))).toEqual(["refuse"]);
  const outdated = withoutData(alone(ID, { copies: states("a=Current b=Out") }));
  expect(kindsOf(planOf(outdated))).toEqual(["create"]);
});
