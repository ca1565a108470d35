import { expect, it } from "@jest/globals";

import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import { isStripeFenced, stripeChangeOf } from "./stripe-handover.ts";
import type { AttachRequest } from "./volume-attachment.ts";
import { VOLUME_FEATURES } from "./volume-features.ts";
import { changeMap, type MapChange } from "./volume-map.ts";

function stripe(index: number): RawstorMapSpec {
  return {
    sizeBytes: 4096,
    stripe: { volumeId: "v", index, count: 2, chunkBytes: 4096 },
    epoch: 1,
    policy: { copies: 1, minCopies: 1, failureDomain: "Host" },
    copies: [{ target: "t", address: "t:1", state: "Current" }],
  };
}

function after(spec: RawstorMapSpec, ...changes: (MapChange | undefined)[]): RawstorMapSpec {
  return changes.reduce((before, change) => {
    const outcome = change === undefined ? undefined : changeMap(before, change);
    if (outcome?.kind !== "changed") throw new Error(JSON.stringify({ change, outcome }));
    return outcome.spec;
  }, spec);
}

function open(node: string, attach: AttachRequest, holder = node): MapChange {
  return { kind: "open", holder, node, attach, features: VOLUME_FEATURES };
}

const follow = (node: string, number: number) => open(node, { kind: "follow", number });
const retake = open("a", { kind: "resume", number: 2 }, "again");
const fenced = { kind: "refused", reason: "Fenced" };
const attached = after(stripe(0), open("a", { kind: "new" }));
const revoked = after(attached, { kind: "revoke", node: "a", number: 2 });
const used = after(stripe(1), follow("a", 2));

it("a newer attachment takes a later stripe, and an older one cannot take it back", () => {
  const taken = after(used, follow("b", 4), { kind: "close", holder: "b" });
  expect(changeMap(taken, follow("a", 2))).toMatchObject(fenced);
  expect(changeMap(taken, retake)).toMatchObject(fenced);
  expect(changeMap(used, retake).kind).toBe("changed");
});

it.each([
  { name: "that the node has opened", later: used },
  { name: "that the node has not opened yet", later: stripe(1) },
])("a revocation reaches a stripe $name, and no retake undoes it", ({ later }) => {
  const next = after(later, stripeChangeOf(revoked, later));
  expect(next.epoch).toBe(later.epoch + 1);
  expect(next.lease).toBeUndefined();
  expect(stripeChangeOf(revoked, next)).toBeUndefined();
  expect(changeMap(next, retake)).toMatchObject(fenced);
  expect(changeMap(next, follow("a", 2))).toMatchObject(fenced);
  expect(isStripeFenced(revoked, next)).toBe(false);
  expect(isStripeFenced(revoked, after(next, { kind: "fenced", epoch: next.epoch }))).toBe(true);
});

it("a revocation that arrives after the successor leaves the successor its lease", () => {
  const first = after(revoked, open("b", { kind: "new" }));
  const later = after(used, follow("b", 4));
  const next = after(later, stripeChangeOf(first, later));
  expect(next).toEqual({ ...later, revocation: { node: "a", number: 2, epoch: later.epoch } });
  expect(stripeChangeOf(first, next)).toBeUndefined();
});

it("the fence of an earlier revocation, or a missing map, does not count", () => {
  const revocation = { node: "a", number: 1, epoch: 2, fenced: true };
  expect(isStripeFenced(revoked, { ...used, revocation })).toBe(false);
  expect(isStripeFenced(revoked, undefined)).toBe(false);
});

it("a detach ends the lease of a later stripe, but an outdated stripe 0 does not", () => {
  const detached = after(attached, { kind: "detach", node: "a", number: 2 });
  expect(stripeChangeOf(detached, used)).toEqual({ kind: "close", holder: "a" });
  expect(stripeChangeOf(attached, used)).toBeUndefined();
  expect(stripeChangeOf(stripe(0), used)).toBeUndefined();
});
