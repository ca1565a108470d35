// The interfaces through which this folder uses a member and a partition that it leads.
import type { Logger } from "#api/base/index.ts";

import type { Time } from "../base/timers.ts";
import type { Dispatcher } from "../events/dispatcher.ts";
import type { Events } from "../events/events.ts";
import type { DurableInvocations } from "../invoke/durable/durable-invocations.ts";
import type { FailedAttempts } from "../invoke/durable/failed-attempts.ts";
import type { InvocationQueue, QueueHost } from "../invoke/durable/queue.ts";
import type { Callers, CallingHost } from "../invoke/function-call.ts";
import type { ServedCollection } from "../member/collection.ts";
import type { Member } from "../member/member.ts";
import type { ShardInvocations } from "../shards/invocations.ts";
import type { ShardEvents } from "../shards/shard-events.ts";
import type { Shard } from "../shards/shard.ts";

/** The parts of a member that know about stored calls. */
export interface InspectionHost
  extends Pick<CallingHost, "functions" | "runs">, Pick<QueueHost, "isHeld"> {
  readonly member: Member;
  readonly callers: Callers | undefined;
  readonly durable: Pick<
    DurableInvocations,
    "runningFingerprint" | "findAttempt" | "cancel" | "interrupt"
  >;
  readonly queue: Pick<InvocationQueue, "endPause" | "pauseMsOf" | "delays">;
  readonly failures: FailedAttempts;
  readonly events: Pick<Events, "dispatcherOf">;
  readonly time: Time;
  readonly log: Logger;
}

/** A Basic or Raft partition on its leader. */
export interface LedPartition {
  readonly host: InspectionHost;
  readonly collection: ServedCollection;
  readonly shard: Shard;
  readonly invocations: ShardInvocations;
  readonly outbox: ShardEvents;
  readonly dispatcher: Dispatcher;
}

/** The partition to inspect; undefined unless the shard leads and records calls. */
export function ledPartitionOf(
  host: InspectionHost,
  collection: ServedCollection,
  shard: Shard,
): LedPartition | undefined {
  const { invocations, events: outbox } = shard;
  if (shard.lead.kind !== "here" || !invocations || !outbox) return undefined;
  const dispatcher = host.events.dispatcherOf(collection, shard);
  return dispatcher && { host, collection, shard, invocations, outbox, dispatcher };
}
