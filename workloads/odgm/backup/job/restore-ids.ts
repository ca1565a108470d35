// The rule for object ids in a restore. Under another rule the restored objects would not be found,
// so an empty class that sets no rule adopts the backup's rule; any other mismatch is refused. The
// program tells the members which rule it needs, and the operator then changes the rule.
import { setTimeout as delay } from "node:timers/promises";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { parseClassSettings } from "#api/workload/oaas/classes/class-settings.ts";
import { objectIdsOf, type ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { RefusedError } from "./choice.ts";
import type { Members } from "./members.ts";

const CHANGE_MS = 120_000;
const LOOK_MS = 250;

/**
 * Throws {@link RefusedError} unless the collection has this rule or may adopt it. `checkEmpty`
 * throws NOT_EMPTY if the collection has objects.
 */
export async function checkObjectIds(
  { name }: Members,
  spec: CollectionSpec,
  wanted: ObjectIds,
  checkEmpty: () => Promise<void>,
): Promise<void> {
  const present = objectIdsOf(spec.objectIds);
  if (present === wanted) return;
  const differ = `collection ${name}: its objectIds is ${present}, that of the backup ${wanted}`;
  const settings = parseClassSettings(spec.resolvedClassJson);
  if (settings === undefined) throw new Error(`collection ${name}: its class is not a JSON object`);
  if (settings.objectIds !== undefined) {
    throw new RefusedError("Invalid", `${differ}; set objectIds: ${wanted} in the class`);
  }
  try {
    await checkEmpty();
  } catch (cause: unknown) {
    if (!(cause instanceof GrpcFailure) || cause.code !== "NOT_EMPTY") throw cause;
    throw new RefusedError("Invalid", `${differ}; restore into a class without objects`);
  }
}

/** Resolves when the collection has this rule. */
export async function awaitObjectIds(members: Members, wanted: ObjectIds): Promise<void> {
  const endMs = performance.now() + CHANGE_MS;
  while (objectIdsOf((await members.settled(wanted)).objectIds) !== wanted) {
    if (performance.now() > endMs) {
      const why = "it must be empty, and all its data pods ready and up to date";
      throw new Error(`collection ${members.name} has not taken objectIds ${wanted}: ${why}`);
    }
    await delay(LOOK_MS);
  }
}
