// Claims grow with spec.storage.size: the expansion is requested once, reported until it is
// complete, and refused if it is impossible.
import { describe, expect, it } from "@jest/globals";

import type { IdentityRecord, Observed, ObservedClaim } from "./observed.ts";
import { growthProgress, oversizeWarning, planGrowth, sizeRefusal } from "./storage.ts";

const claim: ObservedClaim = {
  name: "data-cart-0",
  uid: "u0",
  ordinal: 0,
  size: "1Gi",
  capacity: "1Gi",
  storageClass: "fast",
  expandable: true,
  deleting: false,
  volume: { name: "pv-0", reclaimPolicy: "Delete" },
};
const record: IdentityRecord = { identity: "i", collection: "shop.Cart", members: new Map() };

function wants(size: string, ...claims: readonly Partial<ObservedClaim>[]): Observed {
  return {
    collection: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OdgmCollection",
      metadata: { name: "cart", namespace: "shop", uid: "c1" },
      spec: { collection: "shop.Cart", storage: { size } },
    },
    pods: [],
    claims: claims.map((changed) => ({ ...claim, ...changed })),
    members: new Map(),
    targets: new Map(),
  };
}

describe("a larger storage.size", () => {
  it("is requested for every smaller claim, regardless of its unit", () => {
    const seen = wants("2048Mi", {}, { name: "data-cart-1", uid: "u1", size: "2Gi" });
    expect(sizeRefusal(seen)).toBeUndefined();
    expect(planGrowth(seen, record)).toEqual([
      { kind: "grow-claim", name: "data-cart-0", uid: "u0", size: "2Gi" },
    ]);
  });

  it("is reported as in progress until the claim has it, with the driver's message", () => {
    const asked = { size: "2Gi", resizing: "waits for the pod to start again" };
    const seen = wants("2Gi", asked, { ...asked, name: "data-cart-1" });
    expect(planGrowth(seen, record)).toEqual([]);
    expect(growthProgress(seen, record)?.message).toBe(
      "claim data-cart-0 and 1 more has 1Gi of 2Gi: waits for the pod to start again",
    );
    expect(growthProgress(wants("2Gi", { size: "2Gi", capacity: "3Gi" }), record)).toBeUndefined();
  });

  it("skips claims that are unbound, terminating or evacuated", () => {
    const { volume: _volume, ...unbound } = claim;
    const evacuated = new Map([[1, { kind: "evacuated" as const }]]);
    const seen = {
      ...wants("2Gi", { deleting: true }, { ordinal: 1, name: "data-cart-1" }),
    };
    expect(planGrowth(seen, { ...record, members: evacuated })).toEqual([]);
    expect(planGrowth({ ...seen, claims: [unbound] }, record)).toEqual([]);
  });

  it("is refused, with the remedy, if the StorageClass does not allow expansion", () => {
    expect(sizeRefusal(wants("2Gi", { expandable: false }))).toEqual({
      reason: "Unsupported",
      path: "spec.storage.size",
      message:
        "claim data-cart-0 has 1Gi and cannot grow: StorageClass fast does not set " +
        "allowVolumeExpansion: true; set it there, or 1Gi here",
    });
    const { storageClass: _name, ...classless } = { ...claim, expandable: false };
    const seen = { ...wants("2Gi"), claims: [classless] };
    expect(sizeRefusal(seen)?.message).toMatch(/cannot grow: it has no StorageClass; set 1Gi$/);
  });

  it("needs no expansion if the volume has it, or if the claim is not bound", () => {
    const unbound = { resourceVersion: "1", createdAt: "" };
    for (const state of [{ capacity: "2Gi" }, { unbound }]) {
      const seen = wants("2Gi", { ...state, expandable: false });
      expect(sizeRefusal(seen)).toBeUndefined();
      expect(planGrowth(seen, record)).toEqual([]);
    }
  });
});

describe("a smaller storage.size", () => {
  it("keeps a larger claim, with a warning", () => {
    const seen = wants("1Gi", { size: "5Gi", capacity: "5Gi" });
    expect(sizeRefusal(seen)).toBeUndefined();
    expect(planGrowth(seen, record)).toEqual([]);
    expect(oversizeWarning(seen, record)).toBe(
      "claim data-cart-0 keeps 5Gi instead of 1Gi, because claims cannot shrink",
    );
    expect(oversizeWarning(wants("1Gi", { capacity: "2Gi" }), record)).toBeUndefined();
  });

  it.each([
    ["2Gi", "2Gi"],
    ["1Gi", "1025Mi"],
  ])("of %s lowers a pending request once, to %s", (wanted, size) => {
    const pending = (request: string) => wants(wanted, { size: request });
    expect(planGrowth(pending("128Gi"), record)).toMatchObject([{ kind: "grow-claim", size }]);
    expect(planGrowth(pending(size), record)).toEqual([]);
  });

  it("warns of a pending request until it is lowered", () => {
    const seen = wants("1Gi", { size: "128Gi" });
    expect(growthProgress(seen, record)).toBeUndefined();
    expect(oversizeWarning(seen, record)).toContain("has 1Gi and still requests 128Gi");
  });
});
