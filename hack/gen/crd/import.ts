// Makes TypeScript modules of another project's CRD, with json-schema-to-typescript. The library
// gets only the keys that shape a type: others would let a CRD insert code (`tsType`) or make it
// read files and URLs (`$ref`).

import { compile } from "json-schema-to-typescript";

import { asList, asSchema, isSchema, type Schema } from "./schema.ts";

const HEADER = `// Generated from a CustomResourceDefinition by the CRD compiler. Do not edit.
import * as runtime from "oaas-operator/runtime";`;

/** One module per served version, with its types and its kind. Throws if the CRD is malformed. */
export async function renderModules(
  crd: Schema,
): Promise<readonly { readonly name: string; readonly text: string }[]> {
  parseText(crd["apiVersion"], "apiVersion", /^apiextensions\.k8s\.io\/v1$/);
  const spec = asSchema(crd["spec"]);
  const names = asSchema(spec["names"]);
  const group = parseText(spec["group"], "spec.group", /^[a-z0-9.-]+$/);
  const plural = parseText(names["plural"], "spec.names.plural", /^[a-z0-9-]+$/);
  const kind = parseText(names["kind"], "spec.names.kind", /^[A-Za-z][A-Za-z0-9-]*$/);
  const namespaced = parseText(spec["scope"], "spec.scope", /^(Namespaced|Cluster)$/) !== "Cluster";
  const served = asList(spec["versions"])
    .map(asSchema)
    .filter((one) => one["served"] === true);
  if (served.length === 0) throw new Error(`${plural}.${group} has no version with served: true`);
  // The library also capitalises a letter after a digit.
  const type = kind.replace(/(?:^|-+|(?<=[0-9])(?=[a-z]))(.?)/g, (_match, letter: string) =>
    letter.toUpperCase(),
  );
  const constant = kind
    .replaceAll("-", "_")
    .replace(/(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g, "_")
    .toUpperCase();
  const modules = served.map(async (one) => {
    const version = parseText(one["name"], "spec.versions[].name", /^[a-z0-9-]+$/);
    const schema = asSchema(one["schema"])["openAPIV3Schema"];
    if (!isSchema(schema)) throw new Error(`${kind} ${version} has no schema.openAPIV3Schema`);
    const types = await compile(rootOf(schema, `${group}/${version}`, kind, type), type, {
      bannerComment: HEADER,
      readonly: true,
    });
    const id = Object.entries({ group, version, kind, plural, namespaced }).map(
      ([key, value]) => `  ${key}: ${JSON.stringify(value)},\n`,
    );
    const declared = `export const ${constant} = runtime.defineKind<${type}>({\n${id.join("")}});`;
    return { name: `${plural}.${group}.${version}.ts`, text: `${types}\n${declared}\n` };
  });
  return await Promise.all(modules);
}

function parseText(value: unknown, path: string, pattern: RegExp): string {
  if (typeof value === "string" && pattern.test(value)) return value;
  throw new Error(`${path} is ${JSON.stringify(value)}, but must match ${pattern.source}`);
}

const METADATA = { tsType: 'runtime.KubeObject["metadata"]' };

function rootOf(schema: Schema, apiVersion: string, kind: string, type: string): Schema {
  const root = shapeOf({ ...schema, "x-kubernetes-embedded-resource": true });
  const properties: Record<string, unknown> = {
    ...asSchema(root["properties"]),
    apiVersion: { const: apiVersion },
    kind: { const: kind },
  };
  for (const [member, title] of Object.entries({ spec: `${type}Spec`, status: `${type}Status` })) {
    if (member in properties) properties[member] = { ...asSchema(properties[member]), title };
  }
  const required = [...new Set([...asList(root["required"]), "apiVersion", "kind", "metadata"])];
  return { ...root, properties, required };
}

/** Translates a node to plain JSON Schema. In a CRD, anyOf and its like only restrict values. */
function shapeOf(schema: Schema): Schema {
  const { description, nullable } = schema;
  const shape = valueShapeOf(schema);
  return {
    ...(nullable === true ? { anyOf: [shape, { type: "null" }] } : shape),
    // An unescaped @ would begin a tag.
    ...(typeof description === "string"
      ? { description: description.replace(/(?<!\w)@/g, "\\@") }
      : {}),
  };
}

function valueShapeOf(schema: Schema): Schema {
  const { type, enum: values } = schema;
  if (Array.isArray(values) && !values.some((one) => isSchema(one) || Array.isArray(one)))
    return { enum: values };
  if (schema["x-kubernetes-int-or-string"] === true) return { type: ["integer", "string"] };
  if (type === "array") return { type, items: shapeOf(asSchema(schema["items"])) };
  if (type === "object" || "properties" in schema) return objectShapeOf(schema);
  return ["boolean", "integer", "number", "string"].some((one) => one === type)
    ? { type }
    : { tsType: "unknown" };
}

function objectShapeOf(schema: Schema): Schema {
  const members = Object.entries(asSchema(schema["properties"]));
  const own = Object.fromEntries(
    members.map(([name, member]) => [name, shapeOf(asSchema(member))]),
  );
  const properties =
    schema["x-kubernetes-embedded-resource"] === true
      ? { apiVersion: { type: "string" }, kind: { type: "string" }, ...own, metadata: METADATA }
      : own;
  const values = schema["additionalProperties"];
  const isOpen = values === true || schema["x-kubernetes-preserve-unknown-fields"] === true;
  return {
    type: "object",
    properties,
    required: asList(schema["required"]).map(String),
    additionalProperties: isSchema(values) ? shapeOf(values) : isOpen,
  };
}
