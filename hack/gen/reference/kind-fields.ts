// The cells that describe one field of a CRD: its type, bounds, default and description.

import { asList, asSchema, isSchema, type Schema } from "../crd/schema.ts";

/** Types of Kubernetes that the kinds embed, each recognized by exactly these fields. */
const KUBERNETES_TYPES: Readonly<Record<string, string>> = {
  "lastTransitionTime message observedGeneration reason status type": "Condition",
  "limits requests": "ResourceRequirements",
  "matchExpressions matchLabels": "LabelSelector",
  "name value valueFrom": "EnvVar",
  "configMapRef prefix secretRef": "EnvFromSource",
  "effect key operator tolerationSeconds value": "Toleration",
  ["exec failureThreshold grpc httpGet initialDelaySeconds periodSeconds successThreshold " +
  "tcpSocket timeoutSeconds"]: "Probe",
};

/** Maximums that only state the range of an integer type, which the page need not repeat. */
const TYPE_MAXIMUMS: readonly unknown[] = [2 ** 31 - 1, Number.MAX_SAFE_INTEGER];

/** A sentence that begins with "Default", up to the next sentence. */
const DEFAULT_SENTENCE = /(?<=^|\. )Default:? (?!is |to )(.+?)\.(?: (?=[A-Z`])|$)/;

/** The items of a list or the values of a map; undefined for any other type. */
export function elementOf(schema: Schema): Schema | undefined {
  return [schema["items"], schema["additionalProperties"]].find(isSchema);
}

/** The name of the Kubernetes type that an object is; undefined if it is one of this project. */
export function kubernetesTypeOf(schema: Schema): string | undefined {
  return KUBERNETES_TYPES[Object.keys(asSchema(schema["properties"])).sort().join(" ")];
}

/** The type of a field that is no list, no map and no object with fields. */
export function scalarTypeOf(schema: Schema): string {
  const values = asList(schema["enum"]);
  if (values.length > 0) return values.map((value) => `\`${String(value)}\``).join(", ");
  if (schema["x-kubernetes-int-or-string"] === true) return "integer or string";
  const name = schema["format"] ?? schema["type"];
  return typeof name === "string" ? name : "any";
}

/** The bounds of a value, without those of its elements, such as "1 to 32 items". */
export function boundsOf(schema: Schema): readonly string[] {
  const maximum = TYPE_MAXIMUMS.includes(schema["maximum"]) ? undefined : schema["maximum"];
  const keys = asList(schema["x-kubernetes-list-map-keys"]).map((key) => `\`${String(key)}\``);
  return [
    rangeOf(schema["minimum"], maximum, ""),
    rangeOf(schema["minLength"], schema["maxLength"], " characters"),
    rangeOf(schema["minItems"], schema["maxItems"], " items"),
    rangeOf(schema["minProperties"], schema["maxProperties"], " entries"),
    schema["x-kubernetes-list-type"] === "set" ? "no duplicates" : "",
    keys.length > 0 ? `unique by ${keys.join(" and ")}` : "",
  ].filter((bound) => bound !== "");
}

function rangeOf(min: unknown, max: unknown, unit: string): string {
  if (typeof max !== "number") return typeof min === "number" ? `at least ${min}${unit}` : "";
  if (typeof min !== "number") return `at most ${max}${unit}`;
  return min === max ? `${max}${unit}` : `${min} to ${max}${unit}`;
}

/**
 * Separates the default of a field from the rest of its description. The controllers apply most
 * defaults, so the schema states them only in a sentence of the description.
 */
export function describe(schema: Schema): { readonly text: string; readonly fallback: string } {
  const description = schema["description"];
  const text = typeof description === "string" ? description.replaceAll(/\s+/g, " ") : "";
  if ("default" in schema) return { text, fallback: `\`${JSON.stringify(schema["default"])}\`` };
  const fallback = DEFAULT_SENTENCE.exec(text)?.[1] ?? "";
  return { text: text.replace(DEFAULT_SENTENCE, "").trim(), fallback };
}

/** The messages of the CEL rules that the API server checks on this value. */
export function checksOf(schema: Schema): readonly string[] {
  return asList(schema["x-kubernetes-validations"])
    .map(asSchema)
    .map((check) => String(check["message"] ?? check["rule"]));
}
