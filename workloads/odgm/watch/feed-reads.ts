// ReadFeed: the next page of a table's feed, from the leader of its object.
import { ReadFeedRequestSchema, ReadFeedResponseSchema } from "#api/gen/oaas-live_pb.ts";
import { FEED_LAST_MAX } from "#api/workload/oaas/calls/grants.ts";
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import { computeFeedPage, type FeedSource } from "#workloads/core/grid/feeds/index.ts";
import { decodeValue } from "#workloads/core/grid/lines/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { Responder } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import type { Shard } from "../shards/shard.ts";
import { markOf } from "./held-polls.ts";
import { decodePoll, type LeaderPolls, type LedPoll } from "./leader-polls.ts";

/** Answers a call of READ_FEED. Throws a GrpcFailure if it is refused at once. */
export function answerFeed(polls: LeaderPolls, call: DataCall, respond: Responder): Cancel {
  const target = decodePoll(ReadFeedRequestSchema, call);
  if ((target.last ?? 0) > FEED_LAST_MAX) {
    throw refuse("INVALID_REQUEST", `last must be at most ${FEED_LAST_MAX}`);
  }
  const serve = ({ poll, shard, placement, id }: LedPoll): void => {
    placement.checkObject(id);
    const page = computeFeedPage(sourceOf(shard, id, target.table), target);
    if (page.kind === "invalid") throw refuse("INVALID_REQUEST", page.message);
    const { json, cursor, more } = page;
    poll.ok([encoded(ReadFeedResponseSchema, { json, cursor, more })]);
  };
  return polls.answer(call, respond, { target, serve });
}

function sourceOf(shard: Shard, id: string, table: string): FeedSource {
  const { value: system } = shard.getValue(id, SYSTEM_ENTRY);
  return {
    system: system && textOf(decodeValue(system).data),
    edit: editOf(shard, id, table),
    stamp: () => markOf(shard, id).stamp,
    list: (range) => {
      const { entries, more } = shard.listValues(id, { after: undefined, ...range });
      const rows = entries.map(({ key, value }) => {
        const { data, note } = decodeValue(value);
        return { key, json: textOf(data), note };
      });
      return { rows, more };
    },
  };
}

/** The text covers the row's present value, because a restore that undoes the edit is not noted. */
function editOf(shard: Shard, id: string, table: string): string | undefined {
  const edit = shard.rowEdits?.lastOf(id, table);
  if (edit === undefined) return undefined;
  const { value } = shard.getValue(id, edit.key);
  return `${edit.version}.${value === undefined ? "" : xxh3(value).toString(36)}`;
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString();
}
