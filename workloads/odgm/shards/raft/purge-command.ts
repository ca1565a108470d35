// The fields of a `purge` command:
//
//   | n varint | n tombstone ids | m varint | m token ids | k varint | k keys |
//   | token floor varint |
import type { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";

import type { PurgeBatch } from "../purge.ts";

/** Appends the encoded purge batch to `writer`. */
export function encodePurge(writer: ByteWriter, batch: PurgeBatch): void {
  for (const ids of [batch.tombstones, batch.tokens, batch.keys]) {
    writer.varint(ids.length);
    for (const id of ids) writer.text(id);
  }
  writer.varint(batch.tokenFloor);
}

/** Decodes the fields that {@link encodePurge} has encoded. */
export function readPurge(reader: ByteReader): PurgeBatch {
  const lists = { tombstones: readIds(reader), tokens: readIds(reader), keys: readIds(reader) };
  return { ...lists, tokenFloor: reader.varint() };
}

function readIds(reader: ByteReader): readonly string[] {
  const ids: string[] = [];
  for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) {
    ids.push(reader.text(reader.remaining));
  }
  return ids;
}
