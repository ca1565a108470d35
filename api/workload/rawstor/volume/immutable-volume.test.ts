import { expect, it } from "@jest/globals";

import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import { isSealed } from "./immutable-volume.ts";
import { attachmentOf } from "./volume-attachment.ts";
import { VOLUME_FEATURES } from "./volume-features.ts";
import { changeMap, newMap, type MapChange } from "./volume-map.ts";

const OPEN = { kind: "open", holder: "w", node: "n", features: VOLUME_FEATURES } as const;
const SECOND = { ...OPEN, holder: "second" };
const mutable: RawstorMapSpec = {
  ...newMap({
    sizeBytes: 4096,
    policy: { copies: 2, minCopies: 1, failureDomain: "Host" },
    copies: ["a", "b"].map((target) => ({ target, address: `${target}:1` })),
  }),
  epoch: 1,
};
const made: RawstorMapSpec = { ...mutable, features: ["immutable"] };

function after(spec: RawstorMapSpec, change: MapChange): RawstorMapSpec {
  const outcome = changeMap(spec, change);
  if (outcome.kind !== "changed") throw new Error(JSON.stringify(outcome));
  return outcome.spec;
}

const written = after(made, OPEN);

it.each<MapChange>([
  { kind: "seal" },
  { kind: "close", holder: "w" },
  { kind: "promote", target: "a" },
])("$kind ends the writer's lease, and only repairs follow", (change) => {
  const sealed = after(written, change);
  expect([isSealed(written), isSealed(sealed), sealed.lease]).toEqual([false, true, undefined]);
  for (const open of [OPEN, SECOND]) {
    expect(changeMap(sealed, open)).toMatchObject({ reason: "Fenced" });
  }
  const repaired = after(sealed, { ...SECOND, isBackground: true });
  expect(changeMap(repaired, { kind: "seal" })).toEqual({ kind: "same" });
});

it("a repair before the first writer does not seal, and a writer is no attachment", () => {
  const repaired = after(made, { ...SECOND, isBackground: true });
  const closed = after(repaired, { kind: "close", holder: "second" });
  expect(attachmentOf(after(closed, OPEN))).toBeUndefined();
});

it.each<[string, RawstorMapSpec, MapChange, string]>([
  ["a second writer", written, SECOND, "InUse"],
  ["a mount", made, { ...OPEN, attach: { kind: "new" } }, "Unsupported"],
  ["an older client", made, { ...OPEN, features: ["snapshots"] }, "Unsupported"],
  ["a snapshot", made, { kind: "request-snapshot", snapshot: { id: "s", name: "s" } }, "Invalid"],
  ["the seal of a mutable volume", mutable, { kind: "seal" }, "Unsupported"],
])("%s is refused", (_, spec, change, reason) => {
  expect(changeMap(spec, change)).toMatchObject({ kind: "refused", reason });
});

it("a map from a backup gets the seal that the targets have stored", () => {
  const features = ["immutable", "sealed"];
  expect(isSealed(after(made, { ...made, kind: "restore", epoch: 9, features }))).toBe(true);
});
