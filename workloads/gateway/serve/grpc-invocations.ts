// A member answers OKAY when a durable call outlasts its caller's deadline, which REST turns into
// 202. A gRPC caller would take that for the function's result, so it gets DEADLINE_EXCEEDED.
import { create, fromBinary } from "@bufbuild/protobuf";

import { FailureDetailsSchema } from "#api/gen/oaas-stream_pb.ts";
import { InvocationResponseSchema } from "#api/gen/oprc-invoke_pb.ts";
import {
  ANNOUNCES_END,
  STILL_RUNNING_HEADER,
  stillRunningMessage,
} from "#api/workload/oaas/calls/durable.ts";
import { GrpcCode } from "#workloads/core/net/rest/index.ts";

import type { CallSink } from "../calls/call.ts";

/**
 * A longer response must come from a function. A member's response has only a name and ids of at
 * most 255 bytes.
 */
const RESPONSE_BYTES_MAX = 2_048;
const HEADER_BYTES = Buffer.from(STILL_RUNNING_HEADER);

/** Returns the sink for the answer to a function call over gRPC. */
export function invocationSink(sink: CallSink): CallSink {
  return {
    reply: (response, more, about) => {
      const running = stillRunningOf(response);
      if (running === undefined) {
        sink.reply(response, more, about);
        return;
      }
      const message = stillRunningMessage(running.runningInvocation);
      const details = create(FailureDetailsSchema, running);
      sink.fail({ code: GrpcCode.deadlineExceeded, reason: "DEADLINE_EXCEEDED", message, details });
    },
    fail: (fault) => sink.fail(fault),
  };
}

/** The details of the invocation that is still running; undefined for any other response. */
function stillRunningOf(response: Uint8Array) {
  const { buffer, byteOffset, byteLength } = response;
  if (byteLength > RESPONSE_BYTES_MAX) return undefined;
  if (!Buffer.from(buffer, byteOffset, byteLength).includes(HEADER_BYTES)) return undefined;
  try {
    const { headers, invocationId } = fromBinary(InvocationResponseSchema, response);
    const state = headers[STILL_RUNNING_HEADER];
    if (state === undefined) return undefined;
    return { runningInvocation: invocationId, announcesEnd: state === ANNOUNCES_END };
  } catch {
    // A function's malformed response is passed on, and its caller reports it.
    return undefined;
  }
}
