// Finds the first reachable replica of a partition, for work that only one may do: calling standby
// functions, for which the function's active group comes first, and handling messages that all
// replicas receive. The replicas are asked on demand, so a member that has just started gets the
// same answer as any other.
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { CollectionFunction, CollectionMember } from "#api/gen/oaas-admin_pb.ts";
import { EMPTY_RESPONSE } from "#workloads/core/grid/store/index.ts";

import type { ServedCollection } from "../member/collection.ts";
import type { Peers } from "../member/peers.ts";
import { replicasOf } from "../meta/replicas.ts";

/** A replica that does not answer within this time counts as unavailable. */
const ANSWER_MS = 500;

/** The function and partition whose first reachable replica is sought. */
interface StandingBy {
  readonly fn: Pick<CollectionFunction, "activeGroup"> & { readonly name?: string };
  readonly partition: number;
}

/**
 * Finds the member that runs the standby function for this partition, and calls back once, in this
 * turn or later. The result is undefined if that is this member, or if no preferred member is
 * available.
 */
export function findActive(
  peers: Peers,
  collection: ServedCollection,
  of: StandingBy,
  done: (active: CollectionMember | undefined) => void,
): void {
  findFirst(peers, comeBefore(collection, of), done);
}

/** Calls back once, in this turn or later, with the first of these members that answers. */
export function findFirst(
  peers: Peers,
  before: readonly CollectionMember[],
  done: (first: CollectionMember | undefined) => void,
): void {
  const there = new Set<CollectionMember>();
  const gone = new Set<CollectionMember>();
  let isTold = false;
  const tell = (): void => {
    const first = before.find((member) => !gone.has(member));
    if (isTold || (first !== undefined && !there.has(first))) return;
    isTold = true;
    done(first);
  };
  for (const member of before) {
    if (peers.isAway(member)) {
      gone.add(member);
      continue;
    }
    const ask = { method: Method.CAPABILITIES, request: EMPTY_RESPONSE, forwarded: true };
    peers.linkTo(member).call({ ...ask, timeoutMs: ANSWER_MS }, (reply) => {
      (reply.code === 0 ? there : gone).add(member);
      tell();
    });
  }
  tell();
}

/** The members that are preferred to this one, best first. */
function comeBefore(
  collection: ServedCollection,
  { fn, partition }: StandingBy,
): readonly CollectionMember[] {
  const holders = replicasOf(collection.spec, partition);
  const replicas = collection.functions.runners(fn.name ?? "", holders);
  const isNamed = ({ id }: CollectionMember): boolean => fn.activeGroup.includes(id);
  const order = [...replicas.filter(isNamed), ...replicas.filter((replica) => !isNamed(replica))];
  const self = order.findIndex((replica) => collection.isSelf(replica));
  return self < 0 ? order : order.slice(0, self);
}
