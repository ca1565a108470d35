// The free space of the disks that hold a volume's copies. Pure.
import type { MapCopy } from "#api/rawstor/v1alpha1/index.ts";
import { sizeText } from "#controllers/objects/index.ts";

import type { Place } from "./placement.ts";

/** Targets of these copies whose file systems are full. */
export function fullTargets(
  copies: readonly MapCopy[],
  places: readonly Place[],
): readonly string[] {
  return holders(copies, places)
    .filter(({ isFull }) => isFull === true)
    .map(({ target }) => target);
}

/** The least free space among the targets of the copies that stay; undefined if none reports. */
export function leastFree(
  copies: readonly MapCopy[],
  places: readonly Place[],
  measure: "availableBytes" | "diskFreeBytes",
): string | undefined {
  const staying = copies.filter(({ state, retiring }) => state !== "Out" || retiring !== true);
  const known = holders(staying, places).flatMap((one) => one[measure] ?? []);
  return known.length === 0 ? undefined : diskFreeText(Math.min(...known));
}

/** Rounded down to two digits, so that status is not rewritten for every write. */
export function diskFreeText(bytes: number): string {
  return sizeText(bytes).replace(/^(\d\d)(\d*)(?:\.\d)?/, (_, head: string, tail: string) =>
    head.padEnd(head.length + tail.length, "0"),
  );
}

function holders(copies: readonly MapCopy[], places: readonly Place[]): readonly Place[] {
  return places.filter(({ target }) => copies.some((copy) => copy.target === target));
}
