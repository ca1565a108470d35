// One call writes at most 448 KiB, and bytes grow by a third in JSON. So a Yjs update is stored in
// parts, between which the parts of other writers may lie.
import * as Y from "yjs";

/** The size of each part but the last. */
export const PART_BYTES = 256 * 1024;

/** The parts of one update have the same `id` and `count`. */
export interface Part {
  id: string;
  index: number;
  count: number;
  bytes: Uint8Array;
}

/** The parts of an update. No other update may have its `id`. */
export function split(update: Uint8Array, id: string): Part[] {
  const count = Math.ceil(update.length / PART_BYTES);
  return Array.from({ length: count }, (_, index) => {
    return { id, index, count, bytes: update.slice(index * PART_BYTES, (index + 1) * PART_BYTES) };
  });
}

/** Builds a document from parts. A part may come twice. */
export class Assembly {
  readonly doc = new Y.Doc();
  /** The bytes of the updates that still lack a part, by id and index. */
  readonly incomplete = new Map<string, Uint8Array[]>();

  add({ id, index, count, bytes }: Part): void {
    const parts = this.incomplete.get(id) ?? [];
    parts[index] = bytes;
    this.incomplete.set(id, parts);
    const present = Object.values(parts);
    if (present.length < count) return;
    this.incomplete.delete(id);
    const update = new Uint8Array(present.reduce((sum, { length }) => sum + length, 0));
    let offset = 0;
    for (const part of present) {
      update.set(part, offset);
      offset += part.length;
    }
    try {
      // Decoding comes first, because a damaged update could be applied in part.
      Y.decodeUpdate(update);
    } catch (error) {
      return console.warn(`The update ${id} is skipped, because Yjs cannot read it.`, error);
    }
    Y.applyUpdate(this.doc, update);
  }
}
