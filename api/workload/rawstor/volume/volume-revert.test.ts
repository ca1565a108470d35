// The decisions about a revert. The copying is in test/simulation/volume/snapshots.
import { expect, it } from "@jest/globals";

import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import { VOLUME_FEATURES } from "./volume-features.ts";
import { changeMap, type MapChange } from "./volume-map.ts";
import { isReleasing } from "./volume-release.ts";
import { mayStayMixed } from "./volume-revert.ts";
import { SNAPSHOTS_MAX } from "./volume-snapshots.ts";

const OLDER_FEATURES = VOLUME_FEATURES.filter((name) => name !== "revert");
const holder = "mds";
const old = { id: "s", name: "s", state: "Ready", epoch: 1 } as const;
const detached: RawstorMapSpec = {
  sizeBytes: 4096,
  policy: { copies: 2, minCopies: 1, failureDomain: "Host" },
  epoch: 1,
  copies: ["a", "b"].map((target) => ({ target, address: target, state: "Current" })),
  features: ["snapshots"],
  snapshots: [old],
};

function request(id: string, snapshotId = "s"): MapChange {
  return { kind: "request-revert", id, snapshotId, safety: { id: `before-${id}`, name: id } };
}

function after(from: RawstorMapSpec, ...changes: readonly MapChange[]): RawstorMapSpec {
  return changes.reduce((spec, change) => {
    const outcome = changeMap(spec, change);
    if (outcome.kind === "refused") throw new Error(outcome.message);
    return outcome.kind === "changed" ? outcome.spec : spec;
  }, from);
}

const user = { kind: "open", holder: "user", node: "n", features: VOLUME_FEATURES } as const;
const layer = { layer: "l", targets: ["a", "b"], sizeBytes: 4096, time: "" };
const preparing = after(detached, request("r1"), { ...user, holder, isBackground: true });
const copying = after(
  preparing,
  { kind: "take-snapshot", holder, id: "before-r1", ...layer },
  { kind: "renew", holder },
);
const reverted: MapChange = { kind: "reverted", holder, snapshotId: "s" };
const many = Array.from({ length: SNAPSHOTS_MAX - 1 }, (_, at) => {
  return { ...old, id: `s${at}`, name: `s${at}` };
});

it.each<[string, Partial<RawstorMapSpec>]>([
  ["in use on node n", { attachment: { node: "n", number: 1 } }],
  ["exported over NBD", { export: { account: "a/b" } }],
  ["no such snapshot", { snapshots: [] }],
  ["is not taken yet", { snapshots: [{ ...old, state: "Pending" }] }],
  ["is lost", { snapshots: [{ ...old, state: "Lost" }] }],
  ["is being deleted", { snapshots: [{ ...old, deleteWhenRead: true }] }],
  ["at most 64 snapshots", { snapshots: [old, ...many] }],
])("a refusal changes nothing else, and outlasts its cause: %s", (why, fields) => {
  const before = { ...detached, ...fields };
  const { reverts = { requests: [] }, ...rest } = after(before, request("r1"));
  expect(rest).toEqual(before);
  expect(reverts).toEqual({ requests: ["r1"], refusal: expect.stringContaining(why) });
  expect(changeMap({ ...detached, reverts }, request("r1"))).toEqual({ kind: "same" });
});

it("admits no user and no new snapshot until the end, and no older client afterwards", () => {
  const snapshot: MapChange = { kind: "request-snapshot", snapshot: { id: "t", name: "t" } };
  for (const spec of [preparing, copying]) {
    for (const change of [user, snapshot]) expect(() => after(spec, change)).toThrow("reverted");
  }
  expect(after(copying, reverted, user, snapshot).lease?.holder).toBe("user");
  expect(() => after(copying, reverted, { ...user, features: OLDER_FEATURES })).toThrow("upgrade");
});

it("does not take the snapshot that an older program has requested meanwhile", () => {
  const snapshots = [
    ...(copying.snapshots ?? []),
    { id: "t", name: "t", state: "Pending" } as const,
  ];
  const take: MapChange = { kind: "take-snapshot", holder, id: "t", ...layer, layer: "m" };
  expect(() => after({ ...copying, snapshots }, take)).toThrow("being reverted");
});

it("defers the deletion of both snapshots, unless the volume is deleted too", () => {
  const deletions = ["s", "before-r1"].map((id): MapChange => ({ kind: "delete-snapshot", id }));
  const spec = after(copying, ...deletions);
  expect(spec.snapshots).toMatchObject([{ state: "Ready" }, { state: "Ready" }]);
  const metadata = { deletionTimestamp: "now" };
  expect([copying, spec].map((one) => isReleasing({ metadata, spec: one }))).toEqual([false, true]);
  const { snapshots } = after(spec, reverted, ...deletions);
  expect(snapshots).toMatchObject([{ state: "Deleting" }, { state: "Deleting" }]);
});

it("a new request replaces the running one, and keeps its safety snapshot", () => {
  const spec = after(copying, request("r2", "before-r1"));
  expect(spec.snapshots).toEqual(copying.snapshots);
  expect(spec.reverts?.last).toMatchObject({ id: "r2", state: "Copying", safetyId: "before-r1" });
  expect(() => after(spec, reverted)).toThrow("has taken over");
});

it("an older client that finds a revert on the targets loses a restored map", () => {
  const older = { ...user, features: OLDER_FEATURES };
  const { reverts: _, ...known } = copying;
  const spec = after(detached, older, { kind: "correct", holder: "user", ...known });
  expect(spec.lease).toBeUndefined();
  expect(() => after(spec, older)).toThrow('the feature "revert"');
});

it.each([
  ["during", "Copying"],
  ["after", "Ended"],
])("promoting a copy that was left out %s a revert leaves that %s", (when, state) => {
  const out: MapChange = { kind: "leave-out", holder, target: "a" };
  const steps: readonly MapChange[] =
    when === "during" ? [out, reverted] : [reverted, { kind: "renew", holder }, out];
  const spec = after(copying, ...steps, { kind: "promote", target: "a" });
  expect(spec.reverts?.last?.state).toBe(state);
});

it.each([
  ["has stripes", { stripe: { index: 0, count: 2, chunkBytes: 4096, volumeId: "first" } }],
  ["has lost both snapshots", { snapshots: [] }],
])("a promotion does not repeat the revert of a volume that %s", (_name, change) => {
  const ended = after(copying, { kind: "leave-out", holder, target: "a" }, reverted);
  expect([ended, { ...ended, ...change }].map((one) => mayStayMixed(one, "a"))).toEqual([
    false,
    true,
  ]);
  const spec = after({ ...ended, ...change }, { kind: "promote", target: "a" });
  expect(spec.reverts?.last?.state).toBe("Ended");
});

it("a copy that was left out after the last revert is not mixed", () => {
  const out = { kind: "leave-out", holder, target: "a" } as const;
  const spec = after(copying, reverted, { kind: "renew", holder }, out);
  expect(mayStayMixed({ ...spec, snapshots: [] }, "a")).toBe(false);
});
