// The record that lists the pending workflows of an object; workflows.ts has the rules.
//
//   slot varint | (id | is watching u8)*
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";

import type { InvocationHead } from "./invocation.ts";
import { KIND } from "./keys.ts";

type Owner = Pick<InvocationHead, "object" | "slot">;

/** For the id of each workflow, whether the next change of its object must wake it. */
export type WorkflowList = Map<string, boolean>;

/** Reads the object's record; undefined if it has no workflows. */
export function readWorkflows(reader: RecordReader, object: string): WorkflowList | undefined {
  const stored = reader.get(recordKeyOf(reader.number, KIND.workflows, object));
  if (stored === undefined) return undefined;
  const fields = new ByteReader(stored.value);
  fields.varint();
  const list: WorkflowList = new Map();
  while (fields.remaining > 0 && !fields.failed) {
    list.set(fields.text(fields.remaining), fields.bool());
  }
  return list;
}

/** Adds a workflow to its object's record, or changes its entry. Undefined removes the entry. */
export function listWorkflow(
  writer: RecordWriter,
  id: string,
  { object, slot }: Owner,
  isWatching: boolean | undefined,
): void {
  const list = readWorkflows(writer, object) ?? new Map<string, boolean>();
  if (list.get(id) === isWatching) return;
  if (isWatching === undefined) list.delete(id);
  else list.set(id, isWatching);
  const value = new ByteWriter();
  value.varint(slot);
  for (const [other, watches] of list) {
    value.text(other);
    value.byte(watches ? 1 : 0);
  }
  const key = recordKeyOf(writer.number, KIND.workflows, object);
  writer.set(key, list.size === 0 ? undefined : value.finishShortLived());
}
