// Carries the messages between Raft group hosts over the members' links. Members are found by their
// incarnation among all generations that this process has seen, because a group may still need one
// that the newest generation does not name.
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { MemberId } from "#workloads/core/grid/raft/index.ts";
import { isRemote } from "#workloads/platform/http2/index.ts";

import type { GroupLinks } from "../raft/ports.ts";
import { encodeGroupMessage } from "./group-message.ts";
import type { Peers } from "./peers.ts";

/** The partition number that addresses a message to all Raft groups of the member. */
export const EVERY_GROUP = 0xffff_ffff;

/** The links of the member with this incarnation. */
export function groupLinks(peers: Peers, self: MemberId): GroupLinks {
  return {
    send: (to, { lane, payload, timeoutMs }, answered) => {
      const member = peers.memberOf(to);
      if (member === undefined) {
        setImmediate(() => answered(undefined));
        return;
      }
      const message = { collection: "", partition: EVERY_GROUP, from: self, to, payload };
      peers.linkTo(member).call(
        {
          method: Method.GROUP,
          lane,
          request: encodeGroupMessage(message),
          timeoutMs,
          forwarded: true,
        },
        (reply) => answered(reply.code === 0 ? reply.response : undefined),
      );
    },
    isRemote: (to) => {
      const member = peers.memberOf(to);
      return member !== undefined && isRemote(peers.targetOf(member.linkAddress));
    },
  };
}
