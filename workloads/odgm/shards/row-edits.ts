// Notices the writes that change rows of a table, but not its checksum in `$oaas`: those of REST,
// gRPC and other classes. Feeds would miss them (docs/design/live.md).
//
// The notes are only in memory. A shard that mended the checksum instead would differ from a
// replica of an older release, and a leader that did so would race with the commits of methods.
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import { ROW_SEPARATOR } from "#api/workload/oaas/classes/tables.ts";
import { parseTables } from "#workloads/core/grid/entries/index.ts";
import { compareBytes, tableOf, type ObjectWrite } from "#workloads/core/grid/store/index.ts";

import { readValue, type ObjectSource } from "./objects.ts";
import type { RowEdit } from "./shard.ts";

/** The tables whose last edit a shard remembers. */
export const EDITED_TABLES_MAX = 1_024;

const NO_KEYS: readonly string[] = [];

/**
 * The entry of one changed row for each table whose checksum the write leaves as it is. `before`
 * returns the state without the write, and is called only if the write names a row.
 */
export function editedRowsOf(write: ObjectWrite, before: () => ObjectSource): readonly string[] {
  if (write.kind === "delete") return NO_KEYS;
  const { id, sets, deletes } = write;
  if (!sets.some(({ key }) => isRow(key)) && !deletes.some(isRow)) return NO_KEYS;
  const source = before();
  const system = readValue(source, id, SYSTEM_ENTRY).value;
  const written = sets.findLast(({ key }) => key === SYSTEM_ENTRY)?.value ?? system;
  if (system === undefined || !isSame(system, written)) return NO_KEYS;
  const after = new Map<string, Uint8Array | undefined>(sets.map(({ key, value }) => [key, value]));
  for (const key of deletes) after.set(key, undefined);
  return [...parseTables(system)].flatMap((table) => {
    const edited = [...after].find(
      ([key, value]) => tableOf(key) === table && !isSame(readValue(source, id, key).value, value),
    );
    return edited === undefined ? [] : [edited[0]];
  });
}

function isRow(key: string): boolean {
  return key.includes(ROW_SEPARATOR);
}

function isSame(one: Uint8Array | undefined, other: Uint8Array | undefined): boolean {
  return one === undefined || other === undefined ? one === other : compareBytes(one, other) === 0;
}

/** The last edits of the tables of one shard that were edited most recently. */
export class RowEdits {
  /** By table and object, the oldest first. */
  readonly #edits = new Map<string, RowEdit>();

  /** Notes the result of {@link editedRowsOf}. Readers must already see the write. */
  note(id: string, keys: readonly string[], version: number): void {
    for (const key of keys) {
      const name = nameOf(id, tableOf(key) ?? "");
      this.#edits.delete(name);
      this.#edits.set(name, { key, version });
      const [oldest = ""] = this.#edits.keys();
      if (this.#edits.size > EDITED_TABLES_MAX) this.#edits.delete(oldest);
    }
  }

  lastOf(id: string, table: string): RowEdit | undefined {
    return this.#edits.get(nameOf(id, table));
  }
}

function nameOf(id: string, table: string): string {
  return table + ROW_SEPARATOR + id;
}
