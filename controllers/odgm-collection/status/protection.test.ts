import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema, MemberStatusSchema } from "#api/gen/oaas-admin_pb.ts";

import type { MemberSeen, Observed } from "../plan/observed.ts";
import { plan } from "../plan/plan.ts";
import { protectionConditions } from "./protection.ts";

const member = (generation: bigint, enforcesRules = true): MemberSeen => ({
  kind: "known",
  status: create(MemberStatusSchema, { generation, enforcesRules }),
});
const DOWN: MemberSeen = { kind: "unreachable", message: "" };

function observe(second: MemberSeen, reason: string, call = "true"): Observed {
  const before = {
    type: "Protected",
    status: "True",
    message: "",
    lastTransitionTime: "",
  } as const;
  return {
    collection: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OdgmCollection",
      metadata: { name: "orders", namespace: "shop", uid: "u" },
      spec: { collection: "shop.Order", resolvedClass: { allow: { call } } },
      status: { conditions: [{ ...before, reason }] },
    },
    pods: [],
    claims: [],
    members: new Map([
      [0, member(2n)],
      [1, second],
    ]),
    targets: new Map(),
  };
}

it.each([
  ["all members have the generation", member(2n), "Pending", '{"allow":{}}', "Protected"],
  ["the generation has no rules", member(2n), "Protected", "{}", "Pending"],
  ["a member is behind", member(1n), "Pending", '{"allow":{}}', "Pending"],
  ["a member is down", DOWN, "Pending", '{"allow":{}}', "Pending"],
  ["a member is down after it confirmed", DOWN, "Protected", '{"allow":{}}', "Protected"],
  ["a member is down after a rest", DOWN, "Disabled", '{"allow":{}}', "Pending"],
  ["a member has an old image", member(2n, false), "Protected", '{"allow":{}}', "Pending"],
])("Protected if %s", (_name, second, before, resolvedClassJson, reason) => {
  const observed = observe(second, before);
  const members = [{ ordinal: 0 }, { ordinal: 1 }];
  const committed = create(CollectionSpecSchema, { generation: 2n, members, resolvedClassJson });
  const { refusal: _none, ...decided } = plan(observed, new Date(0));
  expect(protectionConditions(observed, { ...decided, committed })).toMatchObject([{ reason }]);
});

it("refuses an invalid rule with its path", () => {
  const { refusal } = plan(observe(DOWN, "Pending", "caler.id"), new Date(0));
  expect(refusal).toMatchObject({ reason: "Invalid", path: "spec.resolvedClass.allow.call" });
});

it("names the data pods that it waits for, and their state", () => {
  const pod = { uid: "", ready: false, revision: "", deleting: false };
  const trouble = { reason: "Unschedulable", message: "" };
  const pods = [
    { ...pod, name: "orders-0", ordinal: 0 },
    { ...pod, name: "orders-1", ordinal: 1 },
    { ...pod, name: "orders-2", ordinal: 2, trouble },
  ];
  const observed = observe(DOWN, "Pending");
  const decided = plan(observed, new Date(0));
  const messages = [observed, { ...observed, pods }].map(
    (one) => protectionConditions(one, decided)[0]?.message,
  );
  expect(messages).toEqual([
    "waiting for the data pods to take up the rules: none exists yet",
    "waiting for the data pods to take up the rules: pod orders-1 is starting, " +
      "pod orders-2 does not run (Unschedulable), pod orders-0 is running",
  ]);
});
