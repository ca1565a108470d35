// The stored format of the journal. A record is a protobuf message: field 1 is the header, in the
// versioned JSON of the index's values; each field 2 is an entry, with its key in field 1 and its
// value in field 2; each field 3 is a removed key. No key occurs twice in a record.
import { WireReader, WireWriter } from "#workloads/core/net/protobuf/index.ts";
import { plainCodec } from "#workloads/core/s3/layout/entries.ts";

import type { IndexEffect } from "../index/feed.ts";
import { batchBytes, type IndexEntry } from "../index/port.ts";
import { JournalError } from "./errors.ts";

/** The place of a volume in the order of creation: the term and the serial number of its name. */
export type Rank = readonly [term: number, serial: number];

/** The header of a record with the combined effect of the batches in a range of sequences. */
export interface ChangesHeader {
  readonly kind: "changes";
  /** See `WriterState.chain`. Sequences are comparable only within one chain. */
  readonly chain: string;
  readonly after: number;
  readonly through: number;
  /** Every batch that was acknowledged before this time lies at or before `through`. */
  readonly reachedMs: number;
}

/**
 * Describes a checkpoint, and is written last, as the only record of its volume. The pages were
 * read between the sequences `start` and `end`, so they need the changes of at least that range.
 */
export interface Manifest {
  readonly kind: "manifest";
  readonly chain: string;
  readonly start: number;
  readonly end: number;
  /** The volumes with the pages. */
  readonly parts: readonly string[];
  readonly entries: number;
  /** No earlier volume has changes after `start`. */
  readonly changesFrom: Rank;
}

/** The header of any record. A page holds entries of a checkpoint. */
export type RecordHeader = ChangesHeader | Manifest | { readonly kind: "page" };

/** A decoded record. Its values are views of the encoded bytes. */
export interface JournalRecord extends IndexEffect {
  readonly header: RecordHeader;
}

const HEADER = plainCodec<RecordHeader>("journal record");
const HEADER_BYTES_HINT = 256;

/** Negative if `a` was created before `b`, zero if they are equal. */
export function compareRanks(a: Rank, b: Rank): number {
  return a[0] === b[0] ? a[1] - b[1] : a[0] - b[0];
}

/** Encodes a record. Apart from its header, it is shorter than `batchBytes` of its effect. */
export function encodeRecord({ header, set, remove }: JournalRecord): Uint8Array {
  const writer = new WireWriter(batchBytes({ conditions: [], set, remove }) + HEADER_BYTES_HINT);
  writer.bytes(1, HEADER.encode(header));
  for (const entry of set) writer.message(2, writeEntry, entry);
  for (const key of remove) writer.text(3, key);
  return writer.finish();
}

/** Throws INCOMPLETE for a malformed record, and LayoutError for one of a newer release. */
export function decodeRecord(bytes: Uint8Array): JournalRecord {
  const fields = new WireReader(bytes);
  const [set, remove]: [IndexEntry[], string[]] = [[], []];
  let header: RecordHeader | undefined;
  while (fields.next()) {
    if (fields.number === 1) header = HEADER.decode(fields.bytes());
    else if (fields.number === 2) set.push(readEntry(fields.message()));
    else if (fields.number === 3) remove.push(fields.text());
  }
  if (fields.isWhole && header !== undefined) return { header, set, remove };
  throw new JournalError("INCOMPLETE", "a record of the journal is malformed");
}

function writeEntry(writer: WireWriter, { key, value }: IndexEntry): void {
  writer.text(1, key).bytes(2, value);
}

function readEntry(fields: WireReader): IndexEntry {
  let key = "";
  let value: Uint8Array | undefined;
  while (fields.next()) {
    if (fields.number === 1) key = fields.text();
    else if (fields.number === 2) value = fields.bytes();
  }
  return { key, value: value ?? new Uint8Array(0) };
}
