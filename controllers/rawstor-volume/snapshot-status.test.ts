// Tests the status of a clone in each state of its snapshot, and the space of snapshots.
import { expect, it } from "@jest/globals";

import type { MapSnapshot, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";

import type { Observed, ObservedMap } from "./plan/plan.ts";
import { withSnapshotStatus } from "./snapshot-status.ts";

const MIB = 2 ** 20;
const metadata = { namespace: "shop", name: "db", uid: "u" };
const volume = {
  apiVersion: "rawstor.io/v1alpha1",
  kind: "RawstorVolume",
  metadata,
  spec: { size: "4Mi" },
} as const;
const allocated = { type: "Allocated", status: "True", reason: "Succeeded", message: "" } as const;
const ready: MapSnapshot = { id: "s", name: "monday", state: "Ready" };

function mapWith(fields: Partial<RawstorMapSpec>, status: ObservedMap["status"] = {}): ObservedMap {
  const policy = { copies: 1, minCopies: 1, failureDomain: "Host" } as const;
  const spec = { sizeBytes: 4 * MIB, policy, epoch: 1, copies: [], volume: metadata, ...fields };
  return { spec, status, isGoing: false };
}

function statusOf(seen: Partial<Observed>): ReturnType<typeof withSnapshotStatus> {
  const before = { fields: {}, conditions: [allocated], events: [] };
  return withSnapshotStatus({ volume, places: [], ...seen }, before);
}

it.each<[readonly MapSnapshot[], string, string]>([
  [[ready], "Reconciling Progressing", "copying snapshot s: 25% of 4Mi; a: down"],
  [
    [{ ...ready, state: "Pending", failure: "no room" }],
    "Reconciling Progressing",
    "to be taken: no room",
  ],
  [[{ ...ready, state: "Lost", failure: "promoted" }], "Stalled Lost", "copied: promoted; delete"],
  [[], "Stalled Lost", "was lost before it was copied"],
])("a clone of %j is %s", (snapshots, progress, message) => {
  const source = { volumeId: "v", snapshotId: "s", filledBytes: MIB, totalBytes: 4 * MIB };
  const { conditions, fields } = statusOf({
    map: mapWith({ source }, { work: { trouble: "a: down" } }),
    source: { id: "v", map: mapWith({ snapshots }), volumeBytes: 4 * MIB },
  });
  const [type, reason] = progress.split(" ");
  expect(conditions).toMatchObject([
    { type: "Ready", status: "False", reason },
    { type: "Allocated", status: "False", reason, message: expect.stringContaining(message) },
    { type, status: "True", reason },
  ]);
  expect(fields.fill).toEqual({ totalBytes: 4 * MIB, doneBytes: MIB, ratio: "0.25" });
});

it("the space of a snapshot is the sum over the stripes, without that of deleted ones", () => {
  const space = { snapshots: ["s", "deleted"].map((id) => ({ id, usedBytes: MIB })) };
  const map = mapWith({ snapshots: [{ ...ready, readers: ["x"] }] }, space);
  expect(statusOf({ map, laterStripes: [mapWith({}, space), undefined] }).fields).toEqual({
    snapshotCount: 1,
    snapshotSpace: "2Mi",
    snapshots: [{ ...ready, usedBytes: 2 * MIB, clones: 1 }],
  });
});
