import { describe, expect, it } from "@jest/globals";

import type { BackupManifest } from "./index.ts";
import {
  chooseBackup,
  encodeManifest,
  formatOf,
  idOf,
  outdatedBackups,
  parseManifest,
  partitionPath,
  timeOfId,
} from "./index.ts";

const FILE = {
  partition: 0,
  path: partitionPath("cart", 0),
  bytes: 12,
  sha256: "0".repeat(64),
  records: 3,
  objects: 2,
  at: "2026-03-01T02:00:00.000Z",
};
const MANIFEST: BackupManifest = {
  format: 1,
  id: "20260301T020000Z",
  startedAt: "2026-03-01T02:00:00.000Z",
  finishedAt: "2026-03-01T02:00:05.000Z",
  program: "0.1.0",
  collections: [
    {
      name: "cart",
      collection: "shop.Cart",
      shardType: "Raft",
      partitioning: "Hashed",
      partitions: 1,
      files: [FILE],
    },
  ],
};

function problemOf(change: object): string {
  const result = parseManifest(JSON.stringify({ ...MANIFEST, ...change }));
  return result.kind === "ok" ? "" : result.problem;
}

describe("a manifest", () => {
  it("comes back as it was", () => {
    expect(parseManifest(encodeManifest(MANIFEST))).toEqual({ kind: "ok", manifest: MANIFEST });
  });

  it.each([
    [{ format: 6 }, "format 6 is of a newer release; this one reads up to 5"],
    [{ history: { name: "a" } }, "history is incomplete"],
    [{ format: undefined }, "it has no format"],
    [{ id: "../other" }, "id is no name"],
    [{ startedAt: "yesterday" }, "startedAt is no time"],
    [{ collections: [{ name: "cart" }] }, "collections is incomplete"],
  ])("with %j is refused", (change, problem) => {
    expect(problemOf(change)).toBe(problem);
  });

  it.each(["../secret", "/etc/passwd", "cart//a", "cart/./a"])("names no file %s", (path) => {
    const [collection] = MANIFEST.collections;
    const collections = [{ ...collection, files: [{ ...FILE, path }] }];
    expect(problemOf({ collections })).toBe("collections is incomplete");
  });

  it.each([
    [{}, 1],
    [{ callRecords: 2 }, 2],
    [{ callRecords: 2, durableCalls: 1 }, 3],
    [{ callRecords: 2, callFormat: 2 }, 4],
    [{ callRecords: 2, callFormat: 3 }, 5],
  ])("with a file of %j has format %d", (counts, format) => {
    const files = [FILE, { ...FILE, ...counts }];
    expect(formatOf(MANIFEST.collections.map((one) => ({ ...one, files })))).toBe(format);
  });

  it("that was cut short is none", () => {
    expect(parseManifest(encodeManifest(MANIFEST).slice(0, -5)).kind).toBe("invalid");
  });
});

describe("backups", () => {
  const ids = ["20260301T020000Z", "20260303T020000Z", "20260302T020000Z"];

  it("are named by the second in which they were begun", () => {
    const ms = Date.parse("2026-03-01T02:00:00.750Z");
    expect(idOf(ms)).toBe(ids[0]);
    expect(timeOfId(idOf(ms))).toBe(ms - 750);
    expect(timeOfId("lost+found")).toBeUndefined();
  });

  it.each([
    [undefined, "20260303T020000Z"],
    ["2026-03-02T02:00:00Z", "20260302T020000Z"],
    ["2026-03-02T01:59:59Z", "20260301T020000Z"],
    ["2026-02-01T00:00:00Z", undefined],
  ])("of which the newest by %s is %s", (at, id) => {
    expect(chooseBackup(ids, at === undefined ? undefined : Date.parse(at))).toBe(id);
  });

  it("go from the oldest on, and never all", () => {
    expect(outdatedBackups(ids, 2)).toEqual(["20260301T020000Z"]);
    expect(outdatedBackups(ids, 5)).toEqual([]);
    expect(outdatedBackups(ids, 0)).toHaveLength(2);
  });
});
