import { expect, it } from "@jest/globals";

import type { OstTarget } from "#api/rawstor/v1alpha1/index.ts";

import { computeRoom } from "./target-room.ts";

function on(nodeName: string, availableBytes: number, more = {}, use = "s3"): OstTarget {
  const status = { capacity: { availableBytes }, conditions: [{ type: "Ready", status: "True" }] };
  const target: unknown = { metadata: { labels: { use } }, spec: { nodeName, ...more }, status };
  return target as OstTarget;
}

const POLICY = {
  redundancy: { copies: 3 },
  selector: { matchLabels: { use: "s3" } },
};
const TWO = [on("a", 90), on("b", 60)];

it.each([
  ["no target", [], [0, 0, 0]],
  ["a missing host", TWO, [60, 60, 1]],
  ["a full host", [...TWO, on("c", 0)], [0, 0, 1]],
  ["two disks on a host", [...TWO, on("c", 20), on("c", 30)], [50, 30, 2]],
  ["more hosts than copies", [...TWO, on("c", 90), on("d", 60)], [100, 60, 2]],
  ["an overcommitted disk", [...TWO, on("c", 9, { overcommitPercent: 200 })], [60, 60, 1]],
  ["a disk for claims", [...TWO, on("c", 9, {}, "claims")], [60, 60, 1]],
])("the room for three copies with %s", (_name, targets, [freeBytes, largestBytes, spread]) => {
  expect(computeRoom(POLICY, targets)).toEqual({ freeBytes, largestBytes, spread });
});
