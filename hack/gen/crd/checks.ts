// Turns `@check` on an interface into CEL rules that refuse a new mistake and tolerate a stored
// one. The API server's own ratcheting tolerates a broken rule only while the value that carries it
// is unchanged, so one stored mistake would block every edit beside it. These rules compare with
// `oldSelf` instead: an object that already breaks a check may break it again.

import { asList, asSchema, isSchema, type Schema } from "./schema.ts";
import { celName } from "./unions.ts";

/** A condition on the tagged value, or on values below it. */
export interface Check {
  /**
   * Paths below the tagged value, such as `classes[c].storage.size`. The rule must hold for every
   * value that is set there, and reads it as `it`. A name in brackets is the list's item.
   */
  readonly each?: readonly string[];
  /** A CEL expression over `self` that is true for a correct value. */
  readonly rule: string;
  /** The fault and its fix. The path of the first faulty value is put before it. */
  readonly message: string;
  /** The check applies only while this is true. An edit that makes it true is checked. */
  readonly when?: string;
  /** An object passes while this is true. A mistake that it stores meanwhile counts as stored. */
  readonly unless?: string;
}

/** One list on a path. */
interface Loop {
  /** The conditions under which the list exists. */
  readonly guards: readonly string[];
  readonly list: string;
  readonly item: string;
  /** Whether messages show the name of the item. */
  readonly isNamed: boolean;
}

/** A path as CEL. */
interface Walk {
  readonly loops: readonly Loop[];
  /** The conditions under which the value exists in the item of the last loop. */
  readonly guards: readonly string[];
  readonly value: string;
  /** The path as the content of a CEL string, with the name of each item that has one. */
  readonly label: string;
  readonly schema: Schema;
}

/** A string literal, or a variable that is not a member of something. */
const TOKEN = /'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|(?<![.\w])\w+/g;

/** The rules of `@check` for a value with this compiled schema, and the paths that it lacks. */
export function checkRules(
  checks: readonly Check[],
  schema: Schema,
): { readonly rules: readonly Schema[]; readonly problems: readonly string[] } {
  const rules: Schema[] = [];
  const problems: string[] = [];
  for (const check of checks) {
    for (const path of check.each ?? [""]) {
      const walk = walkOf(path, schema);
      if (walk === undefined)
        problems.push(`@check: there is no field ${path}; write [] after each list`);
      else rules.push(ruleOf(check, path, walk));
    }
  }
  return { rules, problems };
}

/** The schema of the values at a path of a check; undefined if there is no such field. */
export function schemaAt(path: string, schema: Schema): Schema | undefined {
  return walkOf(path, schema)?.schema;
}

function ruleOf({ rule, message, when, unless }: Check, path: string, walk: Walk): Schema {
  const holds = either(walk.guards, replaced(rule, "it", walk.value));
  const passes = (loops: readonly Loop[]): string =>
    (when === undefined ? "" : `!(${when}) || `) + forAll(loops, holds);
  const now = passes(walk.loops);
  const before = replaced(passes(storedLoops(walk.loops)), "self", "oldSelf.value()");
  const stored = `(oldSelf.hasValue() && !(${before}))`;
  const text = `${walk.label}: ${message.replace(/['\\]/g, "\\$&")}`;
  // A fieldPath cannot lead into a list.
  const [fieldPath = ""] = path.split("[");
  return {
    rule: `${unless === undefined ? "" : `(${unless}) || `}${now} || ${stored}`,
    message: path === "" ? message : `${path.replace(/\[\w+\]/g, "[]")}: ${message}`,
    ...(walk.loops.some(({ isNamed }) => isNamed)
      ? { messageExpression: first(walk.loops, holds, text) }
      : {}),
    ...(fieldPath === "" ? {} : { fieldPath: `.${fieldPath}` }),
    optionalOldSelf: true,
  };
}

/**
 * The loops for the stored object.
 * @NOTE The API server loses the bounds of everything below `oldSelf.value()`. It takes a list
 * that is a direct member of a call's result as empty, and any deeper one as endless. So the first
 * list gets a call as its parent. The limit on the cost at run time still applies.
 */
function storedLoops(loops: readonly Loop[]): readonly Loop[] {
  return loops.map((loop, depth) =>
    depth > 0 ? loop : { ...loop, list: loop.list.replace(/^(self\..+)(\.\w+)$/, "dyn($1)$2") },
  );
}

function either(guards: readonly string[], expression: string): string {
  return [...guards.map((guard) => `!${guard}`), `(${expression})`].join(" || ");
}

function forAll(loops: readonly Loop[], holds: string): string {
  return loops.reduceRight(
    (inner, { guards, list, item }) => either(guards, `${list}.all(${item}, ${inner})`),
    holds,
  );
}

/**
 * The text for the first faulty item. It is put together inside the loops, because the API server
 * cannot estimate the cost of joining a string that comes out of one.
 */
function first([loop, ...inner]: readonly Loop[], holds: string, text: string): string {
  if (loop === undefined || ![loop, ...inner].some(({ isNamed }) => isNamed)) return `'${text}'`;
  const found = first(inner, holds, text);
  return `${loop.list}.map(${loop.item}, !(${forAll(inner, holds)}), ${found})[0]`;
}

function replaced(expression: string, variable: string, value: string): string {
  return expression.replace(TOKEN, (token) => (token === variable ? value : token));
}

function walkOf(path: string, schema: Schema): Walk | undefined {
  let walk: Walk | undefined = { loops: [], guards: [], value: "self", label: "", schema };
  for (const step of path === "" ? [] : path.split(/\.|(?=\[)/)) {
    walk &&= step.startsWith("[") ? intoList(walk, step.slice(1, -1)) : intoField(walk, step);
  }
  return walk;
}

function intoField(walk: Walk, name: string): Walk | undefined {
  const { properties, additionalProperties } = walk.schema;
  const schema = asSchema(properties)[name] ?? additionalProperties;
  if (!isSchema(schema)) return undefined;
  const isKey = properties === undefined;
  const value = walk.value + (isKey ? `['${name}']` : `.${celName(name)}`);
  const guard = isKey ? `('${name}' in ${walk.value})` : `has(${value})`;
  const label = walk.label === "" ? name : `${walk.label}.${name}`;
  return { loops: walk.loops, guards: [...walk.guards, guard], value, label, schema };
}

function intoList({ loops, guards, value, label, schema }: Walk, name: string): Walk | undefined {
  const items = schema["items"];
  if (!isSchema(items)) return undefined;
  const item = name === "" ? `item${loops.length}` : name;
  const key = asList(schema["x-kubernetes-list-map-keys"])
    .map(String)
    .find((one) => asSchema(asSchema(items["properties"])[one])["type"] === "string");
  return {
    loops: [...loops, { guards, list: value, item, isNamed: key !== undefined }],
    guards: [],
    value: item,
    label: key === undefined ? `${label}[]` : `${label}[' + ${item}.${celName(key)} + ']`,
    schema: items,
  };
}
