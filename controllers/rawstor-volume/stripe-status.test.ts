// The plan and the status of a volume of 8Mi in three stripes, given what was observed.
import { expect, it } from "@jest/globals";

import type { RawstorMapSpec, RawstorVolumeSpec } from "#api/rawstor/v1alpha1/index.ts";
import { stripeIdOf } from "#api/workload/rawstor/volume/volume-stripes.ts";

import type { Place } from "./plan/placement.ts";
import type { Observed, ObservedMap } from "./plan/plan.ts";
import { planVolume } from "./plan/stripes.ts";
import { computeVolumeStatus } from "./stripe-status.ts";

const MIB = 2 ** 20;
const owner = { namespace: "shop", name: "v", uid: "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8" };
const policy = { chunkSize: "1Mi", distribution: { targets: 3 } } as const;

function placeOf(target: string, more: Partial<Place> = {}): Place {
  const where = { address: "t:1", labels: {}, host: target, rack: undefined, zone: undefined };
  return { target, ...where, weight: 100, totalBytes: 99 * MIB, freeBytes: 99 * MIB, ...more };
}

const places = ["a0", "b0", "a1", "b1", "a2", "b2"].map((name) => placeOf(name));

function stripe(index: number, more: Partial<RawstorMapSpec> = {}): ObservedMap {
  const spec: RawstorMapSpec = {
    sizeBytes: (index === 2 ? 2 : 3) * MIB,
    stripe: { volumeId: owner.uid, index, count: 3, chunkBytes: MIB },
    epoch: 1,
    policy: { copies: 2, minCopies: 1, failureDomain: "Host" },
    copies: ["a", "b"].map((side) => ({ target: side + index, address: "t:1", state: "Current" })),
    volume: owner,
    ...more,
  };
  return { spec, isGoing: false };
}

function judge(seen: Partial<Observed>, spec: Partial<RawstorVolumeSpec> = {}, status = {}) {
  const head = { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorVolume" } as const;
  const volume = { ...head, metadata: owner, spec: { size: "8Mi", policy, ...spec }, status };
  const observed = { volume, places, ...seen };
  const plan = planVolume(observed, new Date(10_000), { replaceAfterMs: 5_000 });
  const { fields, conditions } = computeVolumeStatus(observed, plan);
  const said = Object.fromEntries(
    conditions.map((one) => [one.type, `${one.status} ${one.reason} ${one.message}`]),
  );
  return { plan, fields, said };
}

it("stripe 0 is created alone, and the others only from its map", () => {
  expect(judge({}).plan.calls).toMatchObject([{ id: owner.uid, spec: { sizeBytes: 3 * MIB } }]);
  const map = stripe(0, { epoch: 0 });
  const { plan, said, fields } = judge({ map, laterStripes: [stripe(1), undefined] });
  expect(plan.calls).toMatchObject([{ kind: "create-map", id: stripeIdOf(owner.uid, 2) }]);
  expect(JSON.stringify(plan.calls)).toMatch(/"a2".*"b2"|"b2".*"a2"/);
  expect(said["Allocated"]).toMatch(/^False Pending stripe 2/);
  expect(fields.sizeBytes).toBeUndefined();
});

it.each([
  { why: "a client has opened it", epoch: 2, status: {} },
  { why: "it was allocated", epoch: 1, status: { volumeId: owner.uid, sizeBytes: 8 * MIB } },
])("a missing stripe is not replaced by an empty one if $why", ({ epoch, status }) => {
  const seen = { map: stripe(0, { epoch }), laterStripes: [undefined, stripe(2)] };
  const { plan, said, fields } = judge(seen, {}, status);
  expect(plan.calls).toEqual([]);
  for (const type of ["Ready", "Allocated", "Redundant"]) {
    expect(said[type]).toMatch(/^False Lost stripe 1: its map was deleted/);
  }
  expect(fields.sizeBytes).toBe(status.sizeBytes);
});

it("stripes that lose a target take different replacements, and their chunks are counted", () => {
  const isLost = ({ target }: Place): boolean => target === "a0" || target === "a2";
  const down = { downSinceMs: 0, closed: "is not ready" };
  const now = [...places.map((one) => (isLost(one) ? { ...one, ...down } : one))];
  const { plan, said, fields } = judge({
    map: stripe(0),
    laterStripes: [stripe(1), stripe(2)],
    places: [...now, placeOf("x"), placeOf("y")],
  });
  expect(
    JSON.stringify(plan.calls)
      .match(/(?<="target":")\w+/g)
      ?.sort(),
  ).toEqual(["x", "y"]);
  expect(said["Ready"]).toMatch(/^True/);
  expect(said["Redundant"]).toMatch(/^False Degraded stripe 0 \(and 1 more of 3\): 1 of 2/);
  expect(fields).toMatchObject({ size: "8Mi", redundancy: { whole: 3, degraded: 5, lost: 0 } });
});

it("a damaged block or a full disk of a later stripe shows on the volume", () => {
  const damage = [{ id: stripeIdOf(owner.uid, 1), blocks: 2, since: "2030-01-01T00:00:00Z" }];
  const now = [placeOf("a1", { damage }), placeOf("b2", { isFull: true }), ...places];
  const { said } = judge({ map: stripe(0), laterStripes: [stripe(1), stripe(2)], places: now });
  expect(said["Redundant"]).toBe("False Degraded stripe 1: damaged blocks: 2 on a1");
  expect(said["DiskFull"]).toMatch(/^True StorageFull stripe 2: the disk of OstTarget b2/);
});

it("the damage of a stripe is named by its offsets in the volume", () => {
  const MIB = 1 << 20;
  const ranges = [{ offset: MIB - 4096, lengthBytes: 8192 }];
  const damage = [
    { id: stripeIdOf(owner.uid, 1), blocks: 2, since: "2030-01-01T00:00:00Z", ranges },
  ];
  const now = [placeOf("a1", { damage }), ...places];
  const { said } = judge({ map: stripe(0), laterStripes: [stripe(1), stripe(2)], places: now });
  const bytes = `${2 * MIB - 4096}-${2 * MIB - 1}, ${4 * MIB}-${4 * MIB + 4095}`;
  expect(said["Redundant"]).toBe(
    `False Degraded stripe 1: damaged blocks: 2 on a1 (bytes ${bytes})`,
  );
});

it.each([
  [{ distribution: { targets: 2 } }, "spec.policy.distribution.targets", /chunkSize/],
  [{ ...policy, distribution: { targets: 33 } }, "spec.policy.distribution.targets", /at most 32/],
  [{ chunkSize: "4Mi" }, "spec.policy.chunkSize", /has chunks of 1Mi/],
] as const)("the policy %j is refused", (wrong, path, message) => {
  const { plan } = judge(
    { map: stripe(0), laterStripes: [stripe(1), stripe(2)] },
    { policy: wrong },
  );
  expect(plan).toMatchObject({
    calls: [],
    refusal: { path, message: expect.stringMatching(message) },
  });
});

it("a copy that may be half reverted is promoted only with a second annotation", () => {
  const last = { id: "r", state: "Ended", snapshotId: "s", safetyId: "t" } as const;
  const reverts = { requests: ["r"], last: { ...last, beganEpoch: 1, endedEpoch: 1 } };
  const copies = [
    { target: "gone", address: "t:1", state: "Current" },
    { target: "b1", address: "t:1", state: "Out", currentUntilEpoch: 1 },
  ] as const;
  const seen = { map: stripe(0, { reverts }), laterStripes: [stripe(1, { copies }), stripe(2)] };
  const judgeWith = (annotations: Readonly<Record<string, string>>) => {
    const head = { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorVolume" } as const;
    const metadata = { ...owner, annotations };
    return judge({ ...seen, volume: { ...head, metadata, spec: { size: "8Mi", policy } } });
  };
  const asked = judgeWith({ "rawstor.io/promote-copy": "b1" });
  expect(JSON.stringify(asked.plan.calls)).not.toContain("promote");
  expect(asked.said["Ready"]).toContain("rawstor.io/accept-mixed-copy=b1 promotes it anyway");
  const accepted = judgeWith({
    "rawstor.io/promote-copy": "b1",
    "rawstor.io/accept-mixed-copy": "b1",
  });
  expect(accepted.plan.calls).toMatchObject([{ change: { kind: "promote", target: "b1" } }]);
});
