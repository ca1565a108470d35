// A wrong size or StorageClass is corrected as long as no data is at stake, and only then.
import { describe, expect, it } from "@jest/globals";

import type { Storage } from "#api/oaas/v1alpha1/index.ts";

import type { Observed, ObservedClaim, ObservedSet } from "./observed.ts";
import { planUnboundClaims, storageClassRefusal } from "./unbound-claims.ts";

const GOOD = { size: "1Gi", class: "fast" };
const [EARLY, MADE, LATE] = ["1", "2", "3"];
const unbound = { resourceVersion: "7", createdAt: EARLY };

interface State {
  readonly storage?: Storage;
  readonly set?: Partial<ObservedSet>;
  readonly claims?: readonly Partial<ObservedClaim>[];
  /** The ordinals with a recorded store. */
  readonly stores?: readonly number[];
}

function seen({ storage = GOOD, set, claims = [{ unbound }], stores = [] }: State): Observed {
  const members = new Map(stores.map((ordinal) => [ordinal, { kind: "intent" as const }]));
  const template = { claimSize: "1Gi", claimClass: "fast" };
  const pod = { ready: false, revision: "r", deleting: false };
  const claim = { size: "1Gi", storageClass: "fast", deleting: false };
  return {
    collection: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OdgmCollection",
      metadata: { name: "cart", namespace: "shop", uid: "c1" },
      spec: { collection: "shop.Cart", storage },
    },
    set: { uid: "s", createdAt: MADE, replicas: 1, updateRevision: "r", ...template, ...set },
    pods: claims.map((_, ordinal) => ({ ...pod, name: `p${ordinal}`, uid: "p", ordinal })),
    claims: claims.map((one, ordinal) => ({
      ...claim,
      name: `c${ordinal}`,
      uid: "c",
      ordinal,
      ...one,
    })),
    identity: { identity: "i", collection: "shop.Cart", members },
    members: new Map(),
    targets: new Map(),
  };
}

const LARGE = { unbound, size: "128Gi" };
const ANEW = [{ kind: "delete-set", uid: "s", keepsPods: false }];

it.each<[string, State, readonly object[]]>([
  ["nothing is wrong", {}, []],
  ["the class was wrong", { set: { claimClass: "fats" } }, ANEW],
  ["the class was removed", { storage: {} }, ANEW],
  ["the size was too large", { set: { claimSize: "128Gi" } }, ANEW],
  ["the size was too small", { set: { claimSize: "1Mi" } }, ANEW],
  [
    "admission has changed the template",
    { set: { claimClass: "set", asked: { size: "1Gi", storageClass: "fast" } }, claims: [] },
    [],
  ],
  ["a claim is bound", { set: { claimSize: "128Gi" }, claims: [{}] }, []],
  ["a store is recorded", { set: { claimSize: "128Gi" }, claims: [LARGE], stores: [0] }, []],
  [
    "one of two large claims waits",
    { set: { claimSize: "128Gi" }, claims: [{}, LARGE], stores: [0] },
    [{ kind: "delete-set", keepsPods: true }],
  ],
  ["a pod moves", { set: { claimSize: "128Gi", move: { spare: 1 } }, claims: [{}, LARGE] }, []],
  [
    "the StatefulSet was replaced",
    { claims: [{ size: "128Gi" }, LARGE] },
    [
      { kind: "delete-claim", name: "c1", resourceVersion: "7" },
      { kind: "restart-pod", name: "p1" },
    ],
  ],
  ["a claim waits for the volume of its store", { claims: [LARGE], stores: [0] }, []],
  [
    "admission has changed a new claim",
    { claims: [{ ...LARGE, unbound: { ...unbound, createdAt: LATE } }] },
    [],
  ],
])("the calls if %s", (_name, state, calls) => {
  expect(planUnboundClaims(seen(state))).toMatchObject([...calls]);
});

describe("another storage.class", () => {
  const storage = { class: "slow" };

  it.each<State>([{ claims: [{}] }, { claims: [], stores: [0] }])("is refused with %j", (state) => {
    expect(storageClassRefusal(seen({ ...state, storage }))).toMatchObject({
      path: "spec.storage.class",
      message: expect.stringContaining("StorageClass fast, and cannot move to slow: undo"),
    });
  });

  it.each<[string, State]>([
    ["before a claim is bound", {}],
    ["if the bound claims have it", { claims: [{ storageClass: "slow" }] }],
    ["beside retained claims", { set: { claimClass: "slow" }, claims: [{}], stores: [0] }],
  ])("is accepted %s", (_name, state) => {
    expect(storageClassRefusal(seen({ ...state, storage }))).toBeUndefined();
  });
});

describe("a waiting claim that a user has made stays", () => {
  it("if it has the default StorageClass", () => {
    const claims = [
      { storageClass: "standard" },
      { storageClass: "standard", unbound, hasDefaultClass: true as const },
    ];
    const set = { claimClass: undefined, asked: { size: "1Gi", storageClass: undefined } } as never;
    expect(planUnboundClaims(seen({ storage: {}, set, claims, stores: [0] }))).toEqual([]);
  });

  it("if neither it nor the template has a StorageClass", () => {
    const set = { claimClass: undefined } as never;
    const claims = [{ storageClass: "", unbound }];
    expect(planUnboundClaims(seen({ storage: { size: "1Gi" }, set, claims }))).toEqual([]);
  });

  it("if it is being filled from a snapshot", () => {
    const claims = [{ size: "5Gi", unbound, hasSource: true as const }];
    expect(planUnboundClaims(seen({ claims }))).toEqual([]);
  });
});

it("a waiting claim of an existing StorageClass is replaced once storage.class is removed", () => {
  const set = { claimClass: undefined } as never;
  const calls = planUnboundClaims(seen({ storage: { size: "1Gi" }, set }));
  expect(calls[0]).toMatchObject({ kind: "delete-claim", name: "c0" });
});
