// One replica's view of the other replicas of its partition, and its messages to them over the
// link.
import { SlotMoveState, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { SlotTable } from "#workloads/core/grid/slots/index.ts";

import { assignmentOf, replicasOf, retiringOf } from "../meta/replicas.ts";
import { joinMoveMessage } from "../shards/mst/mst-slots.ts";
import type { GroupMove, GroupSlots, ReplicaGroup } from "../shards/mst/replica-group.ts";
import { encodeGroupMessage } from "./group-message.ts";
import type { Peers } from "./peers.ts";

/** The timeout of a message to another replica. */
const ANSWER_MS = 8_000;

/** The group of a partition, as the member with this incarnation sees it. */
export function replicaGroup(
  peers: Peers,
  spec: CollectionSpec,
  of: { readonly partition: number; readonly self: string },
): ReplicaGroup {
  const { partition, self } = of;
  const retiring = retiringOf(spec, partition);
  const replicas = [...replicasOf(spec, partition), ...retiring];
  const { generation } = spec;
  const assigned = assignmentOf(spec, partition);
  const id = spec.members.find(({ incarnation }) => incarnation === self)?.id;
  const path = { peers, spec, self, partition, method: Method.GROUP };
  return {
    generation,
    founded: assigned?.founded ?? 0n,
    since: assigned?.since[String(id)] ?? 0n,
    members: replicas.length === 1 ? [self] : replicas.map(({ incarnation }) => incarnation),
    retiring: retiring.map(({ incarnation }) => incarnation),
    retired: assigned?.retired ?? [],
    send: (to, payload, answered) => sendTo(path, { to, payload }, answered),
  };
}

/** The route from this member to the replicas of a partition. */
interface Path {
  readonly peers: Peers;
  readonly spec: CollectionSpec;
  /** Incarnation of this member. */
  readonly self: string;
  readonly partition: number;
  readonly method: Method;
}

function sendTo(
  { peers, spec, self: from, partition, method }: Path,
  { to, payload }: { readonly to: string; readonly payload: Uint8Array },
  answered: (payload: Uint8Array | undefined) => void,
): void {
  const { collection, generation } = spec;
  const replicas = [...replicasOf(spec, partition), ...retiringOf(spec, partition)];
  const member = replicas.find(({ incarnation }) => incarnation === to);
  if (member === undefined) {
    answered(undefined);
    return;
  }
  peers.linkTo(member).call(
    {
      method,
      request: encodeGroupMessage({ collection, partition, from, to, payload: [payload] }),
      timeoutMs: ANSWER_MS,
      generation,
      forwarded: true,
    },
    (reply) => answered(reply.code === 0 ? reply.response : undefined),
  );
}

const MOVE_STATES: ReadonlyMap<SlotMoveState, GroupMove["state"]> = new Map([
  [SlotMoveState.CUT_OVER, "cut-over"],
  [SlotMoveState.ACTIVATED, "activated"],
]);

/** Delivers a message to the replica of another partition on this same member. */
export type ToOwnShard = (
  partition: number,
  payload: Uint8Array,
  answered: (payload: Uint8Array | undefined) => void,
) => void;

/** The slots of an Mst partition, as the member with this incarnation sees them. */
export function groupSlots(
  peers: Peers,
  spec: CollectionSpec,
  of: {
    readonly partition: number;
    readonly self: string;
    readonly table: SlotTable;
    readonly toSelf: ToOwnShard;
  },
): GroupSlots {
  const { partition, self, table, toSelf } = of;
  const moves = spec.moves.filter(({ from, to }) => from === partition || to === partition);
  return {
    table,
    haveMoved: spec.partitions.some(({ unslotted }) => unslotted),
    moves: moves.map(({ id, from, to, slots, state }): GroupMove => {
      const other = from === partition ? to : from;
      const path = { peers, spec, self, partition: other, method: Method.MOVE_SLOTS };
      return {
        id: Number(id),
        role: from === partition ? "source" : "target",
        state: MOVE_STATES.get(state) ?? "copying",
        spans: slots,
        to,
        others: replicasOf(spec, other).map(({ incarnation }) => incarnation),
        send: (name, bytes, answered) => {
          const payload = joinMoveMessage(Number(id), bytes);
          if (name === self) toSelf(other, payload, answered);
          else sendTo(path, { to: name, payload }, answered);
        },
      };
    }),
  };
}
