// Watches over REST: the request of a call, answered with server-sent events by the watch hub.
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import { WATCH_OPTION } from "#api/workload/watch.ts";
import { NO_CALL_HEADERS } from "#workloads/core/grid/demand/index.ts";
import { typedRequest } from "#workloads/core/net/rest/index.ts";

import type { GatewayCall } from "../calls/call.ts";
import type { WatchClient } from "../watch/parts.ts";
import { answerInvocation } from "./rest-invocations.ts";
import type { ApiRoute, RestCall } from "./rest.ts";
import { encoded } from "./rest.ts";

type Watch = Extract<ApiRoute, { readonly kind: "watch" }>;

/** These options differ between clients and would keep them from sharing runs. */
const DROPPED_OPTIONS: ReadonlySet<string> = new Set(["accept", "traceparent", "tracestate"]);
const STREAM_HEADERS = {
  "content-type": "text/event-stream",
  // A proxy that compresses the stream would also buffer it.
  "cache-control": "no-store, no-transform",
  "x-accel-buffering": "no",
};

/** Streams the results of a readonly method. */
export function serveWatch(call: RestCall, route: Watch): void {
  call.withBody((body) => {
    const given = typedRequest(call.exchange.headers, body);
    if (given.kind === "invalid") {
      call.fault(given.fault);
      return;
    }
    const kept = Object.entries(given.options).filter(([name]) => !DROPPED_OPTIONS.has(name));
    const request = encoded(ObjectInvocationRequestSchema, {
      partitionId: route.scope.partition ?? 0,
      clsId: route.scope.cls,
      fnId: route.fn,
      objectId: route.object,
      options: { ...Object.fromEntries(kept), [WATCH_OPTION]: "true" },
      payload: given.payload,
    });
    const { timeoutMs } = call;
    const watch = { head: call.headOf(route), call: runOf(call, route, request), timeoutMs };
    call.exchange.onGone(call.options.watches.open(watch, clientOf(call)));
  });
}

/** Of the request's headers only the credential applies to every run. */
function runOf({ pass, headers }: RestCall, route: Watch, request: Uint8Array): GatewayCall {
  const { cls, namespace, partition } = route.scope;
  return {
    method: Method.INVOKE_OBJ,
    cls,
    namespace,
    partition,
    zeroIsNone: false,
    object: route.object,
    fn: route.fn,
    request,
    timeoutMs: undefined,
    headers: { ...NO_CALL_HEADERS, caller: headers?.caller },
    pass,
    isWatch: true,
  };
}

function clientOf(call: RestCall): WatchClient {
  return {
    open: (onDrained) => call.openStream(STREAM_HEADERS, onDrained),
    refuse: ({ fault, response }) => {
      if (response === undefined) call.fault(fault);
      else answerInvocation(call, response);
    },
  };
}
