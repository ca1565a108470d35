// The position of an object in an index is a text whose UTF-8 sorts like its values, and then like
// its id:
//
//   | value | ... | ":" | id |
//
//   null     "0"
//   boolean  "1", then "0" or "1"
//   number   "2", then the 16 hexadecimal digits of its float64, with the bits that make it sort
//   text     "3", its first INDEXED_CHARACTERS with U+0000 and U+0001 escaped, and U+0000
//   other    "4"
//
// A value is followed by a digit or ":", so "~" after it is above all positions that begin with it.
import { parseJson, utf8Decode } from "#api/base/index.ts";
import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import type { Bounds, Query, Scalar } from "#api/workload/oaas/classes/indexes.ts";
import { INDEXED_CHARACTERS, isScalar } from "#api/workload/oaas/classes/indexes.ts";
import { compareText } from "#workloads/core/grid/store/index.ts";

type Content = Omit<IndexDefinition, "name">;

const ABOVE = "~";
const BELOW = "/";
const INFINITIES: ReadonlyMap<unknown, number> = new Map([
  ['"Infinity"', Infinity],
  ['"-Infinity"', -Infinity],
]);
const ENCODED_VALUE = /0|1[01]|2[0-9a-f]{16}|3[^\0]*\0|4/gy;
const float = new DataView(new ArrayBuffer(8));

/** The positions from `start` up to but without `end` include all that a query matches. */
export interface QueryPlan {
  readonly start: string;
  readonly end: string;
  /** Decides on the whole values, of which a position may have only the start. */
  matches(values: readonly unknown[]): boolean;
}

/** A stored field: its JSON, and its type note, which says what a null stands for. */
export interface StoredField {
  readonly data: Uint8Array;
  readonly note: string;
}

/** The indexed values of an object. `fieldOf` returns undefined for an absent field. */
export function valuesOf(
  { fields, initial }: Content,
  fieldOf: (field: string) => StoredField | undefined,
): readonly unknown[] {
  return fields.map((field, at) => {
    const stored = fieldOf(field);
    const value = parseJson((stored === undefined ? initial[at] : utf8Decode(stored.data)) ?? "");
    return value === null ? (INFINITIES.get(stored?.note) ?? null) : value;
  });
}

/** The position of an object with these values. */
export function positionOf(values: readonly unknown[], id: string): string {
  return `${values.map(encode).join("")}:${id}`;
}

/** The values at the start of a position, each as it is encoded there. */
export function encodedValuesOf(position: string): readonly string[] {
  return position.match(ENCODED_VALUE) ?? [];
}

/** A text after which a query in this direction finds all its results. */
export function originOf(isReverse: boolean): string {
  return isReverse ? ABOVE : BELOW;
}

/** Plans a query on an index. A text in place of the plan says why the index cannot serve it. */
export function planQuery({ index, where }: Query, { fields }: Content): QueryPlan | string {
  const names = Object.keys(where);
  const used = fields.slice(0, names.length);
  const order = `index ${index} has the fields ${fields.join(", ")}`;
  const other = names.find((name) => !fields.includes(name));
  if (other !== undefined) return `${order}, so where cannot name ${other}`;
  const skipped = used.find((field) => !names.includes(field));
  if (skipped !== undefined) return `${order}, so where must also name ${skipped}`;
  const conditions = used.map((field) => where[field] ?? null);
  const rangeAt = conditions.findIndex((condition) => !isScalar(condition));
  if (rangeAt >= 0 && rangeAt < conditions.length - 1) {
    return `${order}, so where cannot name a field after the range of ${used[rangeAt]}`;
  }
  const prefix = conditions.filter(isScalar).map(encode).join("");
  const [start, end] = rangeAt < 0 ? ["", ABOVE] : rangeOf(conditions[rangeAt] as Bounds);
  const matches = (values: readonly unknown[]): boolean =>
    conditions.every((condition, at) => holds(condition, values[at]));
  return { start: prefix + start, end: prefix + end, matches };
}

/** A text that its position cuts short is included, because the rest of it decides. */
function rangeOf({ gt, gte, lt, lte }: Bounds): readonly [string, string] {
  const [low, high] = [gt ?? gte, lt ?? lte];
  const type = encode(low ?? high).slice(0, 1);
  const isExact = (bound: Scalar | undefined): boolean =>
    bound !== undefined && !(typeof bound === "string" && bound.length >= INDEXED_CHARACTERS);
  return [
    low === undefined ? type : encode(low) + (isExact(gt) ? ABOVE : ""),
    high === undefined ? String(Number(type) + 1) : encode(high) + (isExact(lt) ? "" : ABOVE),
  ];
}

function holds(condition: Scalar | Bounds, value: unknown): boolean {
  if (isScalar(condition)) return value === condition;
  const { gt, gte, lt, lte } = condition;
  if (typeof value !== typeof (gt ?? gte ?? lt ?? lte)) return false;
  const against = (bound: Scalar): number =>
    typeof bound === "string" ? compareText(String(value), bound) : Number(value) - Number(bound);
  return (
    (gt === undefined || against(gt) > 0) &&
    (gte === undefined || against(gte) >= 0) &&
    (lt === undefined || against(lt) < 0) &&
    (lte === undefined || against(lte) <= 0)
  );
}

function encode(value: unknown): string {
  if (value === null) return "0";
  if (typeof value === "boolean") return value ? "11" : "10";
  if (typeof value === "number") return `2${encodeNumber(value)}`;
  return typeof value === "string" ? `3${encodeText(value)}\u0000` : "4";
}

/** Inverts all bits of a negative number, and the sign of any other. */
function encodeNumber(value: number): string {
  float.setFloat64(0, value === 0 ? 0 : value);
  const [high, low] = [float.getUint32(0), float.getUint32(4)];
  const words = value < 0 ? [~high, ~low] : [high ^ 0x8000_0000, low];
  return words.map((word) => (word >>> 0).toString(16).padStart(8, "0")).join("");
}

function encodeText(text: string): string {
  const characters = Array.from(text.slice(0, 2 * INDEXED_CHARACTERS)).slice(0, INDEXED_CHARACTERS);
  return characters.map(encodeCharacter).join("");
}

function encodeCharacter(character: string): string {
  const code = character.codePointAt(0) ?? 0;
  if (code <= 1) return String.fromCharCode(1, code + 1);
  // UTF-8 cannot hold half of a surrogate pair.
  return code >= 0xd800 && code <= 0xdfff ? "\ufffd" : character;
}
