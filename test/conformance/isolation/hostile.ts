// Generates documents with extreme values that the OpenAPI schemas of the CRDs allow. They may
// break a validation rule across fields, so they are a superset of what an API server admits.
import * as fc from "fast-check";

import type { Manifest } from "../kinds/api-server.ts";
import { specSchema, type Schema } from "../mutation/schema.ts";

const PIECES = [
  ...["🚀", "é", "\u212a", "\u0000", "\u007f", "\u0085", "\u2028", "\ufeff", "\uffff", "\ud83d"],
  ...['"', "\\", "\n", "%", "{{", "/", "__proto__", "constructor", "a"],
];
const text = fc
  .array(fc.constantFrom(...PIECES), { minLength: 1, maxLength: 4 })
  .map((all) => all.join(""));

const literal = fc.oneof(
  text.map((value) => `"${value.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`),
  fc.constantFrom(
    "1e21",
    "1e-7",
    "1e999",
    "9223372036854775807",
    "18446744073709551615u",
    "b'\\xff'",
  ),
);

/** A CEL expression over `field`. Most are valid, so that most documents reach a gateway. */
function expression(field: "caller.id" | "object.id"): fc.Arbitrary<string> {
  // Rules have no matches().
  const search = field === "object.id" ? "matches" : "contains";
  const test = literal.chain((value) =>
    fc.constantFrom(
      `[${value}].exists(x, dyn(x) == ${field})`,
      `[${value}, ${value}].all(x, dyn(x) != ${field})`,
      `${field}.split(string(${value})).exists_one(x, x.lowerAscii() == "")`,
      `{"k": ${value}}.k == dyn(${field})`,
      `${field}.${search}(string(${value}))`,
    ),
  );
  const hugeType = `size([1]${".map(a, {a: a})".repeat(28)}) > 0`;
  return fc.oneof(
    {
      weight: 14,
      arbitrary: fc.array(test, { minLength: 1, maxLength: 2 }).map((all) => all.join(" || ")),
    },
    { weight: 1, arbitrary: fc.oneof(text, fc.constant(hugeType)) },
  );
}

const URLS = ["http://[:1", "http://h:99999", "grpc://%", "https://🚀/\u007f", "http://h:0/{x}"];

function valueOf(schema: Schema): fc.Arbitrary<unknown> {
  const { type, pattern, minimum = 0, maximum = 2 ** 31 - 1, maxLength = 256 } = schema;
  if (schema.enum !== undefined) return fc.constantFrom(...schema.enum);
  if (type === "boolean") return fc.boolean();
  if (type === "integer" || type === "number") return fc.constantFrom(minimum, maximum);
  if (type === "array") return valueOf(schema.items ?? {}).map((item) => [item]);
  if (type === "object") {
    const { required = [], properties = {} } = schema;
    return fc.record(
      Object.fromEntries(required.map((name) => [name, valueOf(properties[name] ?? {})])),
    );
  }
  const longest = text.map((one) => one.repeat(Math.max(1, Math.floor(maxLength / one.length))));
  const rule = new RegExp(pattern ?? "");
  const special = [...PIECES, ...URLS, "a".repeat(maxLength)].filter((one) => rule.test(one));
  const usual = pattern === undefined ? fc.oneof(text, longest) : fc.stringMatching(rule);
  return fc
    .oneof(usual, ...special.map((one) => fc.constant(one)).slice(-5))
    .filter((one) => one.length <= maxLength && one.length >= (schema.minLength ?? 0));
}

type Path = readonly (string | number)[];
type Edit = readonly [Path, unknown];

/** One arbitrary edit for each property that an object of the document has or could have. */
function editsOf(value: unknown, schema: Schema, path: Path): readonly fc.Arbitrary<Edit>[] {
  if (Array.isArray(value)) {
    return value.flatMap((item, at) => editsOf(item, schema.items ?? {}, [...path, at]));
  }
  if (typeof value === "object" && value !== null) {
    const fields = value as Readonly<Record<string, unknown>>;
    return Object.entries(schema.properties ?? {}).flatMap(([name, below]) =>
      editsOf(fields[name], below, [...path, name]),
    );
  }
  return [fc.tuple(fc.constant(path), valueOf(schema))];
}

function edited(value: unknown, [[step, ...rest], to]: Edit): unknown {
  if (step === undefined) return to;
  const copy = structuredClone(value ?? {}) as Record<string | number, unknown>;
  copy[step] = edited(copy[step], [rest, to]);
  return copy;
}

/** Variants of the document. `classPath` leads from its spec to a class with a function. */
export function hostileVariants(base: Manifest, classPath: Path): fc.Arbitrary<Manifest> {
  const edit = (path: Path, values: fc.Arbitrary<unknown>): fc.Arbitrary<Edit> =>
    fc.tuple(fc.constant([...classPath, ...path]), values);
  const anyEdit = fc.oneof(...editsOf(base.spec, specSchema(base.kind), []));
  const options = fc.record({ name: fc.constantFrom("unit", "__proto__"), value: text });
  return fc
    .tuple(
      edit(["allow", "call"], expression("caller.id")),
      edit(["functions", 0, "condition"], expression("object.id")),
      edit(["functions", 0, "defaultArgs"], fc.array(options, { maxLength: 1 })),
      // Many of these edits make the document invalid, so some documents get none of them.
      fc.oneof(fc.constant([]), fc.array(anyEdit, { maxLength: 2 })),
    )
    .map(([rule, condition, defaults, others]) => ({
      ...base,
      spec: [rule, condition, defaults, ...others].reduce(edited, base.spec),
    }));
}
