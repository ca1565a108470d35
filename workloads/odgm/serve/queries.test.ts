import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import { shapeOf } from "#api/workload/oaas/classes/indexes.ts";

import { prepareQuery } from "./queries.ts";

const indexes = [
  { name: "byDay", fields: ["day"], initial: ["0"] },
  { name: "bySalary", fields: ["day", "salary"], initial: ["0", "0"] },
  { name: "byDay", fields: ["day", "rank"], initial: ["0", "0"] },
];
const resolvedClassJson = JSON.stringify({ indexes });
const spec = create(CollectionSpecSchema, { shardType: "Raft", callFormat: 2, resolvedClassJson });
const HIDDEN = new Map([
  ["salary", "Private"],
  ["notes/", "Private"],
] as const);

function prepare(query: object, hidden: ReadonlyMap<string, "Private"> = HIDDEN) {
  return prepareQuery(JSON.stringify(query), { name: "hr.Staff", spec, isHashed: true }, hidden);
}

it.each([
  [{ index: "byDay", select: ["salary"] }, "salary"],
  [{ index: "byDay", select: ["notes/1"] }, "notes/1"],
  [{ index: "bySalary", select: ["day"] }, "salary"],
])("refuses %j only to a caller from whom %s is hidden", (query, field) => {
  expect(() => prepare(query)).toThrow(field);
  expect(prepare(query, new Map()).select).toEqual(query.select);
});

it("serves an index without hidden fields", () => {
  expect(prepare({ index: "byDay" }).select).toEqual(["day"]);
});

it("answers code from the index that it declares, and not from another of that name", () => {
  const shapeWith = (...fields: string[]) => shapeOf({ name: "byDay", fields, initial: [] });
  expect(prepare({ index: "byDay" }).select).toEqual(["day"]);
  expect(prepare({ index: "byDay", shape: shapeWith("day", "rank") }).select).toEqual([
    "day",
    "rank",
  ]);
  expect(() => prepare({ index: "byDay", shape: shapeWith("rank") })).toThrow("not defined yet");
});
