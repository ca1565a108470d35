import { sizeText } from "#controllers/objects/index.ts";
import { describe, expect, it } from "@jest/globals";

import { place, type Place, type Placing } from "./placement.ts";

const GIB = 2 ** 30;

function target(name: string, parts: Partial<Place> = {}): Place {
  return {
    target: name,
    address: "10.0.0.1:7777",
    labels: {},
    host: `node-${name}`,
    rack: undefined,
    zone: undefined,
    weight: 100,
    totalBytes: 100 * GIB,
    freeBytes: 100 * GIB,
    ...parts,
  };
}

function wanted(parts: Partial<Placing> = {}): Placing {
  return {
    volumeId: "v",
    sizeBytes: GIB,
    count: 2,
    failureDomain: "Host",
    selector: undefined,
    taken: [],
    ...parts,
  };
}

function namesOf(wish: Placing, all: readonly Place[]): readonly string[] {
  const found = place(wish, all);
  return found.kind === "placed" ? found.places.map((one) => one.target) : [found.message];
}

describe("place", () => {
  const racks = ["a", "b", "c", "d"].map((name, i) =>
    target(name, { host: `n${i >> 1}`, rack: `r${i >> 1}`, zone: "z" }),
  );

  it.each(["Host", "Rack"] as const)("never puts two copies into one %s", (failureDomain) => {
    for (let i = 0; i < 100; i += 1) {
      const names = namesOf(wanted({ volumeId: `v${i}`, failureDomain }), racks);
      expect(names).toHaveLength(2);
      expect(names.filter((name) => name < "c")).toHaveLength(1);
    }
  });

  it("puts another copy beside those that are there", () => {
    const wish = wanted({ count: 1, taken: ["a"] });
    expect(["c", "d"]).toContain(namesOf(wish, racks)[0]);
  });

  it("gives each target its share, and moves nothing but its own when one goes", () => {
    const all = [target("a"), target("b"), target("c", { weight: 200 })];
    const counts = { a: 0, b: 0, c: 0 };
    const rounds = 4_000;
    for (let i = 0; i < rounds; i += 1) {
      const wish = wanted({ volumeId: `v${i}`, count: 1 });
      const [first = ""] = namesOf(wish, all);
      counts[first as keyof typeof counts] += 1;
      const [later] = namesOf(
        wish,
        all.filter((one) => one.target !== "a"),
      );
      if (first !== "a") expect(later).toBe(first);
    }
    expect(counts.a / rounds).toBeCloseTo(0.25, 1);
    expect(counts.c / rounds).toBeCloseTo(0.5, 1);
  });

  it("gives a target a share in proportion to its free room", () => {
    const all = [target("a", { freeBytes: 10 * GIB }), target("b", { freeBytes: 90 * GIB })];
    const wishes = Array.from({ length: 2_000 }, (_, i) => wanted({ volumeId: `v${i}`, count: 1 }));
    const onFuller = wishes.filter((wish) => namesOf(wish, all)[0] === "a");
    expect(onFuller.length / wishes.length).toBeCloseTo(0.1, 1);
  });

  it.each<readonly [string, Partial<Placing>, readonly Place[], string]>([
    ["no target", {}, [], "2 hosts with 1Gi free wanted; there is no OstTarget"],
    [
      "one zone",
      { failureDomain: "Zone" },
      [target("a", { zone: "z1" }), target("b", { zone: "z1" })],
      "2 zones with 1Gi free wanted, there is z1",
    ],
    [
      "no rack known",
      { failureDomain: "Rack", count: 1 },
      [target("a")],
      "1 rack with 1Gi free wanted, there is none; " +
        "a is in no rack: label its node, or set spec.topology",
    ],
    [
      "a full and a foreign target",
      { selector: { matchLabels: { media: "nvme" } } },
      [target("a"), target("b", { freeBytes: 5, labels: { media: "nvme" } })],
      "2 hosts with 1Gi free wanted, there is none; " +
        'the selector "media=nvme" matches 1 of 2 OstTargets: label more of them (kubectl label ost), ' +
        "or change parameters.selector of the StorageClass or policy.selector; b has 5 left",
    ],
    [
      "a copy is there",
      { count: 1, taken: ["a"] },
      [target("a"), target("b", { closed: "is not ready" })],
      "1 more host with 1Gi free wanted, there is none; b is not ready",
    ],
  ])("says what is short: %s", (_name, parts, all, message) => {
    expect(place(wanted(parts), all)).toEqual({ kind: "short", message });
  });
});

it.each([
  [0, "0"],
  [1023, "1023"],
  [1536, "1.5Ki"],
  [20 * GIB - 1, "19.9Gi"],
])("%d bytes are %s", (bytes, text) => {
  expect(sizeText(bytes)).toBe(text);
});
