// Explains why a field that `findUnsupported` found is refused: either the kind has the field and
// it is not supported yet, or there is no such field, usually because it is misspelt. Pure.

import type { FieldTable } from "./unsupported.ts";

/** The known fields of a kind. */
export interface KnownFields {
  readonly served: FieldTable;
  /** Fields that exist but are not served. If absent, any other field may be one of them. */
  readonly unserved?: FieldTable | undefined;
}

/** Returns the reason as text to follow `path: `. `path` comes from `findUnsupported`. */
export function explainField(path: string, { served, unserved }: KnownFields): string {
  const entry = path.replace(/^spec\./, "").replaceAll(/\[\d+\]/g, "[]");
  if (unserved?.some((known) => covers(known, entry)) === true) return "not supported yet";
  const near = nearest(entry, [...served, ...(unserved ?? [])]);
  const reason =
    unserved === undefined && near === undefined ? "not supported yet" : "unknown field";
  return near === undefined ? reason : `${reason}; did you mean ${near}?`;
}

function covers(known: string, entry: string): boolean {
  return entry === known || entry.startsWith(`${known}.`) || entry.startsWith(`${known}[`);
}

/** The known sibling field whose name is most similar to the last field of `entry`, if any. */
function nearest(entry: string, tables: FieldTable): string | undefined {
  const at = entry.lastIndexOf(".") + 1;
  const above = entry.slice(0, at);
  const name = entry.slice(at).replace(/\[\]$/, "");
  const beside = tables
    .filter((known) => known.startsWith(above))
    .map((known) => /^[^.[]+/.exec(known.slice(at))?.[0] ?? "");
  const [best] = [...new Set(beside)]
    .filter((other) => other !== "" && other !== "*")
    .map((other) => ({ other, edits: distance(name.toLowerCase(), other.toLowerCase()) }))
    .sort((a, b) => a.edits - b.edits);
  return best !== undefined && best.edits * 3 <= name.length ? best.other : undefined;
}

/** The edit distance: the number of insertions, deletions, replacements and adjacent swaps. */
function distance(a: string, b: string): number {
  let before: readonly number[] = [];
  let row: readonly number[] = Array.from({ length: b.length + 1 }, (_, column) => column);
  for (let i = 1; i <= a.length; i += 1) {
    const next = [i];
    for (let j = 1; j <= b.length; j += 1) {
      const same = a[i - 1] === b[j - 1] ? 0 : 1;
      const swapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      next.push(
        Math.min(
          (row[j] ?? 0) + 1,
          (next[j - 1] ?? 0) + 1,
          (row[j - 1] ?? 0) + same,
          swapped ? (before[j - 2] ?? 0) + 1 : Infinity,
        ),
      );
    }
    before = row;
    row = next;
  }
  return row[b.length] ?? 0;
}
