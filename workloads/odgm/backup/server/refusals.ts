// Refusals that imports into every type of partition share.
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";

/** The partition that an import goes to. */
export interface ImportPlace {
  readonly collection: string;
  readonly partition: number;
}

/** A refusal that names the partition. */
export function refuseAt(
  { collection, partition }: ImportPlace,
  reason: Parameters<typeof refuse>[0],
  why: string,
): GrpcFailure {
  return refuse(reason, `partition ${partition} of ${collection}: ${why}`);
}

/** Throws NOT_EMPTY unless `objects` is 0. */
export function requireEmpty(place: ImportPlace, objects: number): void {
  if (objects === 0) return;
  const has = objects === 1 ? "it has 1 object" : `it has ${objects} objects`;
  const fix = "set spec.existingObjects to Replace to discard them";
  throw refuseAt(
    place,
    "NOT_EMPTY",
    `${has}: a backup is restored into an empty collection; ${fix}`,
  );
}
