import { expect, it } from "@jest/globals";

import type { Schema } from "../crd/schema.ts";
import { renderKindPage } from "./kind.ts";

function pageOf(properties: Schema, required: readonly string[] = []): string {
  const openAPIV3Schema = { properties: { spec: { type: "object", properties, required } } };
  const versions = [{ name: "v1", storage: true, schema: { openAPIV3Schema } }];
  const names = { kind: "Page", plural: "pages" };
  return renderKindPage({ spec: { group: "a.io", scope: "Cluster", names, versions } }).content;
}

it.each<[Schema, string]>([
  [
    { type: "integer", minimum: 1, maximum: 9, description: "Copies. Default 2. Only grows." },
    "integer | 2 | Copies. Only grows. | 1 to 9",
  ],
  [
    { type: "integer", format: "int32", minimum: 0, maximum: 2 ** 31 - 1, default: 5 },
    "int32 | `5` |  | at least 0",
  ],
  [
    { type: "string", maxLength: 8, description: "A key, as <a|b>. Default: ca.crt." },
    "string | ca.crt | A key, as \\<a\\|b\\>. | at most 8 characters",
  ],
  [
    { type: "array", items: { enum: ["A", "B"] }, "x-kubernetes-list-type": "set" },
    "list of `A`, `B` |  |  | no duplicates",
  ],
  [
    { type: "object", additionalProperties: { type: "string", pattern: "^a$" } },
    "map of string |  |  | each: [pattern 1](#patterns)",
  ],
  [
    { type: "string", "x-kubernetes-validations": [{ rule: "self != ''", message: "not empty" }] },
    "string |  |  | not empty",
  ],
  [{ properties: { limits: {}, requests: {} } }, "Kubernetes `ResourceRequirements` |  |  | "],
])("renders the field %j", (field, cells) => {
  expect(pageOf({ field })).toContain(`\n| \`field\` | ${cells} |\n`);
});

it("escapes a pattern, so that no part of it looks like a link", () => {
  const page = pageOf({ name: { type: "string", pattern: "[a](b)" } });
  expect(page).toContain("## Patterns\n\n1. <code>\\[a\\]\\(b)</code>\n");
});

it("describes a repeated object once, and links both fields to its table", () => {
  const port = { type: "object", properties: { number: { type: "integer" } } };
  const page = pageOf({ ports: { type: "array", items: port }, admin: port }, ["admin"]);
  expect(page.match(/^#+ .*/gm)).toEqual(["# Page", "## `spec`", "### `spec.ports[]`"]);
  expect(page).toContain("| `ports` | list of [object](#specports) |  |");
  expect(page).toContain("| `admin` | [object](#specports) | **required** |");
});
