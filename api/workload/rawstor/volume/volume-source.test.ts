// The readers of a snapshot in every order with its deletion, and the steps of filling a clone.
import { expect, it } from "@jest/globals";

import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import { changeMap, type MapChange } from "./volume-map.ts";
import { isReleasing } from "./volume-release.ts";
import { READERS_MAX } from "./volume-source.ts";

const plain: RawstorMapSpec = {
  sizeBytes: 4096,
  policy: { copies: 1, minCopies: 1, failureDomain: "Host" },
  epoch: 1,
  copies: [{ target: "a", address: "a:1", state: "Current" }],
};
const ready: RawstorMapSpec = { ...plain, snapshots: [{ id: "s", name: "s", state: "Ready" }] };
const clone: RawstorMapSpec = { ...plain, source: { volumeId: "v", snapshotId: "s" } };

const add = (reader: string): MapChange => ({ kind: "add-reader", id: "s", reader });
const remove = (reader: string): MapChange => ({ kind: "remove-reader", id: "s", reader });
const temporary: MapChange = { kind: "add-reader", id: "s", reader: "x", temporaryFor: "x" };
const deletion: MapChange = { kind: "delete-snapshot", id: "s" };
const fills = (holder: string): MapChange => ({
  kind: "open",
  holder,
  node: "n",
  isBackground: true,
});

/** The map after all changes, or the reason of the first refusal. */
function after(from: RawstorMapSpec, changes: readonly MapChange[]): RawstorMapSpec | string {
  let spec = from;
  for (const change of changes) {
    const outcome = changeMap(spec, change);
    if (outcome.kind === "refused") return outcome.reason;
    if (outcome.kind === "changed") spec = outcome.spec;
  }
  return spec;
}

const crowd = Array.from({ length: READERS_MAX + 1 }, (_, at) => add(`r${at}`));

it.each<[string, RawstorMapSpec, readonly MapChange[], string]>([
  ["a reader is listed once", ready, [add("x"), add("x")], "Ready x"],
  ["a snapshot outlives its readers", ready, [add("x"), remove("x")], "Ready"],
  ["a reader defers the deletion", ready, [add("x"), deletion], "Ready x"],
  ["so does the next", ready, [add("x"), add("y"), deletion, remove("x"), remove("x")], "Ready y"],
  ["the last reader begins it", ready, [add("x"), deletion, remove("x")], "Deleting"],
  ["a reader after the deletion is refused", ready, [deletion, add("x")], "NoSnapshot"],
  ["a reader of no snapshot is refused", plain, [add("x")], "NoSnapshot"],
  ["the readers are limited", ready, crowd, "TooMany"],
  ["a temporary snapshot is requested once", plain, [temporary, temporary], "Pending x"],
  ["it goes with its reader", plain, [temporary, remove("x")], "Deleting"],
  ["an incomplete clone has none", clone, [temporary], "NotMade"],
])("%s", (_name, from, changes, want) => {
  const result = after(from, changes);
  const { state, readers = [] } =
    (typeof result === "string" ? undefined : result.snapshots?.[0]) ?? {};
  expect(state === undefined ? result : [state, ...readers].join(" ")).toBe(want);
});

it("only the holder of the lease fills a clone, and users open it only afterwards", () => {
  const user: MapChange = { kind: "open", holder: "u", node: "n" };
  const progress: MapChange = { kind: "fill", holder: "a", filledBytes: 1, totalBytes: 2 };
  const filled: MapChange = { kind: "filled", holder: "a" };
  expect(after(clone, [fills("a"), progress])).toMatchObject({ source: { filledBytes: 1 } });
  expect(after(clone, [fills("a"), progress, user])).toBe("NotMade");
  expect(after(clone, [fills("a"), fills("b"), progress])).toBe("Fenced");
  expect(after(clone, [fills("a"), fills("b"), filled])).toBe("Fenced");
  const done: MapChange = { kind: "filled", holder: "b" };
  expect(after(clone, [fills("a"), fills("b"), done, progress])).toBe("Fenced");
  expect(after(clone, [fills("a"), filled, progress, user])).toMatchObject({
    lease: { holder: "u" },
  });
});

it("a restored map takes from the targets that the clone is complete, and its key", () => {
  const encryption = { cipher: "Aes256Xts", wrappedKey: "k" } as const;
  const restore = { kind: "restore", epoch: 5, sizeBytes: 4096, copies: plain.copies } as const;
  const before = { ...clone, encryption: { cipher: encryption.cipher } };
  expect(after(before, [{ ...restore, encryption }])).toEqual({ ...plain, epoch: 6, encryption });
  const source = { volumeId: "v", snapshotId: "s" };
  expect(after(clone, [{ ...restore, source }])).toEqual({ ...clone, epoch: 6 });
});

it("a deleted volume is released only without snapshots", () => {
  const metadata = { deletionTimestamp: "2030-01-01T00:00:00Z" };
  expect(isReleasing({ metadata: {}, spec: plain })).toBe(false);
  expect(isReleasing({ metadata, spec: ready })).toBe(false);
  expect(isReleasing({ metadata, spec: plain })).toBe(true);
  const deleting = [{ id: "d", name: "d", state: "Deleting" }] as const;
  expect(isReleasing({ metadata, spec: { snapshots: deleting } })).toBe(true);
  const mixed = [...deleting, ...(ready.snapshots ?? [])];
  expect(isReleasing({ metadata, spec: { snapshots: mixed } })).toBe(false);
});
