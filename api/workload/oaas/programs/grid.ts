// The classes in the generation of a grid (docs/design/collections.md).
import type { CollectionSpec, GridClass } from "../../../gen/oaas-admin_pb.ts";

/** The entry of a class; undefined if the generation is unknown or does not list the class. */
export function gridClassOf(
  generation: CollectionSpec | undefined,
  collection: string,
): GridClass | undefined {
  return generation?.grid?.classes.find(({ spec }) => spec?.collection === collection);
}

/** The name under which the stores of a grid are formatted. No class can have it. */
export function gridWireName(packageName: string, grid: string): string {
  return `${packageName}._grid.${grid}`;
}

/**
 * Names the data that the class at this position has on a store. A class that is deleted and
 * created again has the same stores at another position, and must not be mistaken for the old one.
 */
export function historyAt(position: number, store: string): string {
  return position === 0 ? store : `${store}.${position}`;
}
