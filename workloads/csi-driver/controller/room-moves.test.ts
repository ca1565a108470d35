import { expect, it } from "@jest/globals";

import type { MapCopy, OstTarget, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";

import { getsSnapshotRoom, growthObstacleOf, type Moving } from "./room-moves.ts";

const GIB = 2 ** 30;
const apiVersion = "rawstor.io/v1alpha1";

/** Targets named HOST-ANYTHING with their free GiB. The volume has 8 GiB on `a-old` and `b-old`. */
function movingOf(rooms: Readonly<Record<string, number>>, b: Partial<MapCopy> = {}): Moving {
  const ready = {
    type: "Ready",
    status: "True",
    reason: "",
    message: "",
    lastTransitionTime: "",
  } as const;
  const targets = Object.entries({ "a-old": 1, "b-old": 1, ...rooms }).map(
    ([name, freeGiB]): OstTarget => ({
      apiVersion,
      kind: "OstTarget",
      metadata: { name },
      spec: {
        nodeName: name.slice(0, 1),
        path: "/disk",
        ...(name.endsWith("closed") ? { weight: 0 } : {}),
      },
      status: {
        conditions: [ready],
        capacity: { totalBytes: 0, usedBytes: 0, availableBytes: freeGiB * GIB },
      },
    }),
  );
  const copy = (target: string): MapCopy => ({ target, address: "t:1", state: "Current" });
  const policy = { copies: 2, minCopies: 1, failureDomain: "Host" } as const;
  const spec = {
    sizeBytes: 8 * GIB,
    epoch: 1,
    policy,
    copies: [copy("a-old"), { ...copy("b-old"), ...b }],
  };
  const map: RawstorMap = { apiVersion, kind: "RawstorMap", metadata: { name: "v" }, spec };
  return { maps: [map], selector: undefined, targets };
}

const NO_TARGET = "no target can take the copy of b-old, with 12Gi";

it.each<readonly [Record<string, number>, string | undefined]>([
  [{ "a-new": 12, "b-new": 12 }, undefined],
  [{ "b-old": 4, "c-new": 12 }, undefined],
  [{ "c-new": 99, "a-new": 12 }, undefined],
  [{ "a-new": 12, "b-new": 11 }, NO_TARGET],
  [{ "c-new": 99, "c-other": 99 }, NO_TARGET],
  [{ "a-new": 12, "b-closed": 99 }, NO_TARGET],
])("growth to 12Gi with the rooms %j meets %p", (rooms, want) => {
  expect(growthObstacleOf(movingOf(rooms), 12 * GIB)).toBe(want);
});

it("growth counts neither on targets outside the selector nor on moves of a degraded volume", () => {
  const rooms = { "a-new": 12, "b-new": 12 };
  const selector = { matchLabels: { disk: "ssd" } };
  expect(growthObstacleOf({ ...movingOf(rooms), selector }, 12 * GIB)).toContain("no target");
  expect(growthObstacleOf(movingOf(rooms, { state: "Out" }), 12 * GIB)).toContain("are current");
});

it.each<readonly [string, Record<string, number>, Partial<MapCopy>, boolean]>([
  ["a disk has room for copy and snapshot", { "c-new": 11 }, {}, true],
  ["a disk has room for the copy only", { "c-new": 10 }, {}, false],
  ["the only room is beside the other copy", { "a-new": 99 }, {}, false],
  ["a copy moves", {}, { move: { from: "c", reason: "Snapshot" } }, true],
  ["the copy has left", {}, { state: "Out", retiring: true }, true],
])("a refused snapshot waits or not if %s", (_what, rooms, b, want) => {
  const shortage = { target: "b-old", neededBytes: 3 * GIB };
  expect(getsSnapshotRoom(movingOf(rooms, b), shortage)).toBe(want);
});
