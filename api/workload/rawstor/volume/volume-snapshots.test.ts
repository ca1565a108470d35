import { expect, it } from "@jest/globals";

import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import { VOLUME_FEATURES } from "./volume-features.ts";
import { changeMap, newMap, type MapChange } from "./volume-map.ts";
import type { SnapshotRequest } from "./volume-snapshots.ts";
import { readyLayers, snapshotOf, SNAPSHOTS_MAX } from "./volume-snapshots.ts";

const holder = "h";
const OPEN = { kind: "open", holder, node: "n", features: VOLUME_FEATURES } as const;
const OLDER_OPEN = { kind: "open", holder: "old", node: "n" } as const;

function after(spec: RawstorMapSpec, ...changes: readonly MapChange[]): RawstorMapSpec {
  return changes.reduce((map, change) => {
    const outcome = changeMap(map, change);
    if (outcome.kind === "refused") throw new Error(outcome.message);
    return outcome.kind === "same" ? map : outcome.spec;
  }, spec);
}

const request = (id: string, more: Partial<SnapshotRequest> = {}): MapChange => ({
  kind: "request-snapshot",
  snapshot: { id, name: id, ...more },
});
const take = (id: string, targets = ["a", "b"]) =>
  ({
    kind: "take-snapshot",
    holder,
    id,
    layer: `l-${id}`,
    targets,
    sizeBytes: 4096,
    time: "t",
  }) as const;
const remove = (id: string): MapChange => ({ kind: "delete-snapshot", id });
const drop = (id: string): MapChange => ({ kind: "drop-snapshot", holder, id });
const statesOf = ({ snapshots = [] }: RawstorMapSpec) =>
  snapshots.map((one) => `${one.id} ${one.state}`);

const made = after(
  newMap({
    sizeBytes: 4096,
    policy: { copies: 2, minCopies: 1, failureDomain: "Host" },
    copies: ["a", "b"].map((target) => ({ target, address: target })),
  }),
  { kind: "made" },
);
const held = after(made, OPEN);
const pending = after(held, request("x"));
const ready = after(pending, take("x"));
const full = after(
  held,
  ...Array.from({ length: SNAPSHOTS_MAX }, (_, at) => request(`s${String(at)}`)),
);

it("lists snapshots in the order in which they were taken, each with a new epoch", () => {
  const spec = after(pending, request("y"), take("y"), take("x"));
  expect(readyLayers(spec)).toEqual(["l-y", "l-x"]);
  expect(spec.epoch).toBe(held.epoch + 2);
});

it.each<[string, RawstorMapSpec, MapChange]>([
  ["a request", ready, request("x")],
  ["a take whose answer was lost", ready, { ...take("x"), seenEpoch: pending.epoch }],
  ["the deletion of no snapshot", ready, remove("y")],
  ["a drop without a deletion", ready, drop("x")],
  ["a late failure", ready, { kind: "fail-snapshot", holder, id: "x", message: "m" }],
  ["a drop of another attempt", ready, { kind: "drop-snapshot", holder, id: "x", layer: "other" }],
])("nothing changes on %s", (_, spec, change) => {
  expect(changeMap(spec, change)).toEqual({ kind: "same" });
});

it.each<[string, RawstorMapSpec, MapChange, string]>([
  ["a malformed id", held, request("X"), "Invalid"],
  ["a long name", held, request("x", { name: "n".repeat(129) }), "Invalid"],
  ["a malformed namespace", held, request("x", { namespaces: ["a/b"] }), "Invalid"],
  ["a name that is taken", pending, request("y", { name: "x" }), "Exists"],
  ["an id that is taken", pending, request("x", { name: "y" }), "Exists"],
  ["one snapshot too many", full, request("x"), "TooMany"],
  ["a request during the deletion", after(ready, remove("x")), request("x"), "NoSnapshot"],
  ["a take after the deletion", after(pending, remove("x")), take("x"), "NoSnapshot"],
  ["a take that a current copy lacks", pending, take("x", ["a"]), "NoCopy"],
  ["a late take", pending, { ...take("x"), seenEpoch: pending.epoch - 1 }, "Stale"],
  ["a take by another client", pending, { ...take("x"), holder: "other" }, "Fenced"],
  ["a request under an older client", after(made, OLDER_OPEN), request("x"), "Unsupported"],
  [
    "an older client, also after the last snapshot",
    after(ready, remove("x"), drop("x")),
    OLDER_OPEN,
    "Unsupported",
  ],
  [
    "a feature that this release lacks",
    { ...made, features: ["later"] },
    { ...OPEN, features: ["later"] },
    "Unsupported",
  ],
])("refuses %s", (_, spec, change, reason) => {
  expect(changeMap(spec, change)).toMatchObject({ kind: "refused", reason });
});

it("refuses a copy as current that was checked before a snapshot became Ready", () => {
  const about = { holder, target: "b" };
  const syncing = after(pending, { kind: "leave-out", ...about }, { kind: "join", ...about });
  const synced = { kind: "synced", ...about, seenEpoch: syncing.epoch } as const;
  expect(changeMap(after(syncing, take("x", ["a"])), synced)).toMatchObject({ reason: "Stale" });
});

it("a repeated request grants more namespaces", () => {
  const spec = after(
    ready,
    request("x", { namespaces: ["a"] }),
    request("x", { namespaces: ["b"] }),
  );
  expect(snapshotOf(spec, "x")).toMatchObject({ state: "Ready", namespaces: ["a", "b"] });
});

it("the largest list of snapshots leaves room in the 64 KiB that a target stores", () => {
  let spec = held;
  const namespaces = Array.from({ length: 16 }, (_, at) => String(at).padEnd(63, "n"));
  for (let at = 0; at < SNAPSHOTS_MAX; at += 1) {
    const id = String(at).padEnd(63, "i");
    const outcome = changeMap(spec, request(id, { owner: '"'.repeat(400), namespaces }));
    if (outcome.kind === "changed") spec = after(outcome.spec, take(id));
  }
  expect(spec.snapshots?.length).toBeGreaterThan(8);
  expect(JSON.stringify(spec.snapshots).length).toBeLessThan(48 << 10);
});

it("a promotion loses only the snapshots that were taken without the copy", () => {
  const out = after(
    ready,
    { kind: "leave-out", holder, target: "b" },
    request("y"),
    take("y", ["a"]),
  );
  expect(statesOf(after(out, { kind: "promote", target: "b" }))).toEqual(["x Ready", "y Lost"]);
  const added = after(ready, { kind: "add", copy: { target: "c", address: "c" } });
  expect(statesOf(after(added, { kind: "promote", target: "c" }))).toEqual(["x Lost"]);
});

it("a correction takes the layers from the target, and keeps newer requests and deletions", () => {
  const backup = after(ready, request("y"), take("y"), request("z"));
  const newer = after(backup, remove("x"), drop("x"), take("z"));
  const restored = after(backup, remove("y"), request("new"));
  const corrected = after(restored, { kind: "correct", holder, ...newer });
  expect(statesOf(corrected)).toEqual(["y Deleting", "z Ready", "new Pending"]);
});

it("a correction from the record of an older client keeps the snapshots", () => {
  const { epoch, sizeBytes, copies } = ready;
  const corrected = after(ready, { kind: "correct", holder, epoch, sizeBytes, copies });
  expect(corrected.snapshots).toEqual(ready.snapshots);
});
