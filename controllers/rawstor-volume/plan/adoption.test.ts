import { expect, it } from "@jest/globals";

import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";

import { plan, type ObservedVolume } from "./plan.ts";

const ID = "0190aaaa-bbbb-7ccc-8ddd-000000000001";
const policy = { copies: 1, minCopies: 1, failureDomain: "Host" } as const;
const spec = newMap({ sizeBytes: 1 << 20, policy, copies: [{ target: "a", address: "a:1" }] });
const ADOPTER: ObservedVolume = {
  apiVersion: "rawstor.io/v1alpha1",
  kind: "RawstorVolume",
  metadata: { name: "v", namespace: "shop", uid: "another" },
  spec: { size: "1Mi", volumeId: ID, policy: { redundancy: { copies: 1 } } },
};

function planWith(requireAdoptableBy: boolean, adoptableBy?: string, volume = ADOPTER) {
  const map = { spec, isGoing: false, ...(adoptableBy === undefined ? {} : { adoptableBy }) };
  const defaults = { replaceAfterMs: 300_000, requireAdoptableBy };
  return plan({ volume, map, places: [] }, new Date(0), defaults);
}

const OWNS = expect.objectContaining({ change: expect.objectContaining({ kind: "own" }) });

it("a map that names no namespace is adopted unless --require-adoptable-by is set", () => {
  expect(planWith(false).calls).toContainEqual(OWNS);
  const { calls, refusal } = planWith(true);
  expect(calls).toEqual([]);
  expect(refusal?.path).toBe("spec.volumeId");
  expect(refusal?.message).toContain(`rmap ${ID} rawstor.io/adoptable-by=shop`);
});

it.each([false, true])("only the named namespace adopts a map; required: %p", (isRequired) => {
  expect(planWith(isRequired, "shop").calls).toContainEqual(OWNS);
  expect(planWith(isRequired, "bank").refusal?.message).toContain("another namespace");
});

it("a volume takes back its own reconstructed map without the annotation", () => {
  const { volumeId: _, ...own } = ADOPTER.spec;
  const volume = { ...ADOPTER, metadata: { ...ADOPTER.metadata, uid: ID }, spec: own };
  expect(planWith(true, undefined, volume).calls).toContainEqual(OWNS);
});
