import { expect, it } from "@jest/globals";

import { INPUT_SCHEMA_BYTES_MAX } from "#api/workload/oaas/classes/code.ts";

import { renderPackageDocument, type DescribedFunction } from "./package-document.ts";

const BASE = "/api/namespaces/n/class/p.C";
const OWN = "#/components/schemas/C.f";

function fn(schemaJson: string, more: Partial<DescribedFunction> = {}): DescribedFunction {
  const flags = { isProtected: false, isReadonly: false, isDurable: false };
  const place = { cls: "p.C", name: "f", needsObject: false, needsPartition: false };
  return { ...flags, ...place, input: { schemaJson, problem: "" }, ...more };
}

it("rewrites references, and leaves data and property names alone", () => {
  const schema = {
    $id: "urn:tree",
    properties: {
      default: { $ref: "#" },
      $ref: { $ref: "#/$defs/a~1b" },
      $id: { const: { $ref: "#" } },
    },
    $defs: { "a/b": { anyOf: [{ $ref: "#/properties/$id" }] } },
  };
  const { schemas } = renderPackageDocument("n", "p", [fn(JSON.stringify(schema))]).components;
  expect(schemas["C.f"]).toEqual({
    properties: {
      default: { $ref: OWN },
      $ref: { $ref: `${OWN}.a-47-b` },
      $id: { const: { $ref: "#" } },
    },
  });
  expect(schemas["C.f.a-47-b"]).toEqual({ anyOf: [{ $ref: `${OWN}/properties/$id` }] });
});

it.each([
  ["malformed", "{"],
  ["malformed", '{"$ref":"#/%"}'],
  ["not a JSON object", "[]"],
  ["does not point into", '{"$ref":"other.json"}'],
  ["does not point into", '{"$ref":"#/$defs/gone"}'],
  ["does not point into", '{"$ref":"#/constructor"}'],
  ["levels", `{"const":${"[".repeat(20_000)}${"]".repeat(20_000)}}`],
  ["exceeds", JSON.stringify({ title: "x".repeat(INPUT_SCHEMA_BYTES_MAX.method) })],
])("leaves an unusable schema open: %s", (problem, text) => {
  const post = renderPackageDocument("n", "p", [fn(text)]).paths[`${BASE}/invokes/f`]?.["post"];
  expect(post?.["x-oaas-input-problem"]).toContain(problem);
  expect(post?.requestBody?.["content"]).toEqual({ "application/json": { schema: {} } });
});

it("bounds the schemas of a package, and keeps every function", () => {
  const text = JSON.stringify({ title: "x".repeat(60_000) });
  const functions = Array.from({ length: 100 }, (_, at) => fn(text, { name: `f${at}` }));
  const { paths, components } = renderPackageDocument("n", "p", functions);
  expect(Object.keys(paths)).toHaveLength(100);
  expect(JSON.stringify(components.schemas).length).toBeLessThan(INPUT_SCHEMA_BYTES_MAX.package);
});

it("has a partition and an object in the path where needed, and encodes names", () => {
  const one = fn("{}", { name: "{a}", needsObject: true, needsPartition: true });
  expect(Object.keys(renderPackageDocument("n", "p", [one]).paths)).toEqual([
    `${BASE}/{pid}/objects/{oid}/invokes/%7Ba%7D`,
  ]);
});
