// Makes a status fit the schema of its CRD. The API server's refusal names each bound that the
// status exceeds, so an operator needs neither a copy of the schema nor the right to read CRDs.
// Pure.

import { isDeepStrictEqual } from "node:util";

import { cutText } from "#api/base/index.ts";
import type { Condition } from "#api/meta/index.ts";

import type { Excess } from "../client/errors.ts";
import { SUMMARY } from "./failure.ts";

/** A pattern of a name or an id refuses this mark, so such a text is never stored cut. */
const CUT_MARK = "...";

/** A status that is within the bounds, and the paths at which it has lost something. */
export interface FittedStatus {
  readonly status: unknown;
  readonly paths: readonly string[];
}

/**
 * Keeps the first of several entries with one key, and the beginning of long lists and texts. Lists
 * in the fields `records` keep their length. Returns undefined if nothing can be removed.
 */
export function fitStatus(
  given: unknown,
  excesses: readonly Excess[],
  records: readonly string[],
): FittedStatus | undefined {
  let status = given;
  const paths = new Set<string>();
  for (const excess of excesses) {
    const [root, ...steps] = excess.path.split(".");
    const [field = ""] = steps;
    if (root !== "status" || (excess.kind === "items" && records.includes(field))) continue;
    const fitted = changeAt(status, steps, (value) => fit(value, excess));
    if (!isDeepStrictEqual(fitted, status)) paths.add(excess.path);
    status = fitted;
  }
  return paths.size === 0 ? undefined : { status, paths: [...paths] };
}

/** Changes the value at these fields, in every item of the lists on the way. */
function changeAt(
  value: unknown,
  [name, ...rest]: readonly string[],
  change: (value: unknown) => unknown,
): unknown {
  if (name === undefined) return change(value);
  if (Array.isArray(value)) return value.map((item) => changeAt(item, [name, ...rest], change));
  if (typeof value !== "object" || value === null || !Object.hasOwn(value, name)) return value;
  return { ...value, [name]: changeAt(memberOf(value, name), rest, change) };
}

function fit(value: unknown, excess: Excess): unknown {
  if (excess.kind === "length") {
    if (Array.isArray(value)) return value.map((item) => fit(item, excess));
    if (typeof value !== "string" || value.length <= excess.max) return value;
    return cutText(value, Math.max(0, excess.max - CUT_MARK.length)) + CUT_MARK;
  }
  if (!Array.isArray(value)) return value;
  if (excess.kind === "duplicates") return distinct(value, excess.keys);
  const isConditions = excess.path === "status.conditions";
  return (isConditions ? summaryFirst(value) : value).slice(0, excess.max);
}

function distinct(items: readonly unknown[], keys: readonly string[]): readonly unknown[] {
  const seen = new Set<string>();
  return items.filter((item) => {
    const key = JSON.stringify(keys.length === 0 ? item : keys.map((one) => memberOf(item, one)));
    return !seen.has(key) && Boolean(seen.add(key));
  });
}

/** Tools read Ready, Reconciling and Stalled, so these must survive a cut. */
function summaryFirst(conditions: readonly Condition[]): readonly Condition[] {
  return conditions.toSorted((a, b) => Number(SUMMARY.has(b.type)) - Number(SUMMARY.has(a.type)));
}

function memberOf(value: unknown, name: string): unknown {
  return (value as Readonly<Record<string, unknown>>)[name];
}
