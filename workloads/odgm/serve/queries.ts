// Prepares a listing that has a query: chooses its index, and checks what the caller may see. The
// files of listings then read and merge its pages.
import { utf8Encode } from "#api/base/index.ts";
import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import { contentOf, parseQuery, shapeOf } from "#api/workload/oaas/classes/indexes.ts";
import { hiddenAccess, type HiddenEntries } from "#workloads/core/grid/entries/index.ts";
import { chooseIndex, type IndexScan } from "#workloads/core/grid/indexes/index.ts";
import type { CursorScope } from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { refuse } from "../base/errors.ts";
import type { ServedCollection } from "../member/collection.ts";
import { allows } from "../shards/call-format.ts";
import { indexesOf } from "../shards/indexes.ts";
import { refuseHidden } from "./class-state.ts";

/** A query that an index of its class can serve. */
export interface PageQuery extends IndexScan {
  /** As the caller has sent it. */
  readonly json: string;
  /** Names the index and the direction, so that no cursor continues in another order. */
  readonly scope: CursorScope;
}

/** Throws the refusal of a query that is invalid, or that names a hidden field. */
export function prepareQuery(
  json: string,
  { name, spec, isHashed }: Pick<ServedCollection, "isHashed" | "name" | "spec">,
  hidden: HiddenEntries,
): PageQuery {
  const query = parseQuery(json);
  if (typeof query === "string") throw refuse("INVALID_QUERY", query);
  if (spec.shardType === "Mst" || !isHashed) {
    throw refuse("UNSUPPORTED", "queries need Hashed partitioning on Basic or Raft shards");
  }
  if (!allows(spec, "indexes")) {
    throw refuse("UNSUPPORTED", `class ${name} has no indexes while it defers new formats`);
  }
  const { index, shape } = query;
  const isMeant = (one: IndexDefinition): boolean =>
    shape === undefined || (one.name === index && shapeOf(one) === shape);
  const indexes = indexesOf(spec).filter(isMeant);
  if (shape !== undefined && indexes.length === 0) {
    throw refuse("INDEX_NOT_READY", `index ${index} of this version of ${name} is not defined yet`);
  }
  const scan = chooseIndex(query, indexes);
  if (typeof scan === "string") throw refuse("INVALID_QUERY", `class ${name}: ${scan}`);
  // The order and the cursor show the values of all fields of the index.
  const { definition, select, reverse } = scan;
  const closed = [...definition.fields, ...select].find((key) => hiddenAccess(key, hidden));
  if (closed !== undefined) throw refuseHidden(name, closed, hidden);
  const id = xxh3(utf8Encode(contentOf(definition))).toString(16);
  return { ...scan, json, scope: { kind: "query", id, reverse } };
}
