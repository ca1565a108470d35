// Reads single fields of a stored object.
import type { ObjectReader, ObjectRecord } from "#workloads/core/grid/store/index.ts";

/** Returns the reader of an object's entries, each an encoded oprc.ValData. */
export function storedFields(
  id: string,
  record: ObjectRecord | undefined,
  objects: Pick<ObjectReader, "entry">,
): (field: string) => Uint8Array | undefined {
  const inline = record?.inline;
  if (inline === undefined) return (field) => objects.entry(id, field);
  return (field) => inline.find(({ key }) => key === field)?.value;
}
