// The report that is printed before and after maps are reconstructed.
import { isReverting } from "#api/workload/rawstor/volume/revert-state.ts";

import type { FoundMap, FoundVolume } from "./plan.ts";

const HEAD = ["VOLUME", "WAS", "BYTES", "EPOCH", "HAS", "COPIES", "MAP"];

/** Formats a table with a heading and one aligned line per volume. */
export function volumeTable(volumes: readonly FoundVolume[]): string {
  const rows = volumes.map(({ id, owner, newer, step }) => {
    const copies = newer.copies.map(({ target, state }) => `${target} ${state}`).join(", ");
    const what = "why" in step ? `${step.kind}: ${step.why}` : step.kind;
    const size = String(newer.sizeBytes);
    return [
      id,
      owner === "" ? "-" : owner,
      size,
      String(newer.epoch),
      partsOf(newer),
      copies,
      what,
    ];
  });
  const all = [HEAD, ...rows];
  const widths = HEAD.map((_, column) =>
    all.reduce((width, row) => Math.max(width, row[column]?.length ?? 0), 0),
  );
  const lines = all.map((row) => row.map((cell, at) => cell.padEnd(widths[at] ?? 0)).join("  "));
  return lines.map((line) => line.trimEnd()).join("\n");
}

/** Describes the map's stripe, snapshots, encryption, source and revert. */
function partsOf(map: FoundMap): string {
  const { stripe, snapshots = [], encryption, source } = map;
  const byState = Map.groupBy(snapshots, ({ state }) => state.toLowerCase());
  const parts = [
    ...(stripe === undefined ? [] : [`stripe=${stripe.index}/${stripe.count}`]),
    ...[...byState].map(
      ([state, all]) => `${state === "ready" ? "snapshots" : state}=${all.length}`,
    ),
    ...(encryption?.wrappedKey === undefined ? [] : ["key"]),
    ...(source === undefined ? [] : ["source"]),
    ...(isReverting(map) ? ["revert"] : []),
  ];
  return parts.length === 0 ? "-" : parts.join(",");
}
