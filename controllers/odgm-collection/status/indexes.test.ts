import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { ShardStatusSchema } from "#api/gen/oaas-admin_pb.ts";
import { mirrorPodFaults } from "#controllers/objects/index.ts";

import type { Observed } from "../plan/observed.ts";
import { indexConditions } from "./indexes.ts";

function conditionsOf(pendingIndex?: { name: string; isMigrating: boolean }) {
  const shards = [{}, pendingIndex ? { pendingIndex } : {}].map((one) =>
    create(ShardStatusSchema, one),
  );
  return indexConditions({
    collection: { metadata: { namespace: "team" }, spec: { collection: "shop.Order" } },
    members: new Map([[0, { kind: "known", status: { shards } }]]),
  } as unknown as Observed);
}

it("is absent while every index answers", () => {
  expect(conditionsOf()).toEqual([]);
});

it.each([
  [false, "index byDay of shop.Order answers no query until it is built"],
  [true, '"oaas object list shop.Order -n team --index byDay" names one that is left'],
])("reaches the package if one partition waits (migrating: %s)", (isMigrating, text) => {
  const conditions = conditionsOf({ name: "byDay", isMigrating });
  expect(mirrorPodFaults([{ status: { conditions } }])).toMatchObject([
    { type: "IndexPending", status: "True", message: expect.stringContaining(text) },
  ]);
});
