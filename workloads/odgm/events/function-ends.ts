// Records the end of a function call in the outbox of its object's partition. The member that ran
// the call sends an `ended` command to the replica that accepts writes, and retries until the
// command is stored or the caller's timeout expires. The command is not deduplicated: if it is
// applied twice, the triggers fire twice.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { errorMessage } from "#api/base/index.ts";
import { GroupMessageSchema, Method } from "#api/gen/oaas-stream_pb.ts";
import { isNotDone } from "#api/workload/reasons.ts";
import type { OutboxCommand } from "#workloads/core/grid/events/index.ts";
import { decodeOutboxCommand, encodeOutboxCommand } from "#workloads/core/grid/events/index.ts";
import type { GrpcFailure, Responder } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import type { Time } from "../base/timers.ts";
import { forward, toLeader } from "../member/forward.ts";
import type { Member } from "../member/member.ts";

/** Delay before an `ended` command that was rejected is sent again. */
const RETRY_DELAY_MS = 50;

/** An `ended` command, the partition that must store it, and the time allowed for that. */
export interface EndReport {
  readonly collection: string;
  readonly partition: number;
  readonly command: Extract<OutboxCommand, { kind: "ended" }>;
  readonly timeoutMs: number;
}

/** The member's request handler and clock, which {@link reportEnd} uses. */
export interface EndHost {
  readonly call: (call: DataCall, respond: Responder) => Cancel;
  readonly time: Time;
}

/**
 * Sends the `ended` command to its partition. Retries only after failures which guarantee that the
 * command was not applied. Calls `done` once: with undefined when the command is stored, otherwise
 * with the last failure.
 */
export function reportEnd(
  { call, time }: EndHost,
  end: EndReport,
  done: (failure: GrpcFailure | undefined) => void,
): void {
  const deadlineMs = time.clock.monotonicMs() + end.timeoutMs;
  const payload = encodeOutboxCommand(end.command);
  const send = (partition: number): void => {
    const message = create(GroupMessageSchema, {
      collection: end.collection,
      partition,
      payload,
    });
    const timeoutMs = Math.max(1, deadlineMs - time.clock.monotonicMs());
    const request = toBinary(GroupMessageSchema, message);
    const rest = { timeoutMs, forwarded: false, isFromMember: true, headers: {} };
    call(
      { ...rest, method: Method.EVENT, request },
      {
        ok: () => done(undefined),
        fail: (failure) => {
          const mayRetry = isNotDone(failure.code) || failure.code === "WRONG_PARTITION";
          if (!mayRetry || time.clock.monotonicMs() + RETRY_DELAY_MS >= deadlineMs) done(failure);
          else
            time.timers.schedule(RETRY_DELAY_MS, () => send(failure.rightPartition ?? partition));
        },
      },
    );
  };
  send(end.partition);
}

/**
 * Handles a request from {@link reportEnd}: stores the command if this replica accepts the
 * partition's writes, and otherwise forwards it. Throws a GrpcFailure if the request is rejected.
 */
export function answerEvent(member: Member, call: DataCall, respond: Responder): Cancel {
  if (!call.isFromMember) throw refuse("UNSUPPORTED", "events are accepted over the link only");
  const { collection: name, partition, payload } = decodeMessage(call.request);
  const command = decodeOutboxCommand(payload);
  if (command?.kind !== "ended") throw refuse("INVALID_REQUEST", "malformed function completion");
  const collection = member.collection(name);
  const { object } = command;
  const ownerPartition =
    object === undefined ? partition : collection.partitionOf(object, partition);
  const owner = collection.ownerOf(ownerPartition);
  if (owner.kind === "remote") return forward(member, { call, collection, owner }, respond);
  const { shard } = owner;
  const { lead, events } = shard;
  if (lead.kind !== "here") {
    return toLeader(member, { call, collection, partition: ownerPartition, lead }, respond);
  }
  if (events === undefined) throw refuse("UNSUPPORTED", `events of ${name} are not supported`);
  const refusal = object === undefined ? undefined : collection.refusalAt(shard, object);
  if (refusal !== undefined) throw refusal;
  events.run(command, (failure) => {
    if (failure === undefined) respond.ok([new Uint8Array(0)]);
    else respond.fail(failure);
  });
  return undefined;
}

function decodeMessage(bytes: Uint8Array) {
  try {
    return fromBinary(GroupMessageSchema, bytes);
  } catch (cause: unknown) {
    throw refuse("INVALID_REQUEST", `malformed event: ${errorMessage(cause)}`, { cause });
  }
}
