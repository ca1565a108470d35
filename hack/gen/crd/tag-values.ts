// Parses the values of tags and checks their keys and types. Later steps read only the keys that
// they know, so a misspelt key would otherwise vanish from the CRD without a message.

import JSON5 from "json5";
import ts from "typescript";
import { parseDocument, visit as visitYaml } from "yaml";

import { errorMessage } from "#api/base/index.ts";

import { asSchema, isSchema } from "./schema.ts";

/** Lists the problems of a value. `path` names the value in the messages. */
type Check = (value: unknown, path: string) => readonly string[];
type Checks = Readonly<Record<string, Check>>;

function is(expected: string, holds: (value: unknown) => boolean): Check {
  return (value, path) =>
    holds(value)
      ? []
      : [`${path} must be ${expected}, not ${JSON5.stringify(value, { quote: '"' })}`];
}

function oneOf(...words: readonly unknown[]): Check {
  return is(`one of ${words.join(", ")}`, (value) => words.includes(value));
}

function listOf(item: Check): Check {
  return (value, path) =>
    Array.isArray(value)
      ? value.flatMap((one, index) => item(one, `${path}[${index}]`))
      : [`${path} must be a list in [brackets]`];
}

/** `companions` maps a key to another one without which it has no effect. */
function objectOf(
  required: Checks,
  optional: Checks,
  companions: Readonly<Record<string, string>> = {},
): Check {
  const checks = new Map(Object.entries({ ...required, ...optional }));
  const keys = [...checks.keys()].join(", ");
  return (value, path) => {
    if (!isSchema(value)) return [`${path} must be an object in {braces}`];
    return [
      ...Object.entries(value).flatMap(
        ([key, inner]) =>
          checks.get(key)?.(inner, `${path}.${key}`) ??
          `${path} has the unknown key "${key}"; the keys are ${keys}`,
      ),
      ...Object.keys(required)
        .filter((key) => !(key in value))
        .map((key) => `${path} needs ${key}`),
      ...Object.entries(companions)
        .filter(([key, other]) => key in value && !(other in value))
        .map(([key, other]) => `${path}.${key} has no effect without ${other}`),
    ];
  };
}

const TEXT = is("a string that is not empty", (value) => typeof value === "string" && value !== "");
const STRING = is("a string", (value) => typeof value === "string");
const FLAG = is("true or false", (value) => typeof value === "boolean");
const NUMBER = is("a number", Number.isFinite);
const COUNT = is("an integer from 0 up", (value) => Number.isInteger(value) && Number(value) >= 0);
const PATH = is(
  "a path such as .spec.size",
  (value) => typeof value === "string" && value.startsWith("."),
);
const ANY: Check = () => [];

const COLUMN_KEYS = objectOf(
  { name: TEXT },
  {
    jsonPath: PATH,
    condition: TEXT,
    field: TEXT,
    type: oneOf("boolean", "date", "integer", "number", "string"),
    format: oneOf("int32", "int64", "float", "double", "byte", "date", "date-time", "password"),
    priority: COUNT,
    description: STRING,
  },
  { field: "condition" },
);

const COLUMN: Check = (value, path) => {
  const sources = ["jsonPath", "condition"].filter((key) => key in asSchema(value));
  const problems = COLUMN_KEYS(value, path);
  return sources.length === 1
    ? problems
    : [...problems, `${path} needs either jsonPath or condition`];
};

function heldFields(more: Checks): Check {
  const optional = { mend: STRING, default: ANY, or: listOf(TEXT), once: TEXT, ...more };
  return listOf(objectOf({ field: TEXT }, optional, { or: "default" }));
}

/** The tags that only the interface of a kind may carry. */
export const KIND_TAGS: Checks = {
  crd: objectOf(
    {
      group: TEXT,
      version: TEXT,
      plural: TEXT,
      singular: TEXT,
      scope: oneOf("Namespaced", "Cluster"),
    },
    {
      shortNames: listOf(TEXT),
      categories: listOf(TEXT),
      kind: TEXT,
      served: FLAG,
      storage: FLAG,
      deprecated: is("true, false or a warning", (value) =>
        ["boolean", "string"].includes(typeof value),
      ),
      conversion: oneOf("None", "Webhook"),
    },
  ),
  printcolumns: listOf(COLUMN),
  scale: objectOf(
    { specReplicasPath: PATH, statusReplicasPath: PATH },
    { labelSelectorPath: PATH },
  ),
  selectable: listOf(PATH),
};

/** The tags that become CEL rules, on a kind or on any type in it. */
export const RULE_TAGS: Checks = {
  "x-kubernetes-validations": listOf(
    objectOf(
      { rule: TEXT },
      {
        message: STRING,
        messageExpression: STRING,
        fieldPath: STRING,
        reason: oneOf(
          "FieldValueInvalid",
          "FieldValueForbidden",
          "FieldValueRequired",
          "FieldValueDuplicate",
        ),
        optionalOldSelf: FLAG,
      },
    ),
  ),
  immutable: heldFields({ except: objectOf({ from: STRING, to: STRING }, {}) }),
  growonly: heldFields({ unless: TEXT }),
  check: listOf(
    objectOf({ rule: TEXT, message: TEXT }, { each: listOf(TEXT), when: TEXT, unless: TEXT }),
  ),
};

/** The compiler's own tags, which the schema generator must pass on. */
export const SCHEMA_TAGS: Checks = {
  ...RULE_TAGS,
  "x-kubernetes-int-or-string": FLAG,
  "x-kubernetes-list-map-keys": listOf(TEXT),
  "x-kubernetes-list-type": oneOf("atomic", "set", "map"),
  "x-kubernetes-map-type": oneOf("atomic", "granular"),
  "x-kubernetes-preserve-unknown-fields": FLAG,
  anyCase: FLAG,
  recursionDepth: COUNT,
};

/** Every tag that changes a CRD, with the check of its value. */
export const SETTING_TAGS: ReadonlyMap<string, Check> = new Map(
  Object.entries({
    ...KIND_TAGS,
    ...SCHEMA_TAGS,
    asType: TEXT,
    default: ANY,
    format: TEXT,
    maxItems: COUNT,
    maxLength: COUNT,
    maxProperties: COUNT,
    maximum: NUMBER,
    minItems: COUNT,
    minLength: COUNT,
    minProperties: COUNT,
    minimum: NUMBER,
    multipleOf: NUMBER,
    nullable: is("true or left out", (value) => value !== false),
    pattern: TEXT,
    uniqueItems: FLAG,
  }),
);

/** The value of a tag, which is usable only if there are no problems. */
interface TagValue {
  readonly value: unknown;
  readonly problems: readonly string[];
}

/** Parses one of the {@link SETTING_TAGS}. As in the schema generator, no text means true. */
export function parseTag(tag: ts.JSDocTag, isOnKind: boolean): TagValue {
  const name = tag.tagName.text;
  const text = ts.getTextOfJSDocComment(tag.comment)?.trim() ?? "";
  const check = (value: unknown): readonly string[] =>
    SETTING_TAGS.get(name)?.(value, `@${name}`) ?? [];
  if (name === "pattern") return { value: text, problems: check(text) };
  try {
    const value = (isOnKind ? parseOnKind : parseJson5)(text === "" ? "true" : text);
    return { value, problems: check(value) };
  } catch (cause) {
    // A string needs no quotes, as in `@format email`.
    const problems = check(text);
    const isPlain = problems.length === 0 || !/^[[{]/.test(text);
    if (isPlain && !(cause instanceof LossError)) return { value: text, problems };
    return { value: text, problems: [`@${name} cannot be read: ${errorMessage(cause)}`] };
  }
}

/** The tags of a kind may also be YAML, as in `{group: example.com}` or `'.labels.a\.io'`. */
function parseOnKind(text: string): unknown {
  const yaml = parseDocument(text);
  const isYaml = yaml.errors.length === 0 && yaml.warnings.length === 0;
  const singleQuoted: unknown[] = [];
  visitYaml(yaml, {
    Scalar(_key, { type, value }) {
      if (type === "QUOTE_SINGLE") singleQuoted.push(value);
    },
  });
  // Both languages may accept such a string, but only YAML keeps its backslashes.
  if (isYaml && singleQuoted.join("").includes("\\")) return yaml.toJS() as unknown;
  try {
    // The indentation of a continued line is not part of the string.
    return parseJson5(text.replace(/(\\\r?\n)[ \t]+/g, "$1"));
  } catch (cause) {
    if (!isYaml) throw cause;
    return yaml.toJS() as unknown;
  }
}

/** A text is valid JSON5, but a part of it would be lost. */
class LossError extends Error {
  override readonly name = "LossError";
}

/** Throws {@link LossError} for a repeated key, and for a backslash that escapes nothing. */
function parseJson5(text: string): unknown {
  const value = JSON5.parse<unknown>(text);
  const lost = text.match(/\\./g)?.find((escape) => /[^\\/'"bfnrtvux0]/.test(escape));
  if (lost !== undefined) throw new LossError(`JSON5 drops the backslash of ${lost}; write two`);
  const visit = (node: ts.Node): void => {
    const members = ts.isObjectLiteralExpression(node) ? [...node.properties] : [];
    const keys = members.flatMap(({ name }) =>
      name !== undefined && "text" in name ? [name.text] : [],
    );
    const repeated = keys.find((key, index) => keys.indexOf(key) !== index);
    if (repeated !== undefined) throw new LossError(`the key ${repeated} appears twice`);
    ts.forEachChild(node, visit);
  };
  visit(ts.parseJsonText("tag.json", text));
  return value;
}
