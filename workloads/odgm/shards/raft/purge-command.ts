// The fields of a `purge` command:
//
//   | n varint | n tombstone ids | m varint | m token ids | k varint | k keys |
//   | token floor varint |
import type { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";

import type { PurgeBatch } from "../purge.ts";

/** Appends the encoded purge batch to `writer`. */
export function encodePurge(writer: ByteWriter, batch: PurgeBatch): void {
  for (const ids of [batch.tombstones, batch.tokens, batch.keys]) encodeTexts(writer, ids);
  writer.varint(batch.tokenFloor);
}

/** Decodes the fields that {@link encodePurge} has encoded. */
export function readPurge(reader: ByteReader): PurgeBatch {
  const lists = {
    tombstones: readTexts(reader),
    tokens: readTexts(reader),
    keys: readTexts(reader),
  };
  return { ...lists, tokenFloor: reader.varint() };
}

/** Appends a list of texts, after their number. */
export function encodeTexts(writer: ByteWriter, texts: readonly string[]): void {
  writer.varint(texts.length);
  for (const text of texts) writer.text(text);
}

/** Decodes a list that {@link encodeTexts} has encoded. */
export function readTexts(reader: ByteReader): readonly string[] {
  const ids: string[] = [];
  for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) {
    ids.push(reader.text(reader.remaining));
  }
  return ids;
}
