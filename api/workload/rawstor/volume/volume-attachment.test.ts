import { expect, it } from "@jest/globals";

import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import { attachmentOf, type AttachRequest } from "./volume-attachment.ts";
import { changeMap, newMap, type MapChange } from "./volume-map.ts";

const made: RawstorMapSpec = {
  ...newMap({
    sizeBytes: 4096,
    policy: { copies: 2, minCopies: 1, failureDomain: "Host" },
    copies: ["x", "y"].map((target) => ({ target, address: `${target}:1` })),
  }),
  epoch: 1,
};

function after(spec: RawstorMapSpec, ...changes: readonly MapChange[]): RawstorMapSpec {
  return changes.reduce((map, change) => {
    const outcome = changeMap(map, change);
    if (outcome.kind === "refused") throw new Error(outcome.message);
    return outcome.kind === "same" ? map : outcome.spec;
  }, spec);
}

function answer(spec: RawstorMapSpec, change: MapChange): string {
  const outcome = changeMap(spec, change);
  return outcome.kind === "refused" ? outcome.reason : outcome.kind;
}

function open(holder: string, node: string, attach?: AttachRequest) {
  return { kind: "open", holder, node, ...(attach === undefined ? {} : { attach }) } as const;
}

const NEW = { kind: "new" } as const;
const ON_A = { node: "a", number: 2 };
const attached = after(made, open("h", "a", NEW));
const restarting = after(attached, { kind: "close", holder: "h" });
const detached = after(attached, { kind: "detach", ...ON_A });
const revoked = after(attached, { kind: "revoke", ...ON_A });
const olderDriver = after(made, open("h", "a"));
const EXPORT = { kind: "export", export: { account: "n/a" } } as const;
const exported = after(made, EXPORT);
const resume = open("next", "a", { kind: "resume", number: 2 });
const resumeOlder = open("next", "a", { kind: "resume" });
const visit: readonly MapChange[] = [open("i", "b", NEW), { kind: "detach", node: "b", number: 3 }];

it.each<[string, RawstorMapSpec, MapChange, string]>([
  ["another node", attached, open("i", "b", NEW), "Attached"],
  ["another node while the driver restarts", restarting, open("i", "b", NEW), "Attached"],
  ["an older driver on another node", restarting, open("i", "b"), "Attached"],
  ["another node than an older driver's", olderDriver, open("i", "b", NEW), "Attached"],
  ["a pod on the same node", attached, open("i", "a", { kind: "new", pod: "n/p" }), "Attached"],
  ["a node while an export has no pod", exported, open("i", "a", NEW), "Attached"],
  ["the next pod of an export", exported, open("i", "a", { kind: "new", pod: "n/p" }), "changed"],
  ["a node that an export waits for", after(attached, EXPORT), open("i", "a", NEW), "changed"],
  ["the same node after a reboot", attached, open("i", "a", NEW), "changed"],
  ["another node after a detach", detached, open("i", "b", NEW), "changed"],
  ["another node after a revocation", revoked, open("i", "b", NEW), "changed"],
  ["a restarted driver", restarting, resume, "changed"],
  ["a restarted driver after a revocation", revoked, resume, "Fenced"],
  [
    "a restarted driver after another node came and went",
    after(detached, ...visit),
    resume,
    "Fenced",
  ],
  [
    "a restarted driver after a promotion",
    after(attached, { kind: "promote", target: "x" }),
    resume,
    "Fenced",
  ],
  ["an upgraded driver", olderDriver, resumeOlder, "changed"],
  [
    "an upgraded driver after a revocation",
    after(olderDriver, { kind: "revoke", ...ON_A }),
    resumeOlder,
    "Fenced",
  ],
  ["an upgraded driver of another node", after(made, open("i", "b")), resumeOlder, "Fenced"],
  ["the revoked client", revoked, open("h", "a"), "Fenced"],
  ["a client whose call is late", detached, { ...open("i", "b", NEW), seenEpoch: 1 }, "Stale"],
  ["a client that repeats its call", attached, { ...open("h", "a", NEW), seenEpoch: 1 }, "same"],
])("a map answers %s", (_, spec, change, want) => {
  expect(answer(spec, change)).toBe(want);
});

it("an attachment keeps its number through a restart and a repair", () => {
  const repaired = after(restarting, { ...open("mds", "b"), isBackground: true });
  expect(after(repaired, resume)).toMatchObject({ epoch: 4, attachment: ON_A });
});

it("a revocation raises the epoch, ends the lease, and is fenced at its own epoch only", () => {
  expect(revoked).toEqual({ ...made, epoch: 3, revocation: { ...ON_A, holder: "h", epoch: 3 } });
  expect(answer(revoked, { kind: "fenced", epoch: 2 })).toBe("same");
  const fenced = after(revoked, open("i", "b", NEW), { kind: "fenced", epoch: 3 });
  expect(fenced.revocation?.fenced).toBe(true);
  expect(after(revoked, open("i", "a", NEW)).revocation).toBeUndefined();
  expect(answer(after(revoked, open("older", "a")), resumeOlder)).toBe("changed");
});

it.each(["detach", "revoke", "fail"] as const)("a late %s spares the next attachment", (kind) => {
  const again = after(attached, open("i", "a", NEW));
  expect(answer(again, { kind, ...ON_A, message: "late" })).toBe("same");
});

it("a failure stays until it is cleared or the volume is attached again", () => {
  const failed = after(attached, { kind: "fail", ...ON_A, message: "x".repeat(2000) });
  expect(attachmentOf(failed)?.failure).toHaveLength(1024);
  expect(after(failed, { kind: "fail", ...ON_A, message: "" })).toEqual(attached);
  expect(attachmentOf(after(failed, open("i", "a", NEW)))).toEqual({ node: "a", number: 3 });
});

it("a lease that an older mds gave to another node ends the attachment", () => {
  const taken = { ...attached, epoch: 3, lease: { holder: "i", node: "b", epoch: 3 } };
  expect(attachmentOf(taken)).toEqual({ node: "b", number: 3 });
  expect(answer(after(taken, { kind: "close", holder: "i" }), resume)).toBe("Fenced");
});

it("a restored map takes the attachment of the targets", () => {
  const newer = { kind: "restore", epoch: 9, sizeBytes: 4096, copies: made.copies } as const;
  const onB = { node: "b", number: 7 };
  expect(attachmentOf(after(attached, { ...newer, attachment: onB }))).toEqual(onB);
  expect(answer(after(attached, newer), resume)).toBe("Fenced");
});

it("a late `synced` does not count a copy that is being filled again", () => {
  const copy = { holder: "h", target: "y" };
  const round: readonly MapChange[] = [
    { kind: "leave-out", ...copy },
    { kind: "join", ...copy },
  ];
  const first = after(attached, ...round);
  const synced = { kind: "synced", ...copy, seenEpoch: first.epoch } as const;
  expect(answer(first, synced)).toBe("changed");
  expect(answer(after(first, synced), synced)).toBe("same");
  expect(answer(after(first, ...round), synced)).toBe("Stale");
});

it("a map from a backup takes no change of its copies from a client with a newer epoch", () => {
  const leaveOut = { kind: "leave-out", holder: "h", target: "y" } as const;
  expect(answer(attached, { ...leaveOut, seenEpoch: attached.epoch + 1 })).toBe("same");
  expect(answer(attached, { ...leaveOut, seenEpoch: attached.epoch })).toBe("changed");
});
