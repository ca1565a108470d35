// The span of a call that reaches a data pod. It includes forwarding, and the waits for the
// object's lock and for the disk.
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { decodeInvokeRequest } from "#workloads/core/grid/store/index.ts";
import { WireReader } from "#workloads/core/net/protobuf/index.ts";
import type { Responder } from "#workloads/platform/index.ts";
import { callError, callSpanOf, startSpan } from "#workloads/platform/tracing/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";

/** The data methods whose request names the class in field 1. Housekeeping calls get no spans. */
const DATA_METHODS: ReadonlySet<number> = new Set([
  Method.GET,
  Method.GET_VALUE,
  Method.LIST_VALUES,
  Method.LIST_OBJECTS,
  Method.SET,
  Method.MERGE,
  Method.DELETE,
  Method.SET_VALUE,
  Method.DELETE_VALUE,
  Method.BATCH_SET_VALUES,
]);
const NOTHING = new Uint8Array(0);

/** Runs `handle` inside a new span for the call. To be used only while tracing is on. */
export function handleTraced(
  call: DataCall,
  respond: Responder,
  handle: (call: DataCall, respond: Responder) => Cancel,
): Cancel {
  const { method, headers } = call;
  const target = targetOf(call);
  if (target === undefined) return handle(call, respond);
  const parent = headers["traceparent"];
  const span = startSpan({ ...callSpanOf({ method, ...target }), kind: "Server", parent });
  const cancel = handle(
    { ...call, headers: { ...headers, traceparent: span.traceparent } },
    {
      ok: (responses, extras) => {
        span.end(callError(method, responses[0] ?? NOTHING));
        respond.ok(responses, extras);
      },
      fail: (failure) => {
        span.end(callError(method, failure));
        respond.fail(failure);
      },
    },
  );
  if (cancel === undefined) return undefined;
  return () => {
    span.end("CANCELLED");
    cancel();
  };
}

function targetOf({ method, request }: DataCall) {
  if (method === Method.INVOKE_FN || method === Method.INVOKE_OBJ) {
    const decoded = decodeInvokeRequest(request);
    return decoded && { cls: decoded.cls, fn: decoded.fn, object: decoded.id };
  }
  if (!DATA_METHODS.has(method)) return undefined;
  const fields = new WireReader(request);
  let cls = "";
  while (fields.next()) if (fields.number === 1) cls = fields.text();
  return { cls, fn: undefined, object: undefined };
}
