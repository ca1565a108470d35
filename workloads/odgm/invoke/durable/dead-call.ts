// The summary of a dead durable call in the outbox, which oaas.Events/ListDeadLetters shows. The
// letter from which the call can be retried is stored beside it; see give-up.ts.

import { InvocationResponseSchema } from "#api/gen/oprc-invoke_pb.ts";
import type { OutboxCommand } from "#workloads/core/grid/events/index.ts";
import type { DurableOrigin } from "#workloads/core/grid/invocations/index.ts";
import { responseStatus } from "#workloads/core/net/rest/index.ts";
import { scanFields } from "#workloads/core/net/protobuf/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { statusName } from "../../events/deliver.ts";

/** Most characters or bytes of the error, the argument and the list of steps that are kept. */
const QUOTED_MAX = 4_096;
/** Maximum characters of an error in the log. */
export const LOGGED_MAX = 200;

/** A durable call whose last attempt has failed. */
interface CallSummary extends DurableOrigin {
  readonly cls: string;
  readonly partition: number;
  readonly object: string;
  readonly fn: string;
  readonly id: string;
  readonly attempt: number;
  readonly payload: Uint8Array;
  /** The names of its recorded steps. */
  readonly steps: readonly string[];
  readonly why: string;
  /** The id of the call's dead letter. */
  readonly letter: string;
}

/** Describes a failed attempt: its reason or response status, and its message. */
export function failureText(failure: Uint8Array | GrpcFailure): string {
  if (failure instanceof GrpcFailure) {
    return `${failure.code}: ${failure.message}`.slice(0, QUOTED_MAX);
  }
  const status = responseStatus(failure);
  if (status === undefined) return "INTERNAL: the answer is not an InvocationResponse";
  let text = "";
  scanFields(failure, (number, _varint, bytes) => {
    if (number !== InvocationResponseSchema.field.payload.number) return;
    text = Buffer.from(bytes.subarray(0, QUOTED_MAX)).toString();
  });
  return `${statusName(status)}: ${text}`;
}

/** Returns the outbox command that stores the summary. */
export function deadCallCommand(call: CallSummary, nowMs: number): OutboxCommand {
  const { cls, partition, object, fn, depth, why, payload } = call;
  const context = {
    invocation_id: call.id,
    letter: call.letter,
    accepted_at: new Date(call.acceptedAtMs).toISOString(),
    attempts: String(call.attempt),
    steps: call.steps.join("\n").slice(0, QUOTED_MAX),
    ...(payload.byteLength > QUOTED_MAX
      ? { payload_bytes: String(payload.byteLength) }
      : { payload_base64: Buffer.from(payload).toString("base64") }),
  };
  const target = { cls, partition, object, fn, options: {} };
  const about = { object, fn, key: undefined, payload: undefined, context, target };
  return { kind: "dead-call", why, event: { kind: "Failed", depth, atMs: nowMs, ...about } };
}
