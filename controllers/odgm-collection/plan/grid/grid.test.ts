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
import { withStamps, type Stamp } from "#controllers/objects/index.ts";
import { expectGolden } from "#test/support/golden.ts";

import { renderShared } from "../../render.ts";
import { computeSharedStatus } from "../../status/grid.ts";
import type { ObservedCollection } from "../observed.ts";
import { planShared } from "./choose-plan.ts";
import type { ObservedClass, ObservedShared } from "./observed.ts";
import { classStamps } from "./stamps.ts";
import { gridSeen } from "./view.ts";

const now = new Date("2030-01-01T00:00:00Z");
const GRID = "shop._grid.main";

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

function stampOf({ collection, owner = "" }: ObservedClass): Stamp {
  return { class: collection.spec.collection, root: "root", uid: owner };
}

/** The grid with these stamps of classes on its record. */
function stamped(grid: ObservedShared, stamps: readonly Stamp[]): ObservedShared {
  const record = { metadata: withStamps({}, [{ class: GRID }, ...stamps]) };
  return { ...grid, stores: { record, set: undefined, claims: [], volumes: [], stamp: undefined } };
}

/** A grid of one member, which has committed and serves `committed`. Its record lists `classes`. */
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
  const grid: ObservedShared = {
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
  return stamped(grid, classes.map(stampOf));
}

function inGrid(self: ObservedClass, committed?: CollectionSpec): ObservedShared {
  const { classes: _classes, ...grid } = gridOf([self], committed);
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
  const [a, b] = [classOf("A"), classOf("B")];
  const metadata = { ...a.collection.metadata, uid: "another" };
  const successor = { ...a, owner: "another", collection: { ...a.collection, metadata } };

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
    ["returns it to a later object", [[a], [], [successor]], "0 shop.A"],
    ["does not drop a class that is merely not seen", [[a], []], "0 shop.A resting"],
    ["waits for the class's own checks", [[{ ...a, owner: undefined }, b]], "0 shop.B"],
    ["takes no class of another package", [[classOf("A", { collection: "bank.A" })]], ""],
  ])("%s", (_what, passes, want) => {
    expect(places(after(...passes))).toBe(want);
  });

  it.each<[string, readonly Stamp[], string]>([
    ["drops a marked class", [{ ...stampOf(a), isMarked: true }], ""],
    [
      "heeds no mark of another owner",
      [{ ...stampOf(b), class: "shop.A", isMarked: true }],
      "0 shop.A resting",
    ],
    ["serves no successor that its record does not list", [stampOf(a)], "0 shop.A resting"],
  ])("%s", (_what, stamps, want) => {
    expect(places(proposed(stamped(gridOf([successor], after([a])), stamps)))).toBe(want);
  });

  it("admits no class that its record does not list", () => {
    expect(places(proposed(stamped(gridOf([a, b]), [stampOf(b)])))).toBe("0 shop.B");
  });

  it("takes back the Delete that an older operator has copied", () => {
    const committed = after([a]);
    for (const entry of committed?.grid?.classes ?? []) entry.deletedWithOwner = true;
    const next = proposed(gridOf([], committed));
    expect(next?.grid?.classes).toMatchObject([{ deletedWithOwner: false }]);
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

describe("the stamps of a grid", () => {
  const [a, b] = [classOf("A"), classOf("B")];
  const marked: Stamp = { ...stampOf(a), isMarked: true };
  const present = (one: ObservedClass): ObservedClass => ({ ...one, stamp: stampOf(one) });
  const stampsFor = (grid: ObservedShared, classes: readonly ObservedClass[] = []) =>
    classStamps(gridSeen(grid), classes);
  const silent = (grid: ObservedShared): ObservedShared => ({ ...grid, members: new Map() });

  it("give a resting class without a stamp no root", () => {
    expect(stampsFor(gridOf([], after([a, b])), [present(b)])).toEqual([
      { class: "shop.A" },
      stampOf(b),
    ]);
  });

  it("keep a class that a lagging generation lacks", () => {
    expect(stampsFor(gridOf([a], after([])))).toEqual([stampOf(a)]);
  });

  it("are not begun while no member tells the classes", () => {
    const { stores: _none, ...unstamped } = silent(gridOf([], after([a])));
    expect(stampsFor(unstamped, [present(b)])).toBeUndefined();
  });

  it("gain a class that an older operator has admitted, even while no member answers", () => {
    const grid = silent(gridOf([a]));
    const classes = [
      { collection: "shop.B", position: 1, state: "Resting", deletionPolicy: "Retain" },
    ] as const;
    const collection = { ...grid.collection, status: { classes } };
    expect(stampsFor({ ...grid, collection })).toEqual([stampOf(a), { class: "shop.B" }]);
  });

  it("keep a mark until the entry is dropped, and only then list the successor", () => {
    const successor = present({ ...a, owner: "another" });
    const found = [silent(gridOf([])), gridOf([], after([a])), gridOf([], after([]))].map((grid) =>
      stampsFor(stamped(grid, [marked]), [successor]),
    );
    expect(found).toEqual([[marked], [marked], [stampOf(successor)]]);
  });

  it("give retained data to no class that is refused", () => {
    const refused = present(unaccepted({ ...a, owner: "another" }));
    expect(stampsFor(gridOf([a], after([a])), [refused])).toEqual([stampOf(a)]);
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
