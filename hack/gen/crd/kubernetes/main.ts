// Writes markers.json from the OpenAPI documents of the Kubernetes release that kubernetes-types
// describes. Run it after an update of that package. It needs Go, which downloads the release.

import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { repositoryRoot } from "../../generator.ts";
import { asList, asSchema, type Schema } from "../schema.ts";

const INT_OR_STRING = { type: ["number", "string"], "x-kubernetes-int-or-string": true };
const OPAQUE = { "x-kubernetes-preserve-unknown-fields": true };

/** The types that OpenAPI does not describe well enough for a CRD. */
const SPECIAL: Readonly<Record<string, Schema>> = {
  "api/resource.Quantity": {
    ...INT_OR_STRING,
    pattern: "^[+-]?([0-9]+(\\.[0-9]*)?|\\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?$",
  },
  // This type is recursive.
  "apiextensions/v1.JSONSchemaProps": { ...OPAQUE, type: "object" },
};

function readJson(path: string): Schema {
  return asSchema(JSON.parse(readFileSync(path, "utf8")));
}

/** Turns `io.k8s.api.core.v1.Container`, or a reference to it, into `core/v1.Container`. */
function nameOf(id: string): string {
  return id.replace(/^.*io\.k8s\.(api|[a-z-]+\.pkg(\.apis)?)\./, "").replace(/\.(?=.*\.)/g, "/");
}

function targetOf(schema: Schema): string {
  return nameOf(String(asSchema(asList(schema["allOf"])[0] ?? schema)["$ref"]));
}

function readTypes(): ReadonlyMap<string, Schema> {
  const { version } = readJson(join(repositoryRoot, "node_modules/kubernetes-types/package.json"));
  const args = ["mod", "download", "-json", `k8s.io/kubernetes@v${String(version)}`];
  const module = asSchema(
    JSON.parse(execFileSync("go", args, { cwd: tmpdir(), encoding: "utf8" })),
  );
  const folder = join(String(module["Dir"]), "api/openapi-spec/v3");
  return new Map(
    readdirSync(folder)
      .map((file) => asSchema(readJson(join(folder, file))["components"]))
      .flatMap(({ schemas }) => Object.entries(asSchema(schemas)))
      .map(([id, schema]) => [nameOf(id), asSchema(schema)]),
  );
}

/** The markers of a type or member, except those of merged lists. Some values are undefined. */
function markersOf(schema: Schema): Schema {
  if (targetOf(schema).endsWith(".IntOrString")) return INT_OR_STRING;
  const formatted = (inner: unknown): Schema | undefined => {
    const { type, format } = asSchema(inner);
    return format === undefined ? undefined : { type, format };
  };
  // OpenAPI lists the zero values of Go as defaults, although the API server does not set them.
  const isZero = ['""', "0", "false", "{}"].includes(JSON.stringify(schema["default"]));
  return {
    ...formatted(schema),
    default: isZero ? undefined : schema["default"],
    items: formatted(schema["items"]),
    additionalProperties: formatted(schema["additionalProperties"]),
    "x-kubernetes-map-type": schema["x-kubernetes-map-type"],
  };
}

const types = readTypes();
const markers = new Map<string, Schema>();

function mark(name: string, more: Schema): void {
  const given = Object.entries(more).filter(([, value]) => value !== undefined);
  if (given.length > 0) markers.set(name, { ...markers.get(name), ...Object.fromEntries(given) });
}

/** Marks a set or a list map. A list whose markers a CRD may not have stays atomic. */
function markList(name: string, list: Schema): void {
  const listType = list["x-kubernetes-list-type"];
  const itemName = targetOf(asSchema(list["items"]));
  const item = asSchema(types.get(itemName));
  const members = asSchema(item["properties"]);
  const keys = asList(list["x-kubernetes-list-map-keys"]).map(String);
  if (listType === "set" && item["type"] !== "object")
    mark(name, { "x-kubernetes-list-type": "set" });
  if (listType !== "map" || !keys.every((key) => key in members)) return;
  mark(name, { "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": keys });
  // In a CRD, an optional key needs a default.
  for (const key of keys.filter((one) => !asList(item["required"]).includes(one))) {
    mark(`${itemName}.${key}`, { default: asSchema(members[key])["default"] ?? "" });
  }
}

for (const [name, schema] of types) {
  const isOpaque = schema["properties"] === undefined && schema["format"] === undefined;
  mark(name, SPECIAL[name] ?? (isOpaque ? { ...OPAQUE, type: schema["type"] } : markersOf(schema)));
  for (const [member, inner] of Object.entries(asSchema(schema["properties"]))) {
    mark(`${name}.${member}`, markersOf(asSchema(inner)));
    markList(`${name}.${member}`, asSchema(inner));
  }
}
const lines = [...markers].map(([name, value]) => `  "${name}": ${JSON.stringify(value)}`).sort();
writeFileSync(join(import.meta.dirname, "markers.json"), `{\n${lines.join(",\n")}\n}\n`);
