import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { MemberStatusSchema, ShardState, StoreState } from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollectionSpec } from "#api/oaas/v1alpha1/index.ts";
import { objectIdsOf } from "#api/workload/oaas/classes/object-ids.ts";
import { checkTransition } from "#workloads/core/grid/meta/index.ts";

import { computeStatus } from "../status.ts";
import { encodeIdentity, parseIdentity } from "./identity.ts";
import { ADOPT_IDENTITY } from "./lost-identity.ts";
import type { IdentityRecord, Observed } from "./observed.ts";
import { plan, type CollectionPlan } from "./plan.ts";

const now = new Date("2030-01-01T00:00:00Z");
const WITH_CODE = { defaultObjectIds: "Exact" } as const;
const EXACT = { resolvedClass: { objectIds: "Exact" } } as const;
const FOLDED = { resolvedClass: { objectIds: "Folded" } } as const;

/** One member that executes the calls of the plan at once. */
class World {
  spec: Partial<OdgmCollectionSpec>;
  annotations: Record<string, string> = {};
  identity: IdentityRecord | undefined;
  committed: CollectionSpec | undefined;
  isFormatted = false;
  isOldRelease = false;
  objects = 0n;
  wantedObjectIds = "";

  constructor(spec: Partial<OdgmCollectionSpec>) {
    this.spec = spec;
  }

  observe(): Observed {
    const { committed, identity, annotations, objects } = this;
    const generation = committed?.generation ?? 0n;
    const shards = [{ partition: 0, state: ShardState.READY, leader: true, objects }];
    const status = create(MemberStatusSchema, {
      storeState: this.isFormatted ? StoreState.READY : StoreState.EMPTY,
      identity: "uid",
      incarnation: "i0",
      generation,
      metaGeneration: generation,
      wantedObjectIds: this.wantedObjectIds,
      objectIds: this.isOldRelease ? "" : objectIdsOf(committed?.objectIds),
      ...(committed === undefined ? {} : { committed, shards }),
    });
    const claim = { name: "data-0", uid: "c", ordinal: 0, size: "1Gi", deleting: false };
    return {
      collection: {
        apiVersion: "oaas.io/v1alpha1",
        kind: "OdgmCollection",
        metadata: { name: "cart", namespace: "shop", uid: "uid", annotations },
        spec: { collection: "shop.Cart", ...this.spec },
      },
      pods: [],
      claims: this.isFormatted ? [claim] : [],
      ...(identity === undefined ? {} : { identity }),
      members: new Map([[0, { kind: "known", status }]]),
      targets: new Map([[0, { ordinal: 0, address: "member-0", identity: "" }]]),
    };
  }

  pass(): CollectionPlan {
    const decided = plan(this.observe(), now);
    const stored = decided.identity && parseIdentity(encodeIdentity(decided.identity));
    if (stored !== undefined && !("malformed" in stored)) this.identity = stored;
    for (const call of decided.calls) {
      if (call.kind === "format") this.isFormatted = true;
      if (call.kind !== "propose") continue;
      expect(this.committed && checkTransition(this.committed, call.spec)).toBeUndefined();
      this.committed = call.spec;
    }
    return decided;
  }

  settle(): this {
    for (let count = 0; count < 6; count += 1) this.pass();
    return this;
  }

  /** The id rule in the generation, the record and the status, and whether calls are served. */
  get state(): unknown {
    const observed = this.observe();
    const { fields } = computeStatus(observed, plan(observed, now));
    const { objectIds, disabled } = this.committed ?? {};
    return [
      objectIdsOf(objectIds),
      objectIdsOf(this.identity?.objectIds),
      fields.objectIds,
      disabled,
    ];
  }
}

const serves = (rule: string) => [rule, rule, rule, false];

describe("new data", () => {
  it.each([
    [{}, "Folded"],
    [WITH_CODE, "Exact"],
    [EXACT, "Exact"],
    [{ ...WITH_CODE, ...FOLDED }, "Folded"],
  ])("of %j is %s", (spec, rule) => {
    expect(new World(spec).settle().state).toEqual(serves(rule));
  });

  it("is not given to a member that would fold its ids", () => {
    const world = new World(EXACT);
    world.isOldRelease = true;
    expect(world.settle().committed).toBeUndefined();
    expect(world.pass().progress?.message).toContain("does not support objectIds Exact");
  });
});

describe("existing data", () => {
  it("stays Folded when the default becomes Exact, with a record that older operators read", () => {
    const world = new World({}).settle();
    world.spec = WITH_CODE;
    expect(world.settle().state).toEqual(serves("Folded"));
    expect(world.identity && encodeIdentity(world.identity)).not.toHaveProperty("objectIds");
  });

  it("stays Exact when the setting is removed, and when the record is rebuilt", () => {
    const world = new World(EXACT).settle();
    world.spec = {};
    expect(world.settle().state).toEqual(serves("Exact"));
    world.identity = undefined;
    world.annotations = { [ADOPT_IDENTITY]: "true" };
    expect(world.settle().state).toEqual(serves("Exact"));
  });

  it("refuses another rule while it has objects", () => {
    const world = new World({}).settle();
    world.objects = 1n;
    world.spec = EXACT;
    expect(world.settle().state).toEqual(serves("Folded"));
    expect(world.pass().refusal).toMatchObject({ path: "spec.resolvedClass.objectIds" });
  });

  it("takes another rule while it is empty, and is disabled in between", () => {
    const world = new World({}).settle();
    world.spec = EXACT;
    world.pass();
    expect(world.committed).toMatchObject({ objectIds: "", disabled: true });
    expect(world.settle().state).toEqual(serves("Exact"));
  });

  it("keeps its rule and serves again if an object was written at the last moment", () => {
    const world = new World(WITH_CODE).settle();
    world.spec = FOLDED;
    world.pass();
    world.objects = 1n;
    expect(world.settle().state).toEqual(serves("Exact"));
  });

  it.each([
    ["an empty class", WITH_CODE, 0n, "Folded"],
    ["no class with objects", WITH_CODE, 1n, "Exact"],
    ["no class that sets its own", EXACT, 0n, "Exact"],
  ])("a restore gives its rule to %s", (_name, spec, objects, rule) => {
    const world = new World(spec).settle();
    world.objects = objects;
    world.wantedObjectIds = "Folded";
    expect(world.settle().state).toEqual(serves(rule));
    expect(world.pass().refusal).toBeUndefined();
  });
});
