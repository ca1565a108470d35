// Why a field that `findUnsupported` has found is refused: the kind has it and it is not served
// yet, or there is no such field, mostly because it is misspelt. Pure.

import type { FieldTable } from "./unsupported.ts";

/** What is known of the fields of a kind. */
export interface KnownFields {
  readonly served: FieldTable;
  /** Fields that the kind has beside them; not given: any other field may be one. */
  readonly unserved?: FieldTable | undefined;
}

/** The reason, in words that follow `path: `; `path` as `findUnsupported` answers it. */
export function explainField(path: string, { served, unserved }: KnownFields): string {
  const entry = path.replace(/^spec\./, "").replaceAll(/\[\d+\]/g, "[]");
  if (unserved?.some((known) => covers(known, entry)) === true) return "not served yet";
  const near = nearest(entry, [...served, ...(unserved ?? [])]);
  const reason = unserved === undefined && near === undefined ? "not served yet" : "unknown field";
  return near === undefined ? reason : `${reason}; did you mean ${near}?`;
}

function covers(known: string, entry: string): boolean {
  return entry === known || entry.startsWith(`${known}.`) || entry.startsWith(`${known}[`);
}

/** The name beside which the last field of `entry` stands that is most like it, if any is. */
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

/** Letters to add, take away, replace or swap with the next one. */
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
