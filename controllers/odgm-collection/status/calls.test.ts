import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { MemberStatusSchema } from "#api/gen/oaas-admin_pb.ts";
import type { ConditionDraft } from "#api/meta/index.ts";
import { mirrorFailingCalls } from "#controllers/objects/index.ts";

import type { MemberSeen } from "../plan/observed.ts";
import { callsConditions } from "./calls.ts";

function member(failing: number, deadLetters: number, exampleFunction = "pay"): MemberSeen {
  const calls = { failing, deadLetters, exampleFunction, exampleCode: "TIMEOUT" };
  return { kind: "known", status: create(MemberStatusSchema, { shards: [{}, { calls }] }) };
}

const having = (drafts: readonly ConditionDraft[]) => ({
  status: { conditions: drafts.map((one) => ({ ...one, lastTransitionTime: "" })) },
});

function judge(members: MemberSeen[], earlier: readonly ConditionDraft[] = [], spec = {}) {
  const collection = {
    apiVersion: "oaas.io/v1alpha1",
    kind: "OdgmCollection",
    metadata: { name: "orders", namespace: "team", uid: "u" },
    spec: { collection: "shop.Order", ...spec },
    ...having(earlier),
  } as const;
  const isComplete = members.every(({ kind }) => kind === "known");
  return callsConditions({ collection, members: new Map(members.entries()) }, isComplete);
}

const DOWN: MemberSeen = { kind: "unreachable", message: "" };
const retrying = judge([member(1, 0)]);
const dead = judge([member(0, 1)]);
const unknown = judge([DOWN], retrying);

it("adds up the members, and prefers a failing call as the example", () => {
  expect(judge([member(0, 1, "old"), member(2, 0), member(1, 0), DOWN])).toEqual([
    {
      type: "CallsFailing",
      status: "True",
      reason: "Retrying",
      message:
        "shop.Order has 1 dead letter and 3 failing calls, such as pay (TIMEOUT): " +
        'see "oaas calls list shop.Order -n team --state failing,dead"',
    },
  ]);
});

it("reports an overload of its own class while it lasts, also beside other failures", () => {
  const shedding = (collection: string): MemberSeen => ({
    kind: "known",
    status: create(MemberStatusSchema, { overloaded: [{ collection, function: "pay" }] }),
  });
  const overloaded = judge([shedding("shop.Order")]);
  expect(overloaded).toMatchObject([{ status: "True", reason: "Overloaded" }]);
  expect(overloaded[0]?.message).toContain("calls of shop.Order, such as pay, wait");
  expect(judge([shedding("shop.Cart")], overloaded)).toEqual([]);
  const [overload, failing, letter] = [overloaded, retrying, dead].map(([one]) => one?.message);
  expect(judge([shedding("shop.Order"), member(1, 0)])).toMatchObject([
    { reason: "Retrying", message: `${overload}; ${failing}` },
  ]);
  expect(judge([shedding("shop.Order"), member(0, 1)])).toMatchObject([
    { reason: "Overloaded", message: `${overload}; ${letter}` },
  ]);
});

it("puts the line that a waiting workflow needs before other failures", () => {
  const shards = [{ calls: { mismatches: 2, exampleMismatch: "write a marker" } }];
  const checked: MemberSeen = { kind: "known", status: create(MemberStatusSchema, { shards }) };
  const message =
    "the code of shop.Order does not fit waiting workflows: write a marker; it has 1 dead letter";
  expect(judge([member(0, 1), checked])).toMatchObject([{ reason: "CodeChanged", message }]);
});

it("refers to the logs for a class on Mst shards", () => {
  const [condition] = judge([member(0, 1)], [], { shardType: "Mst" });
  expect(condition?.message).toBe(
    "shop.Order has 1 dead letter, such as pay (TIMEOUT): see the logs of its data pods",
  );
});

it("stays true when the last failing call is given up", () => {
  expect(dead).toMatchObject([{ status: "True", reason: "DeadLetters" }]);
});

it("ends only when every partition reports no failures", () => {
  expect(unknown).toMatchObject([{ status: "Unknown" }]);
  expect(judge([member(0, 0)], unknown)).toEqual([]);
  expect(judge([DOWN])).toEqual([]);
});

it("an owner names the calls of a class once, however many sites report them", () => {
  expect(mirrorFailingCalls({}, [dead, dead, dead].map(having)).conditions).toEqual(dead);
});

it("an owner takes the most urgent reason, and bounds its message", () => {
  const others = ["shop.Cart", "shop.Stock"].map((collection) =>
    judge([member(0, 1)], [], { collection }),
  );
  const children = [unknown, dead, [], ...others, retrying].map(having);
  const [condition] = mirrorFailingCalls({}, children).conditions;
  expect(condition).toMatchObject({ status: "True", reason: "Retrying" });
  expect(condition?.message).toMatch(/^shop.Order has 1 failing call.*; and 2 more$/);
});

it.each([
  ["calls begin to fail", [], retrying, 1],
  ["more calls fail", retrying, judge([member(2, 0)]), 0],
  ["they are given up", retrying, dead, 1],
  ["their member is down", retrying, unknown, 0],
  ["they succeed", retrying, [], 0],
])("an owner's Events when %s", (_name, earlier, now, count) => {
  expect(mirrorFailingCalls(having(earlier), [having(now)]).events).toHaveLength(count);
});

it("stays as it is until a new leader has counted", () => {
  const status = create(MemberStatusSchema, { shards: [{ leader: true }] });
  const members: MemberSeen[] = [member(0, 0), { kind: "known", status }];
  expect(judge(members, dead)).toEqual(dead);
  expect(judge(members)).toEqual([]);
});

it("names an example without a code if its leader knows none", () => {
  const calls = { failing: 1, exampleFunction: "pay" };
  const status = create(MemberStatusSchema, { shards: [{ calls }] });
  expect(judge([{ kind: "known", status }])[0]?.message).toContain("such as pay: see");
});

it("reports a pause before the failures that the backup has brought", () => {
  const status = create(MemberStatusSchema, { shards: [{ calls: { paused: 1 } }] });
  const message = expect.stringContaining("oaas calls resume shop.Order -n team");
  const found = judge([member(1, 1), { kind: "known", status }]);
  expect(found).toMatchObject([{ status: "True", reason: "CallsPaused", message }]);
});
