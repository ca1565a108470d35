import { join } from "node:path";

import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { stringify } from "yaml";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { MemberStatusSchema, StoreState } from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollectionSpec } from "#api/oaas/v1alpha1/index.ts";
import { GRID_POSITIONS_MAX } from "#api/workload/odgm.ts";
import { expectGolden } from "#test/support/golden.ts";

import { renderShared } from "../../render.ts";
import type { ObservedCollection } from "../observed.ts";
import { planShared } from "./choose-plan.ts";
import type { ObservedClass, ObservedShared } from "./observed.ts";

const now = new Date("2030-01-01T00:00:00Z");
const GRID = "shop._grid.main";
const DELETE = { deletionPolicy: "Delete" } as const;

function collectionOf(name: string, spec: OdgmCollectionSpec): ObservedCollection {
  const metadata = { namespace: "shop", name, uid: `${name}-uid`, generation: 1 };
  return { apiVersion: "oaas.io/v1alpha1", kind: "OdgmCollection", metadata, spec };
}

/** A class that its own pass has accepted. */
function classOf(name: string, spec: Partial<OdgmCollectionSpec> = {}): ObservedClass {
  const whole = { collection: `shop.${name}`, grid: "main", ...spec };
  const collection = { ...collectionOf(name, whole), status: { acceptedGeneration: 1 } };
  return { collection, owner: `${name}-uid`, isAddressElsewhere: false };
}

function deleting(one: ObservedClass): ObservedClass {
  const metadata = { ...one.collection.metadata, deletionTimestamp: now.toISOString() };
  return { ...one, collection: { ...one.collection, metadata } };
}

/** A grid of one member, which has committed and serves `committed`. */
function gridOf(
  classes: readonly ObservedClass[],
  committed?: CollectionSpec,
  isGrid = true,
): ObservedShared {
  const generation = committed?.generation ?? 0n;
  const status = create(MemberStatusSchema, {
    storeState: StoreState.READY,
    identity: "u",
    incarnation: "i0",
    objectIds: "Folded",
    isGrid,
    generation,
    metaGeneration: generation,
    ...(committed && { committed }),
  });
  return {
    collection: collectionOf("main", { collection: GRID, gridOf: "shop" }),
    classes,
    pods: [],
    claims: [],
    identity: {
      identity: "u",
      collection: GRID,
      members: new Map([[0, { kind: "formatted", incarnation: "i0" }]]),
    },
    trust: { clusterUid: "cluster", bundle: "b", issuer: "i" },
    certificate: { renewAtMs: now.getTime() + 1000, bundle: "b", issuer: "i" },
    members: new Map([[0, { kind: "known", status }]]),
    targets: new Map([[0, { ordinal: 0, address: "10.0.0.1:8082", identity: "" }]]),
  };
}

function inGrid(self: ObservedClass, committed?: CollectionSpec): ObservedShared {
  const { classes: _classes, ...grid } = gridOf([], committed);
  const own = { pods: [], claims: [], members: new Map(), targets: new Map() };
  return { ...own, collection: self.collection, inGrid: { self, grid } };
}

/** The generation after one pass for each list of classes. */
function after(...passes: readonly (readonly ObservedClass[])[]): CollectionSpec | undefined {
  let committed: CollectionSpec | undefined;
  for (const classes of passes) {
    const { calls } = planShared(gridOf(classes, committed), now);
    committed = calls.find((call) => call.kind === "propose")?.spec ?? committed;
  }
  return committed;
}

function places(generation: CollectionSpec | undefined): string {
  const entries = (generation?.grid?.classes ?? []).map(
    ({ position, spec }) => `${position} ${spec?.collection}${spec?.resting ? " resting" : ""}`,
  );
  return entries.join(", ");
}

describe("what is rendered", () => {
  it.each([
    ["grid", gridOf([classOf("A")])],
    ["grid-class", inGrid(classOf("A"))],
  ])("%s", (name, observed) => {
    const defaults = { image: "oaas-operator.local/odgm:dev", systemNamespace: "oaas-system" };
    const children = renderShared(observed, planShared(observed, now), defaults);
    const text = stringify(children, { lineWidth: 100, aliasDuplicateObjects: false });
    expectGolden(text, join(import.meta.dirname, "../../testdata", `${name}.golden.yaml`));
  });
});

describe("the generation of a grid", () => {
  const [a, b, gone] = [classOf("A"), classOf("B"), classOf("A", DELETE)];
  const successor = { ...gone, owner: "another" };
  const served = { acceptedGeneration: 1, assignmentGeneration: 1 };

  it.each<[string, readonly (readonly ObservedClass[])[], string]>([
    ["keeps positions whatever the order", [[b], [a, b]], "0 shop.B, 1 shop.A"],
    [
      "rests a retained class",
      [
        [a, b],
        [deleting(a), b],
      ],
      "0 shop.A resting, 1 shop.B",
    ],
    ["returns it to a later object", [[a], [], [{ ...a, owner: "another" }]], "0 shop.A"],
    [
      "drops a deleted class",
      [
        [gone, b],
        [deleting(gone), b],
      ],
      "1 shop.B",
    ],
    ["does not drop a class that is merely not seen", [[gone], []], "0 shop.A resting"],
    ["does not give deleted data to a later object", [[gone], [], [successor]], "1 shop.A"],
    ["gives it to a later object under Retain", [[gone], [], [{ ...a, owner: "x" }]], "0 shop.A"],
    ["drops no data for an earlier object", [[successor], [deleting(gone)]], "0 shop.A resting"],
    [
      "keeps the data of a served class whose ConfigMap was replaced",
      [[gone], [{ ...successor, collection: { ...gone.collection, status: served } }]],
      "0 shop.A",
    ],
    ["waits for the class's own checks", [[{ ...a, owner: undefined }, b]], "0 shop.B"],
    ["takes no class of another package", [[classOf("A", { collection: "bank.A" })]], ""],
  ])("%s", (_what, passes, want) => {
    expect(places(after(...passes))).toBe(want);
  });

  it("leaves the generations of other classes as they are", () => {
    const before = after([a, b]);
    const edited = classOf("A", { options: [{ name: "log", value: "debug" }] });
    for (const next of [after([a, b], [edited, b]), after([a, b], [b])]) {
      expect(next?.generation).toBe(2n);
      expect(next?.grid?.classes[1]).toEqual(before?.grid?.classes[1]);
    }
    expect(after([a, b], [b], [b])?.generation).toBe(2n);
  });

  it("has a rule for ids per class", () => {
    const { classes = [] } = after([classOf("A", { defaultObjectIds: "Exact" }), b])?.grid ?? {};
    expect(classes.map(({ spec }) => spec?.objectIds)).toEqual(["Exact", ""]);
  });

  it("is not given to an image that knows no grids", () => {
    const { calls, troubles } = planShared(gridOf([a], undefined, false), now);
    expect(calls).toEqual([]);
    expect(troubles).toMatchObject([{ message: "its image does not support grids" }]);
  });
});

describe("a class of a grid", () => {
  it("makes no calls of its own", () => {
    const planned = planShared(inGrid(classOf("A")), now);
    expect(planned).toMatchObject({ calls: [], progress: { reason: "Progressing" } });
  });

  it("waits until the grid has a pod for each replica", () => {
    const large = classOf("A", { shardType: "Raft", replicas: 3 });
    expect(planShared(inGrid(large), now).progress?.message).toContain("this class needs 3");
    expect(places(after([large]))).toBe("");
  });

  it("is refused when the grid has used all positions", () => {
    const full = after([]);
    if (full?.grid === undefined) throw new Error("no generation was proposed");
    const committed = { ...full, grid: { ...full.grid, nextPosition: GRID_POSITIONS_MAX } };
    expect(planShared(inGrid(classOf("A"), committed), now).refusal?.path).toBe("spec.grid");
  });
});
