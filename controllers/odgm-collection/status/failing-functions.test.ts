import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { MemberStatusSchema, type RecentRunsSchema } from "#api/gen/oaas-admin_pb.ts";
import type { FailingFunction } from "#api/oaas/v1alpha1/index.ts";
import { currentCallFaults } from "#controllers/class-runtime/status/calls.ts";
import { mirrorFailingCalls } from "#controllers/objects/index.ts";

import type { MemberSeen } from "../plan/observed.ts";
import { failingFunctions } from "./failing-functions.ts";

type Runs = Omit<MessageInitShape<typeof RecentRunsSchema>, "$typeName" | "$unknown">;

const PAY = { collection: "shop.Order", function: "pay", revision: "v2", code: "SYSTEM_ERROR" };

function member(failed: number, runs: number, more: Runs = {}): MemberSeen {
  const recentRuns = [{ ...PAY, failed, runs, ...more }];
  return { kind: "known", status: create(MemberStatusSchema, { recentRuns }) };
}

const collectionOf = (failing: readonly FailingFunction[]) =>
  ({
    apiVersion: "oaas.io/v1alpha1",
    kind: "OdgmCollection",
    metadata: { name: "orders", namespace: "team", uid: "u" },
    spec: { collection: "shop.Order" },
    status: { failingFunctions: failing },
  }) as const;

function judge(members: MemberSeen[], earlier: readonly FailingFunction[] = []) {
  return failingFunctions({
    collection: collectionOf(earlier),
    members: new Map(members.entries()),
  });
}

it.each([
  ["a few calls", [member(4, 4)], 0],
  ["a few calls on each member", [member(3, 3), member(2, 2)], 1],
  ["a small share of all members' calls", [member(5, 5), member(0, 95)], 0],
  ["a rare method beside a busy one", [member(5, 5), member(0, 999, { function: "get" })], 1],
  ["a canary beside old pods", [member(5, 5), member(0, 999, { revision: "v1" })], 1],
  ["a small share without a revision", [member(5, 5, { revision: "" }), member(0, 999)], 0],
  ["another class of the grid", [member(5, 5, { collection: "shop.Cart" })], 0],
])("judges the failures of %s", (_name, members, count) => {
  expect(judge(members)).toHaveLength(count);
});

it("stays the same while the counts move around the threshold", () => {
  const first = judge([member(6, 100)]);
  expect(first).toHaveLength(1);
  for (const failed of [90, 4, 3]) expect(judge([member(failed, 100)], first)).toEqual(first);
  expect(judge([member(2, 100)], first)).toEqual([]);
});

it("gives a ClassRuntime its condition only while the failing version is the newest", () => {
  const crash = { object: "evil\n", cause: "blocked", line: "order.ts:7" };
  const collection = collectionOf(judge([member(5, 5, { crash })]));
  const after = (...hashes: string[]) => {
    const replicaSets = hashes.map((hash, at) => ({
      metadata: {
        labels: { "pod-template-hash": hash },
        annotations: { "deployment.kubernetes.io/revision": String(at + 1) },
      },
    }));
    return mirrorFailingCalls({}, [], currentCallFaults({ collection, replicaSets })).conditions;
  };
  const message =
    "calls of shop.Order.pay fail often (SYSTEM_ERROR); " +
    'shop.Order.pay on object "evil\\n" crashed its process (blocked at order.ts:7)';
  expect(after("v1", "v2")).toMatchObject([{ status: "True", reason: "FailureRate", message }]);
  expect(after("v2", "v1")).toEqual([]);
});
