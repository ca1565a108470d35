import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { MemberStatusSchema, ShardState, StoreState } from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollectionSpec } from "#api/oaas/v1alpha1/index.ts";

import type { Observed } from "./observed.ts";
import { plan } from "./plan.ts";

const routes = [{ name: "copy", builtin: "Get" as const }];

/** The plan for one member, whose pod is of an outdated revision. */
function planOf(
  spec: Partial<OdgmCollectionSpec>,
  servesReferences: boolean,
  committed?: CollectionSpec,
) {
  const generation = committed?.generation ?? 0n;
  const shards = [{ partition: 0, state: ShardState.READY, leader: true }];
  const status = create(MemberStatusSchema, {
    storeState: StoreState.READY,
    identity: "uid",
    incarnation: "i0",
    generation,
    metaGeneration: generation,
    servesReferences,
    ...(committed === undefined ? {} : { committed, shards }),
  });
  const observed: Observed = {
    collection: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OdgmCollection",
      metadata: { name: "cart", namespace: "shop", uid: "uid" },
      spec: { collection: "shop.Cart", routes, ...spec },
    },
    set: { replicas: 1, updateRevision: "new" },
    pods: [{ name: "cart-0", uid: "p", ordinal: 0, ready: true, deleting: false, revision: "old" }],
    claims: [{ name: "data-0", uid: "c", ordinal: 0, size: "1Gi", deleting: false }],
    identity: {
      identity: "uid",
      collection: "shop.Cart",
      members: new Map([[0, { kind: "formatted", incarnation: "i0" }]]),
    },
    members: new Map([[0, { kind: "known", status }]]),
    targets: new Map([[0, { ordinal: 0, address: "member-0", identity: "" }]]),
  };
  const planned = plan(observed, new Date(0));
  return { ...planned, proposed: planned.calls.find((call) => call.kind === "propose")?.spec };
}

describe.each<NonNullable<OdgmCollectionSpec["resolvedClass"]>>([
  { references: [{ name: "owner", class: "User" }] },
  { functions: [{ name: "copy", outputClass: "Cart" }] },
  { stateType: "Collection" },
])("a class with %j", (resolvedClass) => {
  const before = planOf({}, false).proposed;

  it("is not sent to a member that would ignore it, and lets that member restart", () => {
    expect(planOf({ resolvedClass }, false).proposed).toBeUndefined();
    const held = planOf({ resolvedClass }, false, before).proposed ?? before;
    expect(held?.resolvedClassJson).toBe("{}");
    expect(held?.functions[0]?.disabled).toBe(resolvedClass.functions !== undefined);
    const { calls, progress } = planOf({ resolvedClass }, false, held);
    expect(progress?.message).toContain("member 0 runs an image that does not support");
    expect(calls.map(({ kind }) => kind)).toEqual(["restart-pod"]);
  });

  it("is sent to members that support it", () => {
    const { proposed } = planOf({ resolvedClass }, true, before);
    expect(proposed?.resolvedClassJson).toBe(JSON.stringify(resolvedClass));
    expect(planOf({ resolvedClass }, false, proposed).progress).toBeUndefined();
  });
});

it.each<[Partial<OdgmCollectionSpec>, string]>([
  [{ routes: [{ name: "add", builtin: "Add" }] }, "spec.routes[0].builtin"],
  [
    { resolvedClass: { functions: [{ name: "copy", outputClass: "Other" }] } },
    "spec.resolvedClass.functions[0].outputClass",
  ],
])("%j is refused", (spec, path) => {
  expect(planOf(spec, true).refusal).toMatchObject({ reason: "Invalid", path });
});
