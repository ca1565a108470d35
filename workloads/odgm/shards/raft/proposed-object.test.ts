import { expect, it } from "@jest/globals";

import { RecordLayer } from "#workloads/core/grid/invocations/index.ts";

import { objectReader } from "../objects.ts";
import { ProposedObject } from "./proposed-object.ts";

/** Too large for the record of the object, so the entry has a key of its own. */
const SET = { sets: [{ key: "job", value: new Uint8Array(8 * 1024) }], deletes: [] };
const DELETE = { sets: [], deletes: ["job"] };

it("hides a deleted entry while earlier commits that delete and set it are applied", () => {
  const applied = new RecordLayer({ number: 0, get: () => undefined, scan: () => [] });
  const proposed = new ProposedObject(applied);
  const commits = [SET, DELETE, SET, DELETE].map((change, expectedVersion) => {
    const write = { kind: "mutate" as const, id: "o", create: true, expectedVersion, ...change };
    return proposed.add([write], { term: 1, sequence: expectedVersion + 1 });
  });
  expect(proposed.prepare()).toBe(true);
  const reader = objectReader(proposed.state);
  const seen = commits.map((commit) => {
    for (const [key, value] of commit.records) applied.set(key, value);
    proposed.settle(commit, true);
    return [reader.record("o")?.version, reader.entry("o", "job")?.byteLength];
  });
  expect(seen).toEqual(Array(4).fill([4, undefined]));
});
