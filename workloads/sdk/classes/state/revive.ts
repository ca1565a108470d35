// The inverse of values.ts: restores the types of parsed JSON, from the note or from a field's
// initial value. A part without the expected JSON form was written by another client, and stays
// unchanged.
import { bufferOf, builtInOf, decodeBase64 } from "./built-ins.ts";
import { isPlainObject } from "./values.ts";

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;

const nullAs =
  (value: unknown) =>
  (json: unknown): unknown =>
    json === null ? value : json;

const REVIVERS: ReadonlyMap<string, (json: unknown) => unknown> = new Map([
  ["undefined", nullAs(undefined)],
  ["NaN", nullAs(Number.NaN)],
  ["Infinity", nullAs(Number.POSITIVE_INFINITY)],
  ["-Infinity", nullAs(Number.NEGATIVE_INFINITY)],
  ["bigint", asBigint],
  ["Date", asDate],
  ["Map", asMap],
  ["Set", asSet],
  ["Uint8Array", asBytes],
  ["ArrayBuffer", asArrayBuffer],
  ["Buffer", asBuffer],
]);

/** Parses JSON and applies its note. Throws if either is malformed or names an unknown type. */
export function decodeValue(json: string, note: string): unknown {
  const value: unknown = JSON.parse(json);
  return note === "" ? value : withNote(value, JSON.parse(note));
}

/** Gives JSON without a note the types of the initial value and of its properties. */
export function withTypesOf(initial: unknown, json: unknown): unknown {
  if (!isPlainObject(initial)) {
    const revive = REVIVERS.get(typeNameOf(initial));
    return revive === undefined ? json : revive(json);
  }
  if (!isPlainObject(json)) return json;
  for (const key of Object.keys(initial)) {
    if (Object.hasOwn(json, key)) json[key] = withTypesOf(initial[key], json[key]);
  }
  return json;
}

/** Whether {@link withTypesOf} may change JSON because of this initial value. */
export function impliesTypes(initial: unknown): boolean {
  if (isPlainObject(initial)) return Object.values(initial).some(impliesTypes);
  return REVIVERS.has(typeNameOf(initial));
}

function typeNameOf(value: unknown): string {
  if (typeof value === "object") return (value === null ? undefined : builtInOf(value)) ?? "object";
  return typeof value === "number" && !Number.isFinite(value) ? String(value) : typeof value;
}

function withNote(json: unknown, note: unknown): unknown {
  if (typeof note === "string") {
    const revive = REVIVERS.get(note);
    if (revive === undefined) throw new Error(`its type note names the unknown type ${note}`);
    return revive(json);
  }
  if (Array.isArray(note)) return withNote(withNote(json, note[1]), note[0]);
  if (!isPlainObject(note)) throw new Error("its type note is malformed");
  if (typeof json !== "object" || json === null) return json;
  const parts = json as Record<string, unknown>;
  for (const [key, part] of Object.entries(note)) {
    if (Object.prototype.propertyIsEnumerable.call(parts, key))
      parts[key] = withNote(parts[key], part);
  }
  return json;
}

function asBigint(json: unknown): unknown {
  if (typeof json === "number") return Number.isSafeInteger(json) ? BigInt(json) : json;
  return typeof json === "string" && /^-?\d+$/.test(json) ? BigInt(json) : json;
}

function asDate(json: unknown): unknown {
  if (typeof json !== "string" && typeof json !== "number") return json;
  const date = new Date(json);
  return Number.isNaN(date.getTime()) ? json : date;
}

function asMap(json: unknown): unknown {
  if (isPlainObject(json)) return new Map(Object.entries(json));
  const isPair = (item: unknown): item is [unknown, unknown] =>
    Array.isArray(item) && item.length === 2;
  return Array.isArray(json) && json.every(isPair) ? new Map(json) : json;
}

/** Restores a Set. Also accepts {}, which JSON.stringify writes for every Set. */
function asSet(json: unknown): unknown {
  if (isPlainObject(json) && Object.keys(json).length === 0) return new Set();
  return Array.isArray(json) ? new Set(json) : json;
}

/**
 * Restores a Uint8Array. Also accepts the object with indexes as keys that JSON.stringify writes.
 */
function asBytes(json: unknown): unknown {
  if (typeof json === "string") return BASE64.test(json) ? decodeBase64(json) : json;
  const bytes = isPlainObject(json) ? Object.values(json) : json;
  return isByteList(bytes) ? Uint8Array.from(bytes) : json;
}

function asArrayBuffer(json: unknown): unknown {
  const bytes = asBytes(json);
  return bytes instanceof Uint8Array ? bytes.buffer : json;
}

function asBuffer(json: unknown): unknown {
  const data = isPlainObject(json) ? json["data"] : undefined;
  return isByteList(data) ? bufferOf(data) : json;
}

function isByteList(json: unknown): json is number[] {
  return (
    Array.isArray(json) && json.every((byte) => typeof byte === "number" && byte === (byte & 0xff))
  );
}
