// Types and builders that describe the chart's values. Each value has a default, a sentence and a
// JSON schema, from which values.yaml and values.schema.json are written.

/** A JSON schema, draft 7. */
export type Schema = Readonly<Record<string, unknown>>;

/** One value of the chart, with its description, schema and default. */
export interface Value {
  readonly describe: string;
  readonly schema: Schema;
  readonly default: unknown;
}

/** A group of chart values by name. The schema refuses a misspelt name. */
export interface Group {
  readonly describe: string;
  readonly values: Readonly<Record<string, Value | Group>>;
}

/** A value with a schema. */
export function value(describe: string, schema: Schema, byDefault: unknown): Value {
  return { describe, schema, default: byDefault };
}

/** Defines a group of chart values. */
export function group(describe: string, values: Group["values"]): Group {
  return { describe, values };
}

/** An object with these properties and no others. */
export function closed(properties: Readonly<Record<string, Schema>>): Schema {
  return { type: "object", additionalProperties: false, properties };
}

/** The schema of a string. */
export const TEXT: Schema = { type: "string" };
/** The schema of a boolean. */
export const SWITCH: Schema = { type: "boolean" };
/** The schema of a map of strings, such as labels. */
export const TEXT_MAP: Schema = { type: "object", additionalProperties: TEXT };

/** Returns the schema of a list of these items. */
export function listOf(items: Schema): Schema {
  return { type: "array", items };
}

/** The name of a Kubernetes object. */
export const NAME: Schema = {
  type: "string",
  maxLength: 253,
  pattern: "^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$",
};

/** The schema of a string that must be one of these words. */
export function oneOf(...words: readonly string[]): Schema {
  return { type: "string", enum: words };
}

const QUANTITIES: Schema = {
  type: "object",
  additionalProperties: { type: ["string", "number"], pattern: "^[0-9.]+([a-zA-Z]+|e[0-9]+)?$" },
};

/** Resources of a container. */
export const RESOURCES: Schema = closed({ requests: QUANTITIES, limits: QUANTITIES });

/** Tolerations of pods. */
export const TOLERATIONS: Schema = listOf(
  closed({
    key: TEXT,
    operator: oneOf("Exists", "Equal"),
    value: TEXT,
    effect: oneOf("NoSchedule", "PreferNoSchedule", "NoExecute"),
    tolerationSeconds: { type: "integer" },
  }),
);

/** Affinity of pods; the API server checks what is below its three parts. */
export const AFFINITY: Schema = closed({
  nodeAffinity: { type: "object" },
  podAffinity: { type: "object" },
  podAntiAffinity: { type: "object" },
});

/** The JSON schema of a group. */
export function schemaOf({ describe, values }: Group): Schema {
  const properties = Object.entries(values).map(([name, one]) => [
    name,
    "values" in one ? schemaOf(one) : { description: one.describe, ...one.schema },
  ]);
  return {
    description: describe,
    ...closed(Object.fromEntries(properties) as Record<string, Schema>),
  };
}

/** The defaults of a group. */
export function defaultsOf({ values }: Group): Readonly<Record<string, unknown>> {
  return Object.fromEntries(
    Object.entries(values).map(([name, one]) => [
      name,
      "values" in one ? defaultsOf(one) : one.default,
    ]),
  );
}
