// The queries of a watched run, as the gateway needs them to repeat it after a change.
import { QUERIED_CLASSES_MAX, QUERY_KEYS_MAX } from "#api/workload/oaas/calls/watch.ts";
import type { QueriedClass } from "#api/workload/oaas/calls/watch.ts";
import { parseQuery } from "#api/workload/oaas/classes/indexes.ts";
import { keyOfQuery } from "#workloads/core/grid/indexes/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import type { PageRequest } from "../../object-queries.ts";

/** Collects the queries of one run. */
export class QueryLog {
  readonly #classes = new Map<string, { count: number; readonly keys: Set<number> }>();

  /** A class with too many keys gets the one key that every write has. */
  get classes(): readonly QueriedClass[] {
    return [...this.#classes].map(([cls, { count, keys }]) => ({
      cls,
      count,
      keys: keys.size > QUERY_KEYS_MAX ? [keyOfQuery(xxh3, {})] : [...keys],
    }));
  }

  /** Notes a query before it is sent, because a method may catch its failure. */
  add({ class: cls, query }: PageRequest): void {
    const parsed = parseQuery(query);
    if (typeof parsed === "string") throw new Error(parsed);
    const known = this.#classes.get(cls) ?? { count: 0, keys: new Set() };
    if (known.count === 0 && this.#classes.size === QUERIED_CLASSES_MAX) {
      const limit = `a watched method can query ${QUERIED_CLASSES_MAX} classes`;
      throw new Error(`${limit}, and ${cls} is one more: watch several methods instead`);
    }
    this.#classes.set(cls, known);
    known.count += 1;
    if (known.keys.size <= QUERY_KEYS_MAX) known.keys.add(keyOfQuery(xxh3, parsed.where));
  }
}
