// Runs an admitted outside call of a protected class. The request is reduced to the fields that the
// rule checked, the answers are filtered, and a stream ends when the caller's token expires.
import { assert } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { decodeListObjectsRequest } from "#workloads/core/grid/store/index.ts";
import { GrpcCode, TIMEOUT_MS_MAX, type CallFault } from "#workloads/core/net/rest/index.ts";

import type { CallSink, GatewayCall } from "../calls/call.ts";
import type { Audit } from "./audit.ts";
import { isStreaming, METHOD_RULES } from "./operations.ts";
import { OutsideSink } from "./outside-answer.ts";
import { confined } from "./outside-request.ts";

/** Starts a call, and returns a function that cancels it. */
type Start = (call: GatewayCall, sink: CallSink) => () => void;

const AMBIGUOUS: CallFault = {
  code: GrpcCode.invalidArgument,
  reason: "MALFORMED_REQUEST",
  message: "the request is malformed, or names more than one class or object",
};
const NOT_ALL = {
  code: GrpcCode.permissionDenied,
  reason: "ACCESS_DENIED",
  message: "a query needs allow.read for every object of the class: query in a method instead",
} as const satisfies CallFault;
/** The fault that ends a stream when its caller's token has expired. */
export const TOKEN_EXPIRED: CallFault = {
  code: GrpcCode.unauthenticated,
  reason: "UNAUTHENTICATED",
  message: "the token has expired",
};

/** Starts a call whose pass has `outside`, and returns a function that cancels it. */
export function startOutside(
  call: GatewayCall,
  sink: CallSink,
  audit: Audit,
  start: Start,
): () => void {
  const { method, pass, invocation: known } = call;
  assert(pass?.outside !== undefined, "an outside call has a pass");
  const { policy, outside } = pass;
  assert(outside.rule === METHOD_RULES[method], "a pass is used under its own rule");
  const inner = confined(call, outside);
  if (inner === undefined) {
    sink.fail(AMBIGUOUS);
    return () => undefined;
  }
  const isQuery =
    method === Method.LIST_OBJECTS && Boolean(decodeListObjectsRequest(inner.request)?.query);
  if (isQuery && outside.mayQuery !== true) {
    audit.refused({ ...outside, policy, method }, NOT_ALL);
    sink.fail(NOT_ALL);
    return () => undefined;
  }
  const { object, fn, callerId, address, maySeeState, maySeeCallValues, expiresAtMs } = outside;
  const ids = known === undefined ? undefined : { known, stored: inner.invocation ?? known };
  const traceparent = call.headers?.trace?.["traceparent"];
  const answered = {
    policy,
    method,
    object,
    fn,
    callerId,
    address,
    maySeeState,
    maySeeCallValues,
    ids,
    traceparent,
  };
  const filtered = new OutsideSink(sink, answered, audit);
  const leftMs = isStreaming(method) ? expiresAtMs - Date.now() : Infinity;
  if (leftMs > TIMEOUT_MS_MAX) return start(inner, filtered);
  return untilExpiry(leftMs, filtered, (limited) => start(inner, limited));
}

function untilExpiry(
  leftMs: number,
  sink: CallSink,
  start: (sink: CallSink) => () => void,
): () => void {
  const expire = (): void => {
    cancel();
    sink.fail(TOKEN_EXPIRED);
  };
  const timer = setTimeout(expire, Math.max(0, leftMs));
  const cancel = start({
    reply: (response, more, about) => {
      if (!more) clearTimeout(timer);
      sink.reply(response, more, about);
    },
    fail: (fault) => {
      clearTimeout(timer);
      sink.fail(fault);
    },
  });
  return () => {
    clearTimeout(timer);
    cancel();
  };
}
