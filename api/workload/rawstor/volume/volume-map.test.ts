import { describe, expect, it } from "@jest/globals";

import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";

import { changeMap, newMap, type MapChange } from "./volume-map.ts";

const place = (target: string) => ({ target, address: `${target}:7777` });

const made = newMap({
  sizeBytes: 100,
  policy: { copies: 2, minCopies: 1, failureDomain: "Host" },
  copies: [place("a"), place("b")],
  volume: { namespace: "n", name: "v", uid: "u" },
});

/** Applies these changes to the map; returns the reason if one is refused. */
function after(
  changes: readonly MapChange[],
  from: RawstorMapSpec = made,
): RawstorMapSpec | string {
  let spec = from;
  for (const change of changes) {
    const outcome = changeMap(spec, change);
    if (outcome.kind === "refused") return outcome.reason;
    if (outcome.kind === "changed") spec = outcome.spec;
  }
  return spec;
}

/** Summarizes a map as its epoch and copies, such as `3 a:Current b:Out`. */
function summary(result: RawstorMapSpec | string): string {
  if (typeof result === "string") return result;
  const copies = result.copies.map(({ target, state }) => `${target}:${state}`);
  return [String(result.epoch), ...copies].join(" ");
}

const open: MapChange = { kind: "open", holder: "h", node: "n1" };
const start = [{ kind: "made" }, open] as const;
const out = (target: string, holder = "h"): MapChange => ({ kind: "leave-out", holder, target });
const join: MapChange = { kind: "join", holder: "h", target: "b" };
const synced: MapChange = { kind: "synced", holder: "h", target: "b" };

describe("a map", () => {
  it.each<readonly [string, readonly MapChange[], string]>([
    ["is of epoch 0 until its objects exist", [], "0 a:Current b:Current"],
    ["takes no client before", [open], "NotMade"],
    ["begins an epoch with each client", start, "2 a:Current b:Current"],
    ["begins one when a copy is left out", [...start, out("b")], "3 a:Current b:Out"],
    ["knows that it was left out already", [...start, out("b"), out("b")], "3 a:Current b:Out"],
    ["keeps its last current copy", [...start, out("b"), out("a")], "LastCopy"],
    ["takes a copy back step by step", [...start, out("b"), join], "4 a:Current b:Syncing"],
    ["and counts it when it is whole", [...start, out("b"), join, synced], "5 a:Current b:Current"],
    ["does not count a copy that was never filled", [...start, out("b"), synced], "NoCopy"],
    ["does not lean on a copy that is filled", [...start, out("b"), join, out("a")], "LastCopy"],
    [
      "refuses a client that lost the lease",
      [...start, { ...open, holder: "i" }, out("b")],
      "Fenced",
    ],
    [
      "refuses one that gave it back",
      [...start, { kind: "close", holder: "h" }, out("b")],
      "Fenced",
    ],
    [
      "lets nothing repair in the background while it is used",
      [...start, { ...open, holder: "w", isBackground: true }],
      "InUse",
    ],
    [
      "but lets a client take over from a repair",
      [{ kind: "made" }, { ...open, holder: "w", isBackground: true }, open],
      "3 a:Current b:Current",
    ],
    [
      "lets a copy go only when it is out and shall go",
      [...start, out("b"), { kind: "forget", target: "b" }],
      "NoCopy",
    ],
    [
      "accepts a repeated leave-out of a copy that it has forgotten",
      [
        ...start,
        { kind: "retire", target: "b" },
        out("b"),
        { kind: "forget", target: "b" },
        out("b"),
      ],
      "3 a:Current",
    ],
    [
      "forgets it then",
      [...start, { kind: "retire", target: "b" }, out("b"), { kind: "forget", target: "b" }],
      "3 a:Current",
    ],
    [
      "adds a copy that has nothing yet",
      [...start, { kind: "add", copy: place("c") }],
      "2 a:Current b:Current c:Out",
    ],
    ["moves freely only while it is empty", [...start, { kind: "place", copies: [] }], "Made"],
    [
      "counts a stale copy only when told to, and fences its client",
      [...start, out("b"), { kind: "promote", target: "b" }, out("a")],
      "Fenced",
    ],
  ])("%s", (_name, changes, want) => {
    expect(summary(after(changes))).toBe(want);
  });

  it("grows in two steps, and never shrinks once it is made", () => {
    const grow: MapChange = { kind: "grow", toBytes: 200 };
    expect(after([grow])).toMatchObject({ sizeBytes: 200 });
    const wanted = after([...start, grow]);
    expect(wanted).toMatchObject({ sizeBytes: 100, growToBytes: 200 });
    const grown = after([...start, grow, { kind: "grown", holder: "h", sizeBytes: 200 }]);
    expect(grown).toMatchObject({ sizeBytes: 200 });
    expect(grown).not.toHaveProperty("growToBytes");
    expect(after([{ kind: "made" }, { kind: "grow", toBytes: 99 }])).toBe("Smaller");
    expect(after([{ kind: "grow", toBytes: 99 }])).toMatchObject({ epoch: 0, sizeBytes: 99 });
  });

  it("records a new size in a new epoch, once", () => {
    const wanted: MapChange[] = [...start, { kind: "grow", toBytes: 300 }];
    const grown: MapChange = { kind: "grown", holder: "h", sizeBytes: 200 };
    const { epoch } = after(wanted) as RawstorMapSpec;
    const expected = { sizeBytes: 200, growToBytes: 300, epoch: epoch + 1 };
    expect(after([...wanted, grown])).toMatchObject(expected);
    expect(after([...wanted, grown, grown])).toMatchObject(expected);
  });

  it("ends a growth that the targets have finished since the backup", () => {
    const wanted: MapChange[] = [...start, { kind: "grow", toBytes: 200 }];
    const { epoch, copies } = after(wanted) as RawstorMapSpec;
    const corrected = after([
      ...wanted,
      { kind: "correct", holder: "h", epoch: epoch + 1, sizeBytes: 200, copies },
    ]);
    expect(corrected).toMatchObject({ sizeBytes: 200 });
    expect(corrected).not.toHaveProperty("growToBytes");
  });

  it("belongs to one volume at a time", () => {
    const other = { namespace: "n", name: "w", uid: "x" };
    expect(after([{ kind: "own", volume: other }])).toBe("Owned");
    const free = [{ kind: "disown", uid: "u" }] as const;
    expect(after(free)).not.toHaveProperty("volume");
    expect(after([...free, { kind: "own", volume: other }])).toMatchObject({ volume: other });
    expect(after([{ kind: "disown", uid: "x" }])).toBe(made);
  });
});
