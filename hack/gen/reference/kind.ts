// The reference of a kind, from its CRD: one table for each object below `spec` and `status`. An
// object that occurs twice is described once, and a type of Kubernetes is only named.

import { anchorOf } from "#hack/docs-site/markdown.ts";

import { asList, asSchema, type Schema } from "../crd/schema.ts";
import {
  boundsOf,
  checksOf,
  describe,
  elementOf,
  kubernetesTypeOf,
  scalarTypeOf,
} from "./kind-fields.ts";
import { escaped, page, prose, table } from "./markdown.ts";

const INTRODUCTION =
  "[Concepts](../../concepts.md#kinds) explains how the kinds work together. A type that is " +
  "marked Kubernetes may lack some fields of its original; `kubectl explain` lists its fields.";

/** The page of a CustomResourceDefinition, for the version that is stored. */
export function renderKindPage(crd: Schema): { readonly kind: string; readonly content: string } {
  const spec = asSchema(crd["spec"]);
  const names = asSchema(spec["names"]);
  const kind = String(names["kind"]);
  const versions = asList(spec["versions"]).map(asSchema);
  const version = versions.find((one) => one["storage"] === true);
  if (version === undefined) throw new Error(`${kind} has no stored version`);
  const root = asSchema(asSchema(version["schema"])["openAPIV3Schema"]);
  const identity = [
    `\`${String(spec["group"])}/${String(version["name"])}\``,
    String(spec["scope"]),
    [names["plural"], ...asList(names["shortNames"])].map((one) => `\`${String(one)}\``).join(", "),
  ];
  const content = page(kind, "crds/", [
    prose(describe(root).text),
    table(["API version", "Scope", "Names for kubectl"], [identity]),
    INTRODUCTION,
    checkList(root),
    ...new FieldTables().render(root),
  ]);
  return { kind, content };
}

function checkList(schema: Schema): string {
  const items = checksOf(schema).map((message) => `- ${prose(message)}`);
  return items.length === 0 ? "" : `The API server also checks:\n\n${items.join("\n")}`;
}

/** An object with fields, and its path, such as `spec.classes[]`. */
interface Section {
  readonly path: string;
  readonly schema: Schema;
}

/** Renders the tables of one page. */
class FieldTables {
  /** The path of the table of each object that was met, by the JSON of its fields and checks. */
  readonly #paths = new Map<string, string>();
  /** The regular expressions that were met. Cells refer to them by number, to stay narrow. */
  readonly #patterns: string[] = [];

  render(root: Schema): readonly string[] {
    const { spec, status } = asSchema(root["properties"]);
    const blocks = Object.entries({ spec, status }).flatMap(([path, schema]) =>
      schema === undefined ? [] : this.#section({ path, schema: asSchema(schema) }),
    );
    if (this.#patterns.length === 0) return blocks;
    // In a code span, a pattern such as [a-z](x) would look like a link to the link checks.
    const items = this.#patterns.map(
      (text, index) => `${index + 1}. <code>${escaped(text)}</code>`,
    );
    return [...blocks, "## Patterns", items.join("\n")];
  }

  #section({ path, schema }: Section): readonly string[] {
    const children: Section[] = [];
    const required = asList(schema["required"]);
    const rows = Object.entries(asSchema(schema["properties"])).map(([name, value]) => {
      const field = asSchema(value);
      const { text, fallback } = describe(field);
      return [
        `\`${name}\``,
        this.#type({ path: `${path}.${name}`, schema: field }, children),
        required.includes(name) ? "**required**" : prose(fallback),
        prose(text),
        this.#bounds(field).join("; "),
      ];
    });
    return [
      `${path.includes(".") ? "###" : "##"} \`${path}\``,
      prose(describe(schema).text),
      table(["Field", "Type", "Default", "Description", "Bounds"], rows),
      checkList(schema),
      ...children.flatMap((child) => this.#section(child)),
    ];
  }

  /** Adds the object to `children` if it still needs a table. */
  #type({ path, schema }: Section, children: Section[]): string {
    const element = elementOf(schema);
    if (element !== undefined) {
      const [type, suffix] = "items" in schema ? ["list", "[]"] : ["map", ".*"];
      return `${type} of ${this.#type({ path: path + suffix, schema: element }, children)}`;
    }
    if (Object.keys(asSchema(schema["properties"])).length === 0) return scalarTypeOf(schema);
    const kubernetesType = kubernetesTypeOf(schema);
    if (kubernetesType !== undefined) return `Kubernetes \`${kubernetesType}\``;
    const key = JSON.stringify([schema["properties"], schema["required"], checksOf(schema)]);
    if (!this.#paths.has(key)) {
      this.#paths.set(key, path);
      children.push({ path, schema });
    }
    return `[object](#${anchorOf(this.#paths.get(key) ?? path)})`;
  }

  #bounds(schema: Schema): readonly string[] {
    const { pattern, properties } = schema;
    const element = elementOf(schema);
    const each = element === undefined ? [] : this.#bounds(element);
    return [
      ...boundsOf(schema),
      ...(typeof pattern === "string" ? [`[pattern ${this.#numberOf(pattern)}](#patterns)`] : []),
      // The checks of an object stand below its table.
      ...(properties === undefined ? checksOf(schema).map(prose) : []),
      ...(each.length === 0 ? [] : [`each: ${each.join(", ")}`]),
    ];
  }

  #numberOf(pattern: string): number {
    if (!this.#patterns.includes(pattern)) this.#patterns.push(pattern);
    return this.#patterns.indexOf(pattern) + 1;
  }
}
