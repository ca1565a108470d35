// The end of a function on its way into the outbox of its object's partition. The member that ran
// the call tells the replica that takes writes, and repeats it until it is on record or the
// caller's time is over. Told twice it may call its targets twice.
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

/** Between two attempts. */
const AGAIN_MS = 50;

/** The end of a function, and where it belongs. */
export interface End {
  readonly collection: string;
  readonly partition: number;
  readonly command: Extract<OutboxCommand, { kind: "ended" }>;
  readonly timeoutMs: number;
}

/** What ends are told by. */
export interface EndHost {
  readonly call: (call: DataCall, respond: Responder) => Cancel;
  readonly time: Time;
}

/** Calls back once: when the end is on record, or with the reason why that is uncertain. */
export function reportEnd(
  { call, time }: EndHost,
  end: End,
  done: (failure: GrpcFailure | undefined) => void,
): void {
  const endsAtMs = time.clock.monotonicMs() + end.timeoutMs;
  const payload = encodeOutboxCommand(end.command);
  const tell = (partition: number): void => {
    const message = create(GroupMessageSchema, {
      collection: end.collection,
      partition,
      payload,
    });
    const timeoutMs = Math.max(1, endsAtMs - time.clock.monotonicMs());
    const request = toBinary(GroupMessageSchema, message);
    const rest = { timeoutMs, forwarded: false, isFromMember: true, headers: {} };
    call(
      { ...rest, method: Method.EVENT, request },
      {
        ok: () => done(undefined),
        fail: (failure) => {
          const mayTell = isNotDone(failure.code) || failure.code === "WRONG_PARTITION";
          if (!mayTell || time.clock.monotonicMs() + AGAIN_MS >= endsAtMs) done(failure);
          else time.timers.after(AGAIN_MS, () => tell(failure.rightPartition ?? partition));
        },
      },
    );
  };
  tell(end.partition);
}

/** Puts the end of a function on record where writes are decided. Throws the refusal. */
export function answerEvent(member: Member, call: DataCall, respond: Responder): Cancel {
  if (!call.isFromMember) throw refuse("UNSUPPORTED", "events are accepted over the link only");
  const { collection: name, partition, payload } = decodeMessage(call.request);
  const command = decodeOutboxCommand(payload);
  if (command?.kind !== "ended") throw refuse("INVALID_REQUEST", "malformed function completion");
  const collection = member.collection(name);
  const { object } = command;
  const right = object === undefined ? partition : collection.partitionOf(object, partition);
  const owner = collection.ownerOf(right);
  if (owner.kind === "remote") return forward(member, { call, collection, owner }, respond);
  const { shard } = owner;
  const { lead, events } = shard;
  if (lead.kind !== "here") {
    return toLeader(member, { call, collection, partition: right, lead }, respond);
  }
  if (events === undefined) throw refuse("UNSUPPORTED", `events of ${name} are not served`);
  const elsewhere = object === undefined ? undefined : collection.refusalAt(shard, object);
  if (elsewhere !== undefined) throw elsewhere;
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
