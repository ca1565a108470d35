// The records of indexes. They have an empty object id, and stay behind in moves and backups:
//
//   kind  key                  value
//   32                         the catalog, as JSON
//   33    number | position    the id of the object (positions.ts)
//   34    object               the keys of its records of kind 33, as JSON
//
// Each index has a number of eight hexadecimal digits, which its partition never uses again.
import { utf8Decode, utf8Encode } from "#api/base/index.ts";
import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";

/** The record kinds of the table above. */
export const INDEX_KINDS = { catalog: 32, position: 33, object: 34 } as const;
/** The length of an index's number. */
export const NUMBER_DIGITS = 8;

/** An index that every write keeps current. */
export interface KeptIndex extends Omit<IndexDefinition, "name"> {
  readonly number: string;
  /** Only while it is built: it has all objects up to this id. */
  readonly builtTo?: string | undefined;
}

/** The indexes of a partition. */
export interface Catalog {
  /** How many numbers were given out. */
  readonly count: number;
  readonly kept: readonly KeptIndex[];
  /** The numbers of the indexes whose records are being deleted. */
  readonly dropped: readonly string[];
}

/** The catalog of a partition that has never had an index. */
export const NO_INDEXES: Catalog = { count: 0, kept: [], dropped: [] };

/** Reads the catalog. */
export function readCatalog(reader: Pick<RecordReader, "get" | "number">): Catalog {
  return (
    readJson<Catalog>(reader, recordKeyOf(reader.number, INDEX_KINDS.catalog, "")) ?? NO_INDEXES
  );
}

/** Stores the catalog. */
export function writeCatalog(writer: RecordWriter, catalog: Catalog): void {
  const key = recordKeyOf(writer.number, INDEX_KINDS.catalog, "");
  writer.set(key, utf8Encode(JSON.stringify(catalog)));
}

/** The key of a position, which is given with the number of its index before it. */
export function positionKey(shard: number, numbered: string): Uint8Array {
  return recordKeyOf(shard, INDEX_KINDS.position, numbered);
}

/** Reads a record that this unit has written as JSON. */
export function readJson<T>(reader: Pick<RecordReader, "get">, key: Uint8Array): T | undefined {
  const stored = reader.get(key);
  return stored && (JSON.parse(utf8Decode(stored.value) ?? "") as T);
}
