// Turns a JSON Schema into components of an OpenAPI document. There, "#" means the document, so
// every reference is rewritten. Definitions become components too, which client generators expect.
// The schema comes from an author's code, and nothing about its shape is trusted.
import { schemaRef, type Part, type Parts } from "./model.ts";

/** The components by name, or why the schema cannot be used. */
export type Embedded = { readonly schemas: Parts } | { readonly problem: string };

/** The maximum nesting depth of a schema, which bounds the recursion here and in JSON.stringify. */
const DEPTH_MAX = 100;
/** Keywords whose members have names that the author chooses. */
const MAPS = new Set([
  "properties",
  "patternProperties",
  "dependentSchemas",
  "$defs",
  "definitions",
]);
/** Keywords that hold data, in which "$ref" is an ordinary name. */
const DATA = new Set(["const", "enum", "default", "example", "examples", "dependentRequired"]);
/**
 * Keywords that are dropped, because they would change the base of references or collide with those
 * of another method.
 */
const DROPPED = new Set(["$schema", "$id", "$anchor", "$dynamicAnchor"]);

class Unusable extends Error {}

/**
 * Escapes a text for use in a component's name, without dots. Different texts give different
 * results.
 */
export function namePart(text: string): string {
  return text.replace(/\W/g, (unit) => (unit === "-" ? "--" : `-${unit.charCodeAt(0)}-`));
}

/** The schema as the component `name`, and each of its `$defs` as `name.DEFINITION`. */
export function embedSchema(name: string, text: string): Embedded {
  try {
    const root: unknown = JSON.parse(text);
    if (!isPart(root)) return { problem: "the schema is not a JSON object" };
    if (isDeeper(root, DEPTH_MAX)) return { problem: `the schema has over ${DEPTH_MAX} levels` };
    const { $defs, ...own } = rewrite(root, (ref) => movedRef(name, root, ref));
    const definitions = Object.entries(isPart($defs) ? $defs : {}).map(
      ([key, schema]): [string, Part] => [
        `${name}.${namePart(key)}`,
        isPart(schema) ? schema : { allOf: [schema !== false] },
      ],
    );
    return { schemas: { [name]: own, ...Object.fromEntries(definitions) } };
  } catch (cause: unknown) {
    if (cause instanceof Unusable) return { problem: cause.message };
    if (cause instanceof SyntaxError || cause instanceof URIError) {
      return { problem: "the schema is malformed" };
    }
    throw cause;
  }
}

function isPart(value: unknown): value is Part {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isDeeper(value: unknown, levels: number): boolean {
  if (typeof value !== "object" || value === null) return false;
  return levels === 0 || Object.values(value).some((member) => isDeeper(member, levels - 1));
}

function rewrite(schema: Part, move: (ref: unknown) => string): Part {
  const nested = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(nested);
    return isPart(value) ? rewrite(value, move) : value;
  };
  const valueOf = (keyword: string, value: unknown): unknown => {
    if (keyword === "$ref" || keyword === "$dynamicRef") return move(value);
    if (DATA.has(keyword)) return value;
    if (!MAPS.has(keyword) || !isPart(value)) return nested(value);
    return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, nested(one)]));
  };
  const kept = Object.entries(schema).filter(([keyword]) => !DROPPED.has(keyword));
  return Object.fromEntries(kept.map(([keyword, value]) => [keyword, valueOf(keyword, value)]));
}

/** Accepts only JSON pointers into the schema: the reader's tools would fetch any other URL. */
function movedRef(name: string, root: Part, ref: unknown): string {
  const [head, ...tokens] = typeof ref === "string" ? ref.split("/") : [];
  const keys = tokens.map((token) =>
    decodeURIComponent(token).replaceAll("~1", "/").replaceAll("~0", "~"),
  );
  const [first, definition] = keys;
  const isSchema = keys.reduce<unknown>(memberOf, root) !== undefined && keys.join() !== "$defs";
  if (head !== "#" || !isSchema) throw new Unusable("a $ref does not point into the schema");
  if (first !== "$defs") return [schemaRef(name).$ref, ...tokens].join("/");
  return [schemaRef(`${name}.${namePart(definition ?? "")}`).$ref, ...tokens.slice(2)].join("/");
}

function memberOf(value: unknown, key: string): unknown {
  const has = typeof value === "object" && value !== null && Object.hasOwn(value, key);
  return has ? (value as Part)[key] : undefined;
}
