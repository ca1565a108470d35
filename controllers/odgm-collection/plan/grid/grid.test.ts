import { join } from "node:path";

import { create, toBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { stringify } from "yaml";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import {
  CollectionSpecSchema,
  MemberStatusSchema,
  RaftStatusSchema,
  ShardState,
  StoreState,
} from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollectionSpec } from "#api/oaas/v1alpha1/index.ts";
import { GRID_POSITIONS_MAX } from "#api/workload/oaas/programs/odgm.ts";
import { expectGolden } from "#test/support/golden.ts";

import { renderShared } from "../../render.ts";
import { computeSharedStatus } from "../../status/grid.ts";
import { ADOPT_IDENTITY } from "../lost-identity.ts";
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

/** A class whose own reconciliation has refused this spec, or has not seen it yet. */
function unaccepted(one: ObservedClass): ObservedClass {
  return { ...one, collection: { ...one.collection, status: {} } };
}

/** A grid of one member, which has committed and serves `committed`. */
function gridOf(
  classes: readonly ObservedClass[],
  committed?: CollectionSpec,
  isGrid = true,
): ObservedShared {
  const generation = committed?.generation ?? 0n;
  const held = committed?.grid?.classes ?? [];
  const status = create(MemberStatusSchema, {
    storeState: StoreState.READY,
    identity: "u",
    incarnation: "i0",
    objectIds: "Folded",
    isGrid,
    generation,
    metaGeneration: generation,
    ...(committed && { committed }),
    classes: held.map(({ position, spec }) => ({ position, collection: spec?.collection ?? "" })),
    shards: held.map(({ spec }) => ({
      collection: spec?.collection ?? "",
      state: ShardState.READY,
    })),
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

function proposed(observed: ObservedShared): CollectionSpec | undefined {
  return planShared(observed, now).calls.find((call) => call.kind === "propose")?.spec;
}

/** The generation after one pass for each list of classes. */
function after(...passes: readonly (readonly ObservedClass[])[]): CollectionSpec | undefined {
  let committed: CollectionSpec | undefined;
  for (const classes of passes) {
    committed = proposed(gridOf(classes, committed)) ?? committed;
  }
  return committed;
}

function places(generation: CollectionSpec | undefined): string {
  const entries = (generation?.grid?.classes ?? []).map(
    ({ position, spec }) => `${position} ${spec?.collection}${spec?.resting ? " resting" : ""}`,
  );
  return entries.join(", ");
}

describe("the rendered children", () => {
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

it("a grid whose voter is lost dismisses a former voter with the whole generation", () => {
  const served = after([classOf("A")]) ?? create(CollectionSpecSchema);
  const committed = { ...served, metaVoters: [99n] };
  const grid = gridOf([classOf("A")], committed);
  const seen = grid.members.get(0);
  if (seen?.kind === "known") seen.status.meta = create(RaftStatusSchema);
  expect(planShared(grid, now).calls).toMatchObject([{ spec: committed, votersLost: true }]);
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
    [
      "does not serve deleted data while the successor is not accepted",
      [[gone], [unaccepted(successor)]],
      "0 shop.A resting",
    ],
    ["waits for the class's own checks", [[{ ...a, owner: undefined }, b]], "0 shop.B"],
    ["takes no class of another package", [[classOf("A", { collection: "bank.A" })]], ""],
  ])("%s", (_what, passes, want) => {
    expect(places(after(...passes))).toBe(want);
  });

  it("keeps the data of every class on stores that a user has adopted", () => {
    const observed = gridOf([successor], after([gone]));
    const metadata = { ...observed.collection.metadata, annotations: { [ADOPT_IDENTITY]: "true" } };
    const adopted = { ...observed, collection: { ...observed.collection, metadata } };
    expect(places(proposed(adopted))).toBe("0 shop.A");
  });

  it("stays within the size of a log entry, and refuses the class that does not fit", () => {
    const options = [{ name: "large", value: "x".repeat(300_000) }];
    const large = (name: string): ObservedClass => classOf(name, { options });
    const all = [large("A"), large("B"), large("C"), large("D"), classOf("E")];
    const small = ["A", "B", "C", "D", "E"].map((name) => classOf(name));
    for (const generation of [after(all), after(small, all)]) {
      if (generation === undefined) throw new Error("no generation was proposed");
      expect(toBinary(CollectionSpecSchema, generation).byteLength).toBeLessThan(2 ** 20);
      const refusals = all.map((one) => planShared(inGrid(one, generation), now).refusal?.path);
      expect(refusals).toEqual([undefined, undefined, "spec.grid", "spec.grid", undefined]);
    }
    expect(places(after(all))).toBe("0 shop.A, 1 shop.B, 2 shop.E");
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

  it("is not sent to an image that does not support grids", () => {
    const { calls, troubles } = planShared(gridOf([a], undefined, false), now);
    expect(calls).toEqual([]);
    expect(troubles).toMatchObject([{ message: "its image does not support grids" }]);
  });
});

describe("the claims of a grid with the policy Delete", () => {
  const [a, kept, b] = [classOf("A", DELETE), classOf("A"), classOf("B", DELETE)];

  function policyOf(observed: ObservedShared): string | undefined {
    const { collection } = observed;
    const spec = { ...collection.spec, ...DELETE };
    const planned = planShared({ ...observed, collection: { ...collection, spec } }, now);
    return planned.view.collection.spec.deletionPolicy;
  }

  it("are deleted with the grid if every class had the policy Delete", () => {
    expect(policyOf(gridOf([b], after([a, b], [b])))).toBe("Delete");
  });

  it("stay for a class that was given Retain while its spec was refused", () => {
    expect(policyOf(gridOf([b], after([a, b], [unaccepted(kept), b], [b])))).toBe("Retain");
  });

  it("stay for a class that was given Retain and removed while no member answered", () => {
    const committed = after([a, b]);
    const silent = (classes: readonly ObservedClass[]): ObservedShared => ({
      ...gridOf(classes),
      members: new Map(),
    });
    let status = {};
    const policies = [gridOf([a, b], committed), silent([kept, b]), silent([b])].map((seen) => {
      const observed = { ...seen, collection: { ...seen.collection, status } };
      status = computeSharedStatus(observed, planShared(observed, now)).fields;
      return policyOf(observed);
    });
    expect(policies).toEqual(["Delete", "Retain", "Retain"]);
    const running = gridOf([b], committed);
    const next = proposed({ ...running, collection: { ...running.collection, status } });
    expect(next?.grid?.classes.map((one) => one.deletedWithOwner)).toEqual([false, true]);
  });
});

describe("a class of a grid", () => {
  it("does not report its data as ready while it rests", () => {
    const a = classOf("A");
    const ready = [after([a]), after([a], [])].map((committed) => {
      const observed = inGrid(a, committed);
      const { conditions } = computeSharedStatus(observed, planShared(observed, now));
      return conditions.find(({ type }) => type === "DataReady")?.status;
    });
    expect(ready).toEqual(["True", "False"]);
  });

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

it("a class names its grid in a trouble that asks for an annotation, and in no other", () => {
  const self = classOf("A");
  const storeMessage = "an annotation is off";
  const troubleWith = (storeState: StoreState): string | undefined => {
    const status = create(MemberStatusSchema, { storeState, isGrid: true, storeMessage });
    const { classes: _classes, ...grid } = gridOf([]);
    const members = new Map([[0, { kind: "known" as const, status }]]);
    const observed = { ...inGrid(self), inGrid: { self, grid: { ...grid, members } } };
    return planShared(observed, now).troubles[0]?.message;
  };
  expect(troubleWith(StoreState.EMPTY)).toMatch(/; annotate OdgmCollection main$/);
  expect(troubleWith(StoreState.FOREIGN)).not.toMatch(/annotate OdgmCollection/);
});
