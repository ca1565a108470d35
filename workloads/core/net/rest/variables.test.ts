import { create, toBinary } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { utf8Encode } from "#api/base/index.ts";
import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";

import { refusedBy } from "./condition.ts";
import { variablesProblem } from "./variables.ts";

it.each<[string, Record<string, string>, string | undefined]>([
  ['{"item": null, "length": 0}', {}, undefined],
  ['{"item": 1}', { length: "2" }, undefined],
  ["no JSON", { item: "", length: "2" }, undefined],
  ['{"item": 1, "inner": {"length": 2}}', {}, '"length"'],
  ["[1]", { item: "1" }, '"length"'],
  ["no JSON", {}, '"item", "length"'],
  ["null", {}, '"item", "length"'],
  ["", {}, '"item", "length"'],
])("payload %j with options %j lacks %s", (text, options, missing) => {
  const fields = { fnId: "add", objectId: "a", payload: utf8Encode(text), options };
  const request = toBinary(
    ObjectInvocationRequestSchema,
    create(ObjectInvocationRequestSchema, fields),
  );
  const want =
    missing && `function "add" requires ${missing}, as a field of the JSON payload or as an option`;
  expect(variablesProblem(["item", "length"], request)).toBe(want);
});

it("a request with a truncated option is refused", () => {
  const request = Uint8Array.of(0x2a, 2, 0x0a, 9);
  expect(variablesProblem(["item"], request)).toMatch(/^the request is malformed/);
  expect(refusedBy(() => undefined, request)).toMatch(/^the request is malformed/);
});
