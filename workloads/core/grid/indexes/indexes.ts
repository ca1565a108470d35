// Keeps the indexes of a partition equal to its objects. `reindex` runs in the commit of every
// change of an object, and `step` adds the objects that have not changed since an index was
// defined. Both derive the positions from the stored fields, so they can be repeated and run in any
// order.
import { utf8Encode } from "#api/base/index.ts";
import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import { contentOf } from "#api/workload/oaas/classes/indexes.ts";
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import type { ObjectReader, StoreRange } from "#workloads/core/grid/store/index.ts";
import {
  afterObject,
  afterShard,
  firstObject,
  parseKey,
} from "#workloads/core/grid/store/index.ts";

import type { Catalog, KeptIndex } from "./catalog.ts";
import {
  INDEX_KINDS,
  NO_INDEXES,
  NUMBER_DIGITS,
  positionKey,
  readCatalog,
  readJson,
  writeCatalog,
} from "./catalog.ts";
import { positionOf, valuesOf, type StoredField } from "./positions.ts";
import { decodeField, storedFields } from "./stored-fields.ts";
import { unmigratedPositionOf } from "./unmigrated.ts";

/** One step indexes or deletes this many records, and ends early after reading this many bytes. */
export const STEP = { records: 500, bytes: 4 * 1024 * 1024 };

/** The newest records of a partition, and its newest objects, which may not be among those yet. */
export interface IndexWriter {
  readonly records: RecordWriter;
  readonly objects: Pick<ObjectReader, "entry" | "record">;
}

/** Notified of changes as they are decided, which may be before a query can read them. */
export interface IndexListener {
  /** Reports the position of a written object in an index, and also the one that it has left. */
  positionWritten(fields: readonly string[], position: string): void;
  /** Reports that any query may have other results. */
  allChanged(): void;
}

/** The part of a partition's state machine that keeps its indexes. */
export class Indexes {
  /** Set only while live queries follow the partition. */
  listener: IndexListener | undefined;
  /** The stored catalog. `load` replaces it, and `step` stores each change. */
  #catalog: Catalog = NO_INDEXES;

  /** Whether the partition has no index that writes must update. */
  get isEmpty(): boolean {
    return this.#catalog.kept.length === 0;
  }

  load(reader: RecordReader): void {
    this.#catalog = readCatalog(reader);
    this.listener?.allChanged();
  }

  /**
   * Whether a step is needed until the partition has exactly the indexes with these contents.
   * Without room, only the steps that drop an index count.
   */
  needsStep(wanted: readonly string[], hasRoom: boolean): boolean {
    const { kept, dropped } = this.#catalog;
    if (dropped.length > 0 || kept.some((one) => !wanted.includes(contentOf(one)))) return true;
    return hasRoom && (!this.#keeps(wanted) || this.#isBuilding);
  }

  /** Moves an object to its current positions. */
  reindex(id: string, writer: IndexWriter): void {
    this.#place(id, writer, this.listener);
  }

  /** Returns the bytes that it has read. */
  #place(id: string, { records, objects }: IndexWriter, listener?: IndexListener): number {
    if (this.isEmpty) return 0;
    const record = objects.record(id);
    let bytes = 0;
    const fieldOf = storedFields(id, record, objects);
    const read = (field: string): StoredField | undefined => {
      const value = fieldOf(field);
      bytes += value?.byteLength ?? 0;
      return decodeField(value);
    };
    const kept = record === undefined || record.tombstone ? [] : this.#catalog.kept;
    const now = kept.map((index) => {
      const position =
        unmigratedPositionOf(index, id, read) ?? positionOf(valuesOf(index, read), id);
      return index.number + position;
    });
    const listKey = recordKeyOf(records.number, INDEX_KINDS.object, id);
    const before = readJson<readonly string[]>(records, listKey) ?? [];
    const gone = before.filter((position) => !now.includes(position));
    const added = now.filter((position) => !before.includes(position));
    for (const position of gone) records.set(positionKey(records.number, position), undefined);
    for (const one of added) records.set(positionKey(records.number, one), utf8Encode(id));
    if (gone.length + added.length > 0) {
      records.set(listKey, now.length === 0 ? undefined : utf8Encode(JSON.stringify(now)));
    }
    if (listener !== undefined) this.#report([...gone, ...now], listener);
    return bytes;
  }

  #report(positions: readonly string[], listener: IndexListener): void {
    for (const numbered of positions) {
      const index = this.#catalog.kept.find(({ number }) => numbered.startsWith(number));
      if (index !== undefined)
        listener.positionWritten(index.fields, numbered.slice(NUMBER_DIGITS));
    }
  }

  /** Adopts the wanted contents if they differ. Otherwise deletes a batch, or else builds one. */
  step(wanted: readonly string[], writer: IndexWriter): void {
    const served = this.#served;
    if (!this.#keeps(wanted)) this.#catalog = withWanted(this.#catalog, wanted);
    else if (this.#catalog.dropped.length > 0)
      this.#catalog = withoutBatch(this.#catalog, writer.records);
    else if (this.#isBuilding) this.#catalog = this.#build(writer);
    writeCatalog(writer.records, this.#catalog);
    if (this.#served !== served) this.listener?.allChanged();
  }

  /** Names the indexes that are built. */
  get #served(): string {
    const built = this.#catalog.kept.filter(({ builtTo }) => builtTo === undefined);
    return built.map(({ number }) => number).join();
  }

  #keeps(wanted: readonly string[]): boolean {
    const { kept } = this.#catalog;
    const isWanted = (one: KeptIndex): boolean => wanted.includes(contentOf(one));
    return kept.length === new Set(wanted).size && kept.every(isWanted);
  }

  get #isBuilding(): boolean {
    return this.#catalog.kept.some(({ builtTo }) => builtTo !== undefined);
  }

  /** Indexes that were defined together advance together. */
  #build(writer: IndexWriter): Catalog {
    const { kept } = this.#catalog;
    const from = kept.find(({ builtTo }) => builtTo !== undefined)?.builtTo ?? "";
    let last: string | undefined = from;
    for (let [count, bytes] = [0, 0]; count < STEP.records && bytes < STEP.bytes; count += 1) {
      last = nextObject(writer.records, last);
      if (last === undefined) break;
      bytes += this.#place(last, writer);
    }
    const advanced = kept.map((one) => (one.builtTo === from ? { ...one, builtTo: last } : one));
    return { ...this.#catalog, kept: advanced };
  }
}

function withWanted({ count, kept, dropped }: Catalog, wanted: readonly string[]): Catalog {
  const known = kept.map(contentOf);
  const added = [...new Set(wanted)].filter((content) => !known.includes(content));
  const begun = added.map((content, at): KeptIndex => {
    const number = (count + at).toString(16).padStart(NUMBER_DIGITS, "0");
    return { ...(JSON.parse(content) as Omit<IndexDefinition, "name">), number, builtTo: "" };
  });
  const stays = (one: KeptIndex): boolean => wanted.includes(contentOf(one));
  return {
    count: count + added.length,
    kept: [...kept.filter(stays), ...begun],
    dropped: [...dropped, ...kept.filter((one) => !stays(one)).map(({ number }) => number)],
  };
}

/** The lists of objects go with the last index. Until then, they may name deleted positions. */
function withoutBatch(catalog: Catalog, records: RecordWriter): Catalog {
  const [number, ...others] = catalog.dropped;
  if (number === undefined) return catalog;
  const shard = records.number;
  const ranges: StoreRange[] = [
    { start: positionKey(shard, number), end: positionKey(shard, `${number}~`) },
  ];
  if (catalog.kept.length === 0) {
    const first = (kind: number): Uint8Array => recordKeyOf(shard, kind, "");
    ranges.push({ start: first(INDEX_KINDS.object), end: first(INDEX_KINDS.object + 1) });
  }
  const keys: Uint8Array[] = [];
  for (const range of ranges) {
    for (const { key } of records.scan(range)) {
      if (keys.length === STEP.records) break;
      keys.push(Uint8Array.from(key));
    }
  }
  for (const key of keys) records.set(key, undefined);
  return keys.length === STEP.records ? catalog : { ...catalog, dropped: others };
}

/** The id of the first object after this one, or of the first of all if it is empty. */
function nextObject(reader: RecordReader, after: string): string | undefined {
  const { number } = reader;
  const start = after === "" ? firstObject(number, "") : afterObject(number, after);
  const [next] = reader.scan({ start, end: afterShard(number) });
  return next && parseKey(next.key).id;
}
