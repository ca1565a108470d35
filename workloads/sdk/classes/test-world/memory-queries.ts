// Answers the queries of a TestWorld by a full scan, in the order of the servers' indexes.
import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import { parseQuery } from "#api/workload/oaas/classes/indexes.ts";
import { chooseIndex, positionOf, valuesOf } from "#workloads/core/grid/indexes/index.ts";
import { compareText } from "#workloads/core/grid/store/index.ts";

import type { FoundPage, PageRequest } from "../../object-queries.ts";
import type { ObjectState } from "../../object-client.ts";
import { migrate, type Migration } from "../state/migrations.ts";
import { parseSystemEntry } from "../state/system-entry.ts";

/** What a query needs of its class. */
export interface IndexedClass {
  readonly indexes: readonly IndexDefinition[];
  readonly migrations: readonly Migration[];
}

/** The cursor is the position of the last result. */
export function findInMemory(
  request: PageRequest,
  { indexes, migrations }: IndexedClass,
  objects: readonly (readonly [id: string, state: ObjectState])[],
): FoundPage {
  const query = parseQuery(request.query);
  const scan = typeof query === "string" ? query : chooseIndex(query, indexes);
  if (typeof scan === "string") throw new Error(`class ${request.class}: ${scan}`);
  const { definition, plan, select } = scan;
  const compare = (a: string, b: string): number => compareText(a, b) * (scan.reverse ? -1 : 1);
  const after = request.cursor && Buffer.from(request.cursor).toString();
  const matches = objects.flatMap(([id, stored]) => {
    const system = parseSystemEntry(stored);
    const needed = system.migrations < (definition.migrations ?? 0) ? migrations : [];
    // The method that stores the migration reports its warnings.
    const { state = stored } = migrate(stored, system, needed, () => undefined);
    const values = valuesOf(definition, (field) => {
      const data = state.entries.get(field);
      return data && { data, note: state.notes?.get(field) ?? "" };
    });
    const position = positionOf(values, id);
    const isLater = after === undefined || compare(position, after) > 0;
    return isLater && plan.matches(values) ? [{ id, state, position }] : [];
  });
  const page = matches.sort((a, b) => compare(a.position, b.position)).slice(0, request.limit);
  const items = page.map(({ id, state: { version, entries, notes } }) => {
    const fields = select.flatMap((key) => {
      const initial = definition.initial[definition.fields.indexOf(key)];
      const data = entries.get(key) ?? (initial === undefined ? undefined : Buffer.from(initial));
      return data === undefined ? [] : [{ key, data, note: notes?.get(key) ?? "" }];
    });
    return { id, version: Number(version), fields };
  });
  const last = page[request.limit - 1];
  return { items, cursor: last && Buffer.from(last.position) };
}
