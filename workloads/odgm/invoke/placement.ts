// Chooses the members that may run a function, where not every replica of a partition does: because
// the class leaves calls to the primary, or because a site has disabled the function.
import type { CollectionFunction, CollectionMember } from "#api/gen/oaas-admin_pb.ts";

import type { DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import type { Owner, ServedCollection } from "../member/collection.ts";
import { replicasOf } from "../meta/replicas.ts";

type RemoteOwner = Extract<Owner, { kind: "remote" }>;

/** A function call for which a member has yet to be chosen. */
interface Unplaced {
  readonly call: Pick<DataCall, "forwarded">;
  readonly collection: ServedCollection;
  readonly fn: CollectionFunction;
  readonly partition: number;
}

/**
 * Whether the class option `invoke_only_primary` restricts the function to the primary replica of a
 * partition. Standby functions are exempt, because they already run on a single replica.
 */
export function isPrimaryOnly({ spec }: ServedCollection, fn: CollectionFunction): boolean {
  return spec.options["invoke_only_primary"] === "true" && !fn.standby;
}

/** The replica that gets a call on a partition. Throws NO_PARTITION or FUNCTION_DISABLED. */
export function replicaFor(unplaced: Unplaced): Owner {
  const { collection, fn, partition } = unplaced;
  const owner = remotePrimary(collection, fn, partition) ?? collection.ownerOf(partition);
  if (!collection.functions.isPartial(fn.name)) return owner;
  if (owner.kind === "remote") return runnerAmong(unplaced, [owner.member, ...owner.others]);
  return fn.disabled ? runnerAmong(unplaced, replicasOf(collection.spec, partition)) : owner;
}

/** The `members` whose site runs the function. Throws FUNCTION_DISABLED if there are none. */
export function runnerAmong(
  { call, collection, fn, partition }: Unplaced,
  members: readonly CollectionMember[],
): RemoteOwner {
  const [member, ...others] = collection.functions.runners(fn.name, members);
  const name = `function "${fn.name}" of class ${collection.name}`;
  if (member === undefined) {
    throw refuse("FUNCTION_DISABLED", `${name} is disabled in every site that could run this call`);
  }
  if (call.forwarded && fn.disabled) {
    throw refuse("FUNCTION_DISABLED", `${name} is disabled in the site that the call was sent to`);
  }
  return { kind: "remote", member, others, partition };
}

/**
 * Returns the primary replica to forward to, if `invoke_only_primary` applies to an Mst partition
 * (which has no leader) and the primary is another member. Otherwise returns undefined.
 */
function remotePrimary(
  collection: ServedCollection,
  fn: CollectionFunction,
  partition: number,
): Owner | undefined {
  if (!isPrimaryOnly(collection, fn) || collection.spec.shardType !== "Mst") return undefined;
  const [primary] = replicasOf(collection.spec, partition);
  const member = collection.members.find(({ id }) => id === primary?.id);
  return member && { kind: "remote", member, others: [], partition };
}
