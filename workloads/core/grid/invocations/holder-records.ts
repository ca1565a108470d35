// The record that lists the calls which hold an object; holders.ts has the rules.
//
//   slot varint | id*
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";

import type { InvocationHead } from "./invocation.ts";
import { KIND } from "./keys.ts";

type HeldObject = Pick<InvocationHead, "object" | "slot">;

/** The ids in the object's record, oldest first. */
export function readHolderIds(reader: RecordReader, object: string): readonly string[] {
  const stored = reader.get(recordKeyOf(reader.number, KIND.holder, object));
  if (stored === undefined) return [];
  const fields = new ByteReader(stored.value);
  fields.varint();
  const ids: string[] = [];
  while (fields.remaining > 0 && !fields.failed) ids.push(fields.text(fields.remaining));
  return ids;
}

/** Replaces the object's record, or deletes it if there are no ids. */
export function putHolderIds(
  writer: RecordWriter,
  { object, slot }: HeldObject,
  ids: readonly string[],
): void {
  const value = new ByteWriter();
  value.varint(slot);
  for (const id of ids) value.text(id);
  const key = recordKeyOf(writer.number, KIND.holder, object);
  writer.set(key, ids.length === 0 ? undefined : value.finish());
}

/** Removes one call from the object's record. */
export function releaseObject(writer: RecordWriter, id: string, held: HeldObject): void {
  const others = readHolderIds(writer, held.object).filter((other) => other !== id);
  putHolderIds(writer, held, others);
}
