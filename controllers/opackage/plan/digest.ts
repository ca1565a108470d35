// Digests of plain values, by which plans notice a change.

import { utf8Encode } from "#api/base/index.ts";
import { sha256Hex } from "#api/meta/index.ts";

const HASH_DIGITS = 16;

/** 16 hex digits that depend on the value and not on the order of its keys. */
export function hashOf(value: unknown): string {
  return sha256Hex(utf8Encode(stableJson(value))).slice(0, HASH_DIGITS);
}

/** JSON with sorted keys: equal values give equal text. */
function stableJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(stableJson).join(",")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const fields = Object.entries(value)
    .filter(([, field]) => field !== undefined)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, field]) => `${JSON.stringify(key)}:${stableJson(field)}`);
  return `{${fields.join(",")}}`;
}
