// Validates `group` in the shape of a collection, for ClassRuntime and OdgmCollection.
import type { CollectionShape } from "#api/oaas/v1alpha1/index.ts";

import { invalid, unsupported, type Problem } from "../problems.ts";

/** Validates the `group` of the collection layout at `path`; no problems if it has none. */
export function groupProblems(
  { group, grid, storage }: Pick<CollectionShape, "group" | "grid" | "storage">,
  path: string,
): readonly Problem[] {
  if (group === undefined) return [];
  const found: Problem[] = [];
  if (grid !== undefined) {
    const message = "shared data pods stay in one environment; remove grid, or use one environment";
    found.push(unsupported(`${path}.grid`, message));
  }
  if (storage?.provider === "Memory") found.push(memoryProblem(path));
  const site = group.site ?? 0;
  if (!group.members.some(({ id }) => id === site + 1)) {
    const message = `site ${site} is not among the members; add one with id ${site + 1}`;
    found.push(invalid(`${path}.group.site`, message));
  }
  return found;
}

/** Why the `storage` below `path` cannot be in memory. */
export function memoryProblem(path: string): Problem {
  const message =
    "a store in memory is replaced with every pod, and a site cannot admit one without the hub; " +
    "set Volume, or use one environment";
  return unsupported(`${path}.storage.provider`, message);
}
