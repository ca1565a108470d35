// The keys by which a live query learns that a write may concern it (docs/design/live.md).
//
// A query has equal values for the first fields of an index, and its key is their hash. A position
// has the key of each of its prefixes. So an object that matches a query, before or after a write,
// has the key of that query. A collision only causes a needless run.
import { utf8Encode, type Hasher } from "#api/base/index.ts";
import { isScalar, type Query } from "#api/workload/oaas/classes/indexes.ts";

import { encodedValuesOf, positionOf } from "./positions.ts";

/** The key of a query. Without an equal value, it is a key of every position. */
export function keyOfQuery(hasher: Hasher, where: Query["where"]): number {
  const equal = Object.entries(where).filter(([, condition]) => isScalar(condition));
  const fields = equal.map(([field]) => field);
  const values = equal.map(([, value]) => value);
  return keyOf(hasher, fields, encodedValuesOf(positionOf(values, "")));
}

/** The keys of all queries that can find an object at this position of an index. */
export function keysOfPosition(
  hasher: Hasher,
  fields: readonly string[],
  position: string,
): readonly number[] {
  const values = encodedValuesOf(position);
  return Array.from({ length: values.length + 1 }, (_, count) =>
    keyOf(hasher, fields, values.slice(0, count)),
  );
}

/** The pairs are sorted, because a method does not know the order of another class's fields. */
function keyOf(hasher: Hasher, fields: readonly string[], values: readonly string[]): number {
  const pairs = values.map((value, at) => `${fields[at]}=${value}`).sort();
  return Number(BigInt.asUintN(32, hasher(utf8Encode(pairs.join()))));
}
