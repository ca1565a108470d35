// Reads YAML by the schema of the OPackage CRD. It finds unknown fields and wrong values without a
// cluster, and knows their lines. The API server checks the rules that relate several fields.
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { parse } from "yaml";

import { nearestName } from "#api/base/index.ts";
import type { ScalarSource, Source } from "#api/convert/source.ts";

const CRD = "crds/opackages.oaas.io.yaml";

/** The keywords of a CRD's schema that are checked here. */
export interface Schema {
  readonly type?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema;
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly enum?: readonly unknown[];
  readonly pattern?: string;
  readonly maxLength?: number;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly "x-kubernetes-int-or-string"?: boolean;
  readonly "x-kubernetes-list-map-keys"?: readonly string[];
}

/** Reports a problem with the field at a path such as `spec.classes[0].name`. */
export type Refuse = (path: string, message: string) => void;

interface Crd {
  readonly spec: {
    readonly versions: readonly [{ readonly schema: { readonly openAPIV3Schema: Schema } }];
  };
}

/** Loads the schema of an OPackage's spec from the CRD. */
export async function loadSpecSchema(): Promise<Schema> {
  // This code lies in dist/ of the npm package, /app of the image, and cli/settings/ of a clone.
  const packaged = join(import.meta.dirname, "..", CRD);
  const path = existsSync(packaged) ? packaged : join(import.meta.dirname, "..", "..", CRD);
  const { spec } = parse(await readFile(path, "utf8")) as Crd;
  return spec.versions[0].schema.openAPIV3Schema.properties?.["spec"] ?? {};
}

/** The value of a field. It fits the schema unless `refuse` has been called. */
export function parseValue(source: Source, schema: Schema, path: string, refuse: Refuse): unknown {
  if (source.kind === "scalar" && source.type === "null") {
    refuse(path, "has no value");
  } else if (schema.type === "object") {
    if (source.kind === "map") return parseMap(source.entries, schema, path, refuse);
    refuse(path, "must be a map");
  } else if (schema.type === "array") {
    if (source.kind === "list") return parseList(source.items, schema, path, refuse);
    refuse(path, "must be a list");
  } else if (source.kind === "scalar") {
    const value = scalarOf(source, schema);
    const problem = scalarProblem(value, schema);
    if (problem === undefined) return value;
    refuse(path, `${JSON.stringify(source.text)} ${problem}`);
  } else refuse(path, "must be a single value");
  return undefined;
}

function parseMap(
  entries: ReadonlyMap<string, Source>,
  { properties = {}, additionalProperties, required = [] }: Schema,
  path: string,
  refuse: Refuse,
): unknown {
  for (const name of required) if (!entries.has(name)) refuse(path, `needs the field ${name}`);
  const fields = [...entries].map(([name, source]) => {
    const at = path === "" ? name : `${path}.${name}`;
    const schema = Object.hasOwn(properties, name) ? properties[name] : additionalProperties;
    if (schema !== undefined) return [name, parseValue(source, schema, at, refuse)] as const;
    const known = Object.keys(properties);
    const nearest = nearestName(name, known);
    const hint = nearest === undefined ? `use ${known.join(", ")}` : `did you mean ${nearest}?`;
    refuse(at, `is not a known field; ${hint}`);
    return [name, undefined] as const;
  });
  return Object.fromEntries(fields);
}

function parseList(
  items: readonly Source[],
  schema: Schema,
  path: string,
  refuse: Refuse,
): unknown {
  const [key] = schema["x-kubernetes-list-map-keys"] ?? [];
  const names = items.map((item) => {
    const name = item.kind === "map" && key !== undefined ? item.entries.get(key) : undefined;
    return name?.kind === "scalar" ? name.text : undefined;
  });
  return items.map((item, index) => {
    const name = names[index];
    if (name !== undefined && names.indexOf(name) < index) {
      refuse(`${path}[${index}].${key}`, `${name} is listed twice`);
    }
    return parseValue(item, schema.items ?? {}, `${path}[${index}]`, refuse);
  });
}

/** Where text is expected, it is taken as written: `value: 0080` stays "0080". */
function scalarOf({ text, type }: ScalarSource, schema: Schema): unknown {
  if (schema.type === "boolean" && type === "boolean") return text.toLowerCase() === "true";
  const mayBeInteger = schema.type === "integer" || schema["x-kubernetes-int-or-string"] === true;
  return mayBeInteger && type === "number" && /^-?\d{1,15}$/.test(text) ? Number(text) : text;
}

function scalarProblem(value: unknown, schema: Schema): string | undefined {
  const { type, pattern, maxLength = Infinity, minimum = -Infinity, maximum = Infinity } = schema;
  if (type === "boolean") return typeof value === "boolean" ? undefined : "is not true or false";
  if (schema.enum?.includes(value) === false) return `is not one of ${schema.enum.join(", ")}`;
  if (typeof value === "number") {
    if (value < minimum) return `is less than ${minimum}`;
    return value > maximum ? `is more than ${maximum}` : undefined;
  }
  if (type === "integer") return "is not a whole number";
  if ([...String(value)].length > maxLength) return `is longer than ${maxLength} characters`;
  if (pattern === undefined || new RegExp(pattern).test(String(value))) return undefined;
  return `does not match ${pattern}`;
}
