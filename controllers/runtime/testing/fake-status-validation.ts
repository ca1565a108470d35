// What the API server refuses in the status of a custom resource, in its words: duplicate keys, and
// values outside the bounds, patterns and enums of the schema. Types and CEL are not checked.
import type { StatusCause } from "../client/errors.ts";

/** The part of a structural schema that the fake server reads. `false` marks an absent field. */
export interface Schema {
  readonly properties?: Readonly<Record<string, Schema | false>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly required?: readonly string[];
  readonly enum?: readonly unknown[];
  readonly pattern?: string;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly maxProperties?: number;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly "x-kubernetes-list-type"?: string;
  readonly "x-kubernetes-list-map-keys"?: readonly string[];
  readonly "x-kubernetes-preserve-unknown-fields"?: boolean;
  readonly "x-kubernetes-embedded-resource"?: boolean;
}

/** A value with its schema and its path. */
interface Place {
  readonly value: unknown;
  readonly schema: Schema;
  readonly path: string;
}

/** One line for each key that a list of the status has twice. */
export function duplicateKeys(status: unknown, schema: Schema): readonly string[] {
  return placesIn({ value: status, schema, path: ".status" }, keyOf).flatMap((place) => {
    if (!Array.isArray(place.value)) return [];
    const seen = new Set<string>();
    return place.value
      .map((item, at) => keyOf(item, at, place.schema))
      .filter((key) => seen.has(key) || !seen.add(key))
      .map((key) => `${place.path}: duplicate entries for key [${key}]`);
  });
}

/** The causes with which the server refuses the values of the status. */
export function statusCauses(status: unknown, schema: Schema): readonly StatusCause[] {
  const root = { value: status, schema, path: "status" };
  return placesIn(root, (_item, at) => String(at)).flatMap(causesAt);
}

/** An item as server-side apply names it. */
function keyOf(item: unknown, at: number, list: Schema): string {
  if (list["x-kubernetes-list-type"] === "set") return `=${JSON.stringify(item)}`;
  const fields = item as Readonly<Record<string, unknown>>;
  const keys = list["x-kubernetes-list-map-keys"]?.toSorted();
  return keys?.map((key) => `${key}=${JSON.stringify(fields[key])}`).join(",") ?? String(at);
}

function placesIn(place: Place, nameOf: typeof keyOf): readonly Place[] {
  const { value, schema, path } = place;
  if (typeof value !== "object" || value === null) return [place];
  const isList = Array.isArray(value);
  const below = Object.entries(value).flatMap(([name, part]: [string, unknown]) => {
    const own = isList ? schema.items : (schema.properties?.[name] ?? schema.additionalProperties);
    if (typeof own !== "object" || part === undefined) return [];
    const step = isList ? `[${nameOf(part, Number(name), schema)}]` : `.${name}`;
    return placesIn({ value: part, schema: own, path: path + step }, nameOf);
  });
  return [place, ...below];
}

function causesAt({ value, schema, path: field }: Place): readonly StatusCause[] {
  const cause = (reason: string, message: string) => [{ reason, message, field }];
  if (schema.enum?.includes(value) === false) {
    return cause("FieldValueNotSupported", `Unsupported value: ${JSON.stringify(value)}`);
  }
  const size = sizeOf(value);
  if (size === undefined) return [];
  if (size > (schema.maxLength ?? Infinity)) {
    return cause("FieldValueTooLong", `Too long: may not be more than ${schema.maxLength} bytes`);
  }
  const most = schema.maxItems ?? schema.maxProperties ?? Infinity;
  if (size > most) {
    return cause("FieldValueTooMany", `Too many: ${size}: must have at most ${most} items`);
  }
  const least = schema.minLength ?? schema.minItems ?? schema.minimum ?? -Infinity;
  const { pattern = "", maximum = Infinity, required = [] } = schema;
  const isMalformed = typeof value === "string" && !new RegExp(pattern).test(value);
  if (size < least || size > maximum || isMalformed) {
    return cause("FieldValueInvalid", `Invalid value: ${JSON.stringify(value)}`);
  }
  return required
    .filter((name) => (value as Readonly<Record<string, unknown>>)[name] === undefined)
    .map((name) => ({
      reason: "FieldValueRequired",
      message: "Required value",
      field: `${field}.${name}`,
    }));
}

/** The number that the bounds of a value apply to. */
function sizeOf(value: unknown): number | undefined {
  if (typeof value === "number") return value;
  if (typeof value === "string") return Array.from(value).length;
  return typeof value === "object" && value !== null ? Object.keys(value).length : undefined;
}
